# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A leader without a quorum cannot get one by removing the members that it does not reach.
    sequence:
      - { wait: 6s } # etcd refuses a removal before its Raft sees it, unless the voters have been connected for 5 s.
      - { names: { a: leader, b: voters, c: voters } }
      - { writes: 3, to: a, until: acknowledged, for: 10s } # A search writes past a snapshot, so that only the snapshot has the old members.
      - { fault: partition --only b=c }
      - { fault: remove b --ask a }
      - { fault: remove c --ask a, say: $a may refuse both removals. It must commit neither. }
      - { wait: b or c is leader }
      - { writes: 20, until: acknowledged }
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts }
      - { wait: 0.3..0.6 timeouts }
      - { fault: elect a, until: elected, say: $a must replicate to all members again. }
      - { writes: 3, to: a, until: acknowledged }
      - { wait: caught-up, within: 20 timeouts }
      - { reads: all, to: a, until: served, within: 30s }
