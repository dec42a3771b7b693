# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A snapshot has all the state up to its index, and so has one that is taken after starting from another. A compaction keeps the term and the vote.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: kill b }
      - { writes: past-snapshot, until: acknowledged, alone: true }
      - { fault: heal --all }
      - { wait: 1 timeouts }
      - { writes: 1, until: acknowledged } # etcd reports the index of an installed snapshot only with the next entry.
      - { wait: caught-up, within: 10 timeouts }
      - { wait: b has installed a snapshot }
      - { fault: kill b, for: 1ms, say: $b restarts from the snapshot that it has installed. }
      - { wait: caught-up, within: 10 timeouts }
  - required: false
    tries: 2
    sequence:
      - { fault: elect b, until: elected, say: "$b is elected, so that its copy is read." }
      - { reads: all, to: b, until: served, within: 30s }
  - sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only a=c --mode reset }
      - { writes: past-snapshot, until: acknowledged, alone: true, say: "$a takes its own snapshot, which $b will need." }
      - { fault: kill all, for: 1ms }
      - { fault: heal --all }
      - { wait: 1 timeouts }
      - { writes: 1, until: acknowledged } # etcd reports the index of an installed snapshot only with the next entry.
      - { wait: caught-up, within: 10 timeouts }
      - { writes: past-snapshot, until: acknowledged, say: Each member takes a snapshot after it has started from another. }
      - { wait: caught-up, within: 10 timeouts }
      - { fault: kill all, for: 1ms }
      - { wait: caught-up, within: 10 timeouts }
      - { fault: partition --only a=c --mode reset, say: "$a and $c have only their own snapshots, and must go on without $b." }
      - { wait: a or c is leader }
      - { writes: 1, until: acknowledged }
