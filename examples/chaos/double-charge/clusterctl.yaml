defaults: { cwd: . }
processes:
  payments: { ready: { port: $PORT } }
  web: { dependsOn: [payments], ready: { port: $PORT } }
