# yaml-language-server: $schema=../chaos.schema.json
# It passes: version 2 keeps its own data across a restart.
cluster: { procfile: Procfile }
load:
  workload: set
  nodes: kv
  settleWithin: 3s
  http:
    add: { request: "POST http://127.0.0.1:$NODE_PORT/$KEY", body: $VALUE }
    read: GET http://127.0.0.1:$NODE_PORT/$KEY
setup:
  - { fault: rolling-restart kv --env VERSION=2 }
steps:
  - { wait: 1s }
  - { fault: rolling-restart kv }
  - { wait: recovered }
