# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: nothing depends on the time of day. Leases last as long as they should although the leader's clock jumps an hour ahead,
# and then back. Bundled members only.
load: { puts: 20/s, gets: 20/s, leases: 5/s }
steps:
  - { fault: clock leader --jump 1h, for: 4s }
  - { wait: healed }
  - { fault: clock leader --jump -1h, for: 4s }
  - { wait: caught-up, within: 30s }
expect: { leases: true, lostWrites: 0, leaderless: < 1s }
