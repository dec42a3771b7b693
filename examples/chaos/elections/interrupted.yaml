# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: The parts of a snapshot whose transfer was interrupted are not mixed into a later one.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only a=c --mode reset }
      - { writes: past-snapshot, until: acknowledged, alone: true }
      - repeat: 3
        say: $b gets the beginning of a snapshot.
        do:
          - { fault: "partition --only a=c,a>b" }
          - { wait: 0.05..0.15 timeouts }
          - { fault: "partition --only a=c,b>a" }
          - { wait: 0.05..0.15 timeouts }
      - { fault: partition --only a=c --mode reset }
      - { wait: a or c is leader }
      - { writes: past-snapshot, until: acknowledged }
      - { fault: heal --all }
      - { wait: 1 timeouts }
      - { writes: 1, until: acknowledged } # etcd reports the index of an installed snapshot only with the next entry.
      - { wait: caught-up, within: 10 timeouts }
      - { wait: b has installed a snapshot }
  - required: false
    tries: 2
    sequence:
      - { fault: elect b, until: elected, say: "$b is elected, so that its copy is read." }
      - { reads: all, to: b, until: served, within: 30s }
