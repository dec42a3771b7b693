# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: "Figure 8 of the Raft paper: a leader never commits an entry of an earlier term by counting its copies."
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { writes: 12, to: a, until: acknowledged }
      - { fault: partition --only a=b }
      - { wait: 0.1..0.2 timeouts }
      - { fault: partition --only none, say: All links are cut. }
      - { writes: 120, to: a, until: appended, say: "$a appends entries, which reach nobody." }
      - { fault: elect b --voters c, until: elected, say: "$c elects $b, whose first entry has a later term and reaches nobody." }
      - { fault: pause b }
      - { fault: elect a --voters c, until: elected, say: $c elects $a again. }
      - repeat: 2
        say: $a copies a part of its old entries to $c. They are on a majority now, but $a must not commit them.
        do:
          - { fault: partition --only a>c }
          - { wait: 0.04..0.08 timeouts }
          - { fault: partition --only c>a }
          - { wait: 0.04..0.08 timeouts }
      - { fault: partition --only none }
      - { wait: a is leader, within: 0.1 timeouts }
      - { fault: pause a }
      - { fault: resume b }
      - { fault: elect b --voters c, until: elected, say: "$c elects $b again, because the last entry of $b has the later term." }
      - { fault: partition --only b=c }
      - { writes: 10, to: b, until: acknowledged, say: $b overwrites the entries that were on a majority. }
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts, say: "All links have healed, and the members have caught up." }
      - { wait: 0.3..0.6 timeouts }
      - { fault: elect a, until: elected, say: "$a is elected, so that the clients read its copy." }
