# Bob starts when Alice holds the lock, so the scenario knows whom to cut off.
defaults: { cwd: . }
processes:
  printer: { ready: port }
  alice: { dependsOn: [etcd, printer], ready: { log: holds the lock|waits for the lock } }
  bob: { dependsOn: [alice] }
