# yaml-language-server: $schema=./chaos.schema.json
# What it teaches: a process can stand still, as a virtual machine does while it is moved. The old leader wakes up and still believes that it
# leads. It must not answer reads from what it remembers, and locks may have a new holder. With `leases: 2/s` in the load, real etcd fails now
# and then: a leader that wakes up may tell clients that their leases have ended.
load: { puts: 50/s, gets: 100/s, locks: 5/s }
steps:
  - repeat: 2
    do:
      - { fault: pause leader }
      - { wait: new-leader, within: 10s }
      - { wait: 2s } # clients write to the new leader
      - { fault: heal --all }
      - { wait: caught-up, within: 30s }
expect: { lostWrites: 0, linearizable: true, locks: true }
