defaults: { cwd: . }
processes:
  redis: { ready: port }
  web: { dependsOn: [redis], ready: { http: / } }
