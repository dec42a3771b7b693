# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A log is more up to date by its last term, not by its length, and a follower commits only entries that the leader has confirmed.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { writes: 12, to: a, until: acknowledged, alone: true, say: "From now on only these steps write, so that they decide which log is longer." }
      - { fault: partition --only a=b }
      - { wait: 0.1..0.2 timeouts }
      - { fault: partition --only none, say: All links are cut. }
      - { writes: 120, to: a, until: appended, say: "$a appends entries, which reach nobody." }
      - { fault: elect b --voters c, until: elected, say: $c elects $b. }
      - { fault: partition --only b=c }
      - { writes: 3, to: b, until: acknowledged, say: $b commits a few entries in a later term. }
      - { wait: 0.2 timeouts }
      - { fault: partition --only none }
      - { fault: pause b }
      - { fault: elect a --voters c, say: "$a has had the first chance to be elected by $c. It must not win, although its log is longer." }
      - { fault: partition --only a=c }
      - { wait: a or c is leader }
      - { writes: 5, to: leader, until: acknowledged, say: "$a and $c have a leader, whose entries have replaced those that were in conflict." }
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts, say: "All links have healed, and the members have caught up." }
      - { wait: 0.3..0.6 timeouts }
      - { fault: elect a, until: elected, say: "$a is elected, so that the clients read its copy." }
