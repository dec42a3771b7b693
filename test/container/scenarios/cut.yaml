# The handshake hangs only if the tap redirects the connection and its packets are dropped. As root, the tap needs its library for that.
cluster: { procfile: Procfile }
probes:
  page: { http: "http://localhost:$CLUSTERCTL_PORT_WEB/", outage: < 5m }
steps:
  - fault: partition --link web=db
    expect: { http: { "http://localhost:$CLUSTERCTL_PORT_WEB/": 504 } }
  - { fault: heal --all }
  - { fault: limit db --files=100 } # on a process of another user
  - { fault: heal --all }
settle: 1s
