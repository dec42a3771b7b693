# yaml-language-server: $schema=../chaos.schema.json
# It fails: a node answers reads from its own copy of the data. One line in store.py mends that. It needs Python with pysyncobj.
cluster: { procfile: Procfile }
load:
  workload: register
  nodes: store
  http:
    read: GET http://127.0.0.1:$NODE_PORT/kv/$KEY
    write: { request: "PUT http://127.0.0.1:$NODE_PORT/kv/$KEY", body: $VALUE }
    cas: { request: "PUT http://127.0.0.1:$NODE_PORT/kv/$KEY", body: $VALUE, headers: { If-Match: $EXPECTED } }
steps:
  - { wait: 1s }
  - { fault: partition --isolate leader }
  - { wait: new-leader, within: 30s }
  - { wait: 3s }
  - { fault: heal --all }
  - { wait: caught-up, within: 30s }
expect: { consistency: linearizable }
