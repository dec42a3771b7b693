# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: two halves that reach each other through one member alone. Not everybody hears the leader, and yet there must never be
# two of them, nor one election after the other.
cluster: { members: 5, flags: { pre-vote: true } } # the default from etcd 3.5 on; without it, elections go on after the heal
load: { puts: 50/s, gets: 50/s, watchers: 3 }
steps:
  - { fault: partition --bridge follower, for: 6s }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, linearizable: true, leaderless: < 5s }
