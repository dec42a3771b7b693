# yaml-language-server: $schema=../chaos.schema.json
# The lesson of `chaos watch deposed`. Each sentence is shown with the state at the end of its step.
cluster: { members: 3 }
load: false
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A leader that has been deposed acknowledges no writes, and gives up its uncommitted entries.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only b=c }
      - { writes: 1, to: a }
      - { wait: b is one entry behind a, within: 0.5 timeouts }
      - wait: a is leader
        within: 0.1 timeouts
        say: $a is cut off from $b and $c, and does not know it. It has appended a client's write, which reaches nobody and stays uncommitted.
      - { wait: b or c is leader }
      - { writes: 2, to: leader, until: acknowledged }
      - wait: 0.3 timeouts
        say: $b and $c have elected a successor in a later term. It has committed another entry at the index of that write.
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts }
      - wait: 0.3 timeouts
        say: All links have healed. $a follows its successor, whose entries have replaced the uncommitted write.
