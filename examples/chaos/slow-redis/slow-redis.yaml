# yaml-language-server: $schema=../chaos.schema.json
# What it teaches: a cache that is slow must not make the page slow. There is no etcd here; it needs redis-server or valkey-server.
cluster: { procfile: Procfile } # APP=fixed runs the twin without the bug
probes:
  page: { http: "http://localhost:$CLUSTERCTL_PORT_WEB/", latency: < 1s, timeout: 5s }
steps:
  - { fault: delay 1s --link web=redis, for: 3s } # a second in each direction
