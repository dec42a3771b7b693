defaults: { cwd: . }
processes:
  db: { ready: { log: ready to accept connections } }
  app: { ready: port, dependsOn: [db] }
  front: { ready: port, dependsOn: [app] }
