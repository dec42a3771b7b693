# yaml-language-server: $schema=../chaos.schema.json
# It passes: version 1 keeps its own data across a restart.
cluster: { procfile: Procfile }
load:
  workload: set
  nodes: kv
  settleWithin: 3s
  http:
    add: { request: "POST http://127.0.0.1:$NODE_PORT/$KEY", body: $VALUE }
    read: GET http://127.0.0.1:$NODE_PORT/$KEY
steps:
  - { wait: 1s }
  - { fault: rolling-restart kv }
  - { wait: recovered }
