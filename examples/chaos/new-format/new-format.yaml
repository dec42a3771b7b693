# yaml-language-server: $schema=../chaos.schema.json
# It fails: version 2 of the store cannot read the log of version 1, so the upgrade loses data. With APP=fixed, it passes.
# version-1.yaml and version-2.yaml show that each version passes alone.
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
  - { fault: rolling-restart kv --env VERSION=2 }
  - { wait: recovered }
