# yaml-language-server: $schema=../chaos.schema.json
# It passes: all clients see the writes in one order. With `consistency: linearizable` it fails, because a server that is cut off goes on
# answering reads for a while. The write before each read in client.py mends that. `sync` is not enough, because a leader that
# is cut off answers it without a quorum. The example needs ZooKeeper, and Python with kazoo.
cluster: { procfile: Procfile, readyWithin: 2m }
load: { workload: register, nodes: ensemble, client: python3 client.py, operations: [read, write], rate: 60/s }
steps:
  - { wait: 1s }
  - { fault: partition --isolate follower }
  - { wait: 3s }
  - { fault: heal --all }
  - { wait: caught-up, within: 60s }
  - { fault: partition --isolate leader }
  - { wait: new-leader, within: 60s }
  - { wait: 2s }
  - { fault: heal --all }
  - { wait: caught-up, within: 60s }
expect: { consistency: sequential }
