defaults: { cwd: . }
processes:
  db: { ready: port }
  web: { ready: port, dependsOn: [db] }
  store: { ready: { log: written }, data: $CLUSTERCTL_STATE_DIR/store }
