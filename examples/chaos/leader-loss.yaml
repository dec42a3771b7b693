# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a cluster survives the loss of its leader. For a second or two nobody accepts writes, and clients have to try
# again. Whatever was acknowledged before is still there afterwards, although the member that acknowledged it was gone.
load: { puts: 50/s, gets: 50/s, watchers: 3 }
steps:
  - repeat: 3
    do:
      - { fault: kill leader } # the member stays down, so the others must elect a leader without it
      - { wait: new-leader, within: 10s }
      - { wait: 1s } # clients write to the new leader
      - { fault: heal --all }
      - { wait: caught-up, within: 30s } # includes the member that was killed
expect: { lostWrites: 0, linearizable: true, leaderless: < 5s }
