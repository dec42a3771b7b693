# yaml-language-server: $schema=../chaos.schema.json
# It fails: NATS acknowledges messages before it syncs them, so a power failure loses them. One line in nats.conf mends it.
# It needs Linux and nats-server.
cluster: { procfile: Procfile }
load: { workload: set, nodes: nats, client: node client.mjs, clients: 2, rate: 30/s }
steps:
  - { wait: 2s }
  - { fault: kill nats --lose-unsynced, for: 1s }
  - { wait: recovered }
  - { wait: 2s }
