# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a leader that is cut off from the majority can acknowledge nothing any more. The others elect a new leader and go on.
# An application that talks only to the old leader waits, so it should know all members.
load: { puts: 50/s, gets: 50/s, watchers: 3 }
steps:
  - fault: partition --isolate leader
    for: 6s
    expect: { majority: accepts, minority: refuses }
  - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, linearizable: true, leaderless: < 5s }
