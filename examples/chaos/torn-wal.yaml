# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a crash can interrupt a write, so that the log ends with half a record. The member has to drop that half, and nothing else.
load: { puts: 100/s, gets: 50/s }
steps:
  - repeat: 2
    do:
      - { fault: kill leader --tear-wal, for: 1s }
      - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, linearizable: true, hashes: true }
