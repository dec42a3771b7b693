# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a cluster can be restarted, as for an upgrade, without losing a write. The next member is restarted only when the one
# before has caught up. With two away at a time, three members would have no majority.
load: { puts: 50/s, gets: 50/s, leases: 2/s, watchers: 3 }
steps:
  - { fault: restart etcd1 }
  - { wait: caught-up, within: 30s }
  - { fault: restart etcd2 }
  - { wait: caught-up, within: 30s }
  - { fault: restart etcd3 }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, leases: true, watches: true, writeGap: < 10s }
