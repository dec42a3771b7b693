# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A leader that has been deposed neither serves reads nor acknowledges writes, and gives up its uncommitted entries.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only b=c, say: "$a is cut off, and does not know it." }
      - { writes: 10, to: a, say: What clients write to $a reaches nobody. }
      - { wait: b or c is leader, say: The others elect a successor. }
      - { writes: 20, to: leader, until: acknowledged, say: The successor commits other entries at the same indexes. }
      - { wait: 0.5..1 timeouts }
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts, say: "All links have healed, and the members have caught up." }
      - { wait: 0.3..0.6 timeouts }
      - { fault: elect a, until: elected, say: "$a is elected, so that the clients read its copy." }
