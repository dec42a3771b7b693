processes:
  nats: { cwd: ., data: $CLUSTERCTL_STATE_DIR/nats, ready: { log: Server is ready } }
