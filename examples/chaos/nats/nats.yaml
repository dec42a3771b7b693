# yaml-language-server: $schema=../chaos.schema.json
# It passes: a stream of JetStream acknowledges only what a majority has, so no order is lost with its leader. It needs nats-server.
cluster: { procfile: Procfile }
load: { command: node load.mjs }
steps:
  - { wait: 1s }
  - { fault: partition --isolate leader }
  - { wait: new-leader, within: 30s }
  - { wait: 2s }
  - { fault: heal --all }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, leaderless: < 30s }
