# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: any member may be killed at any moment, and again and again. The seed decides who is killed, when, and for how long.
# --repeat 20 --until-fail tries twenty seeds, and stops at one that finds something.
load: { puts: 50/s, gets: 50/s, txns: 20/s, watchers: 3 }
steps:
  - repeat: 4
    do:
      - { fault: kill random, for: 500ms..2s }
      - { wait: caught-up, within: 30s }
      - { wait: 100ms..1s }
expect: { lostWrites: 0, linearizable: true, watches: true }
