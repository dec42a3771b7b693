# yaml-language-server: $schema=../chaos.schema.json
# It fails: a primary that is cut off goes on acknowledging writes, and loses them when it becomes a replica of the new one.
# It needs valkey-server and valkey-cli.
cluster: { procfile: Procfile }
load: { workload: set, nodes: [s1, s2, s3], client: node client.mjs, clients: 3, rate: 10/s, settleWithin: 15s }
steps:
  - { wait: 1s }
  - { fault: partition --isolate leader } # from replicas and sentinels; the clients still reach it
  - { wait: new-leader, within: 60s }
  - { fault: heal --all }
  - { wait: caught-up, within: 60s }
expect: { consistency: eventual }
