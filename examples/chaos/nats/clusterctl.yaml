defaults: { cwd: . }
processes:
  n1: &server { ports: [client, route], ready: { http: /varz } }
  n2: *server
  n3: *server
  stream: { dependsOn: [n1, n2, n3], ready: finished }
clusters:
  # Each stream is a Raft group of its own. Every server names the leader of ours.
  orders:
    members: [n1, n2, n3]
    http: /jsz?streams=true
    path: account_details.0.stream_detail.0.cluster.leader
    leader: $CLUSTERCTL_PROCESS
