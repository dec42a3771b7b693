# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a member whose disk is full ends rather than promise what it cannot keep. The others go on, and it catches up when there
# is room again. Bundled members only.
load: { puts: 50/s, gets: 50/s }
steps:
  - { fault: disk leader --full, for: 4s, expect: { majority: accepts } }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, linearizable: true }
