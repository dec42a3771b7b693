# yaml-language-server: $schema=../chaos.schema.json
# It passes. Build the store first: go build -o kv . It also needs curl. `chaos explore` takes this file too,
# and can find a bug of the library: see docs/found-bugs.md.
cluster: { procfile: Procfile }
load:
  workload: register
  nodes: kv
  http:
    read: { request: "GET http://$NODE_HOST:$NODE_PORT/kv/$KEY", failed: [421] }
    write: { request: "PUT http://$NODE_HOST:$NODE_PORT/kv/$KEY", body: $VALUE, failed: [421] }
settle: 0s
steps:
  - { fault: move-leader }
  - { fault: remove leader }
  - { wait: new-leader, within: 30s }
  - { writes: 100, until: acknowledged, within: 30s }
  - { fault: heal --all }
  - { wait: caught-up, within: 30s }
expect: { consistency: linearizable, oneLeader: per-term }
