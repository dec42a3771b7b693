defaults: { cwd: . }
processes:
  zk: { replicas: 3, ports: [peer, election], ready: port }
  root: { dependsOn: [zk], ready: finished } # runs once
clusters:
  ensemble:
    members: [zk]
    log:
      leader: "Peer state changed: leading - broadcast"
      follower: "Peer state changed: following - broadcast"
      candidate: "Peer state changed: looking"
