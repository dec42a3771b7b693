# yaml-language-server: $schema=../chaos.schema.json
# It passes: a primary that cannot renew its lease in etcd steps down before the lease ends, and the synchronous standby has every commit.
# It needs patroni, PostgreSQL and psql, and a user other than root.
cluster: { procfile: Procfile, members: 3, readyWithin: 2m }
load: { workload: set, nodes: db, client: node client.mjs, clients: 2, rate: 4/s }
steps:
  - { wait: 2s }
  - { fault: partition --isolate leader }
  - { wait: new-leader, within: 60s }
  - { wait: 2s }
  - { fault: heal --all }
  - { wait: caught-up, within: 60s }
expect: { consistency: eventual, oneLeader: always, leaderless: < 60s }
