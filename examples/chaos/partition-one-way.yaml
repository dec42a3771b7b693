# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a link can fail in one direction only, and that is harder to survive than a clean cut. First the leader still sends but
# hears nobody, so it has to step down by itself. Then one follower does not hear the leader, but must not disturb it.
load: { puts: 50/s, gets: 50/s, watchers: 3 }
steps:
  - { fault: partition --leader-inbound }
  - { wait: new-leader, within: 15s }
  - { wait: 1s }
  - { fault: heal --all }
  - { wait: caught-up, within: 30s }
  - { fault: "partition --link 'leader>follower'", for: 4s }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, linearizable: true }
