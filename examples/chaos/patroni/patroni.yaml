# yaml-language-server: $schema=../chaos.schema.json
# It passes: a primary that cannot renew its lease in etcd steps down before the lease ends, and the synchronous standby has every commit.
# It needs patroni, PostgreSQL and psql, and a user other than root.
cluster: { procfile: Procfile, members: 3, readyWithin: 2m }
load: { command: node load.mjs }
steps:
  - { wait: 2s }
  - { fault: partition --isolate leader }
  - { wait: new-leader, within: 60s }
  - { wait: 2s }
  - { fault: heal --all }
  - { wait: caught-up, within: 60s }
expect: { lostWrites: 0, oneLeader: always, leaderless: < 60s }
