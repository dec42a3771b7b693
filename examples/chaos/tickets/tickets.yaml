# yaml-language-server: $schema=../chaos.schema.json
# Two buyers get one ticket if the holder of the lock stalls until its lease has ended. APP=fixed fences the write.
cluster: { procfile: Procfile, members: 1 }
load: false
actions:
  buy:
    http: POST http://localhost:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID
settle: 0s
steps:
  - action: buy
    under: call --link 'web>etcd' --match /kv/txn --hold-request
    overlap: buy
    stall: 20s
