# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: writes are as fast as the disks of a majority. A slow disk of one follower is not noticed; that of the leader can be, but
# nothing gets lost. Bundled members only.
load: { puts: 50/s, gets: 50/s }
steps:
  - { fault: disk follower --slow 300ms, for: 4s }
  - { wait: healed }
  - { fault: disk leader --slow 300ms, for: 4s, expect: { majority: accepts } }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, linearizable: true, writeGap: < 5s }
