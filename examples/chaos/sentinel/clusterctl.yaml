defaults: { cwd: . }
processes:
  v1: { ready: port }
  v2: &replica
    dependsOn: [v1]
    ready: { exec: "valkey-cli -p $PORT role | grep -Eqx 'connected|master'" }
  v3: *replica
  s1: &sentinel
    dependsOn: [v2, v3]
    ready: { exec: "valkey-cli -p $PORT info sentinel | grep -q slaves=2,sentinels=3" }
  s2: *sentinel
  s3: *sentinel
clusters:
  valkey:
    members: [v1, v2, v3]
    exec: valkey-cli -p $PORT role
    leader: master
    follower: slave
