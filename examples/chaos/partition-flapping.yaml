# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a link that comes and goes is worse than one that stays away, because each change can cost an election. The leader is cut
# off for a second and a half, back for as long, and so on.
load: { puts: 50/s, gets: 50/s, watchers: 3 }
steps:
  - { fault: partition --isolate leader --flap 1500ms, for: 9s }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, linearizable: true }
