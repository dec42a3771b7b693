# yaml-language-server: $schema=../chaos.schema.json
# It passes: a stream of JetStream acknowledges only what a majority has, so no order is lost with its leader. It needs nats-server.
cluster: { procfile: Procfile }
load: { workload: queue, nodes: orders, client: node client.mjs, clients: 3, rate: 30/s }
steps:
  - { wait: 1s }
  - { fault: partition --isolate leader }
  - { wait: new-leader, within: 30s }
  - { wait: 2s }
  - { fault: heal --all }
  - { wait: caught-up, within: 60s }
# A message that is not acknowledged in time comes again, after later ones.
expect: { allow: [repeated, reordered], leaderless: < 30s }
