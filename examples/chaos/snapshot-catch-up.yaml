# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a member that was away for too long cannot catch up entry by entry, because the others have dropped what it needs. It gets
# the whole state as a snapshot, and its watchers still get every event.
cluster: { flags: { snapshot-count: 100 } } # so that the log is cut sooner
load: { puts: 50/s, gets: 20/s, watchers: 3 }
steps:
  - { fault: outdate follower } # until the others have dropped what it needs
  - { fault: heal --all }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, watches: true, hashes: true }
