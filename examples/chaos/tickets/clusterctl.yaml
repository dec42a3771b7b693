defaults: { cwd: . }
processes:
  web: { replicas: 2, ready: port }
