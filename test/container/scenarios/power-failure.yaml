# The disk tracer discards exactly the unsynced line.
cluster: { procfile: Procfile }
steps:
  - { fault: kill store --lose-unsynced, for: 100ms }
  - { wait: caught-up }
settle: 1s
expect:
  exec: test "$(cat "$CLUSTERCTL_STATE_DIR/store/log")" = synced
