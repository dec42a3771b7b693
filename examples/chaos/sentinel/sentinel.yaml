# yaml-language-server: $schema=../chaos.schema.json
# It fails: a primary that is cut off goes on acknowledging writes, and loses them when it becomes a replica of the new one.
# It needs valkey-server and valkey-cli.
cluster: { procfile: Procfile }
load: { command: node load.mjs }
steps:
  - { wait: 1s }
  - { fault: partition --isolate leader } # from replicas and sentinels; the client still reaches it
  - { wait: new-leader, within: 60s }
  - { fault: heal --all }
  - { wait: caught-up, within: 60s }
expect: { lostWrites: 0, linearizable: false } # the second check would only tell the same
