# yaml-language-server: $schema=../chaos.schema.json
# The lesson of `chaos watch laggard`. Each sentence is shown with the state at the end of its step.
cluster: { members: 3 }
load: false
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: Only a member with all committed entries can lead.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only a=c }
      - { writes: 3, to: a, until: acknowledged }
      - wait: 0.3 timeouts
        say: $a has committed three writes without $b, which is cut off. $c has them too, so they are on a majority.
      - { fault: pause a }
      - { fault: partition --only b>c }
      - wait: c refuses the log of b
        within: 8 timeouts
        say: $a has failed, and $b wants to lead. $c refuses $b, whose log ends in the same term but is shorter. As the leader, $b would overwrite the three writes.
      - { fault: partition --only b=c }
      - { wait: c is leader }
      - { wait: b has the log of c }
      - wait: 0.3 timeouts
        say: $b has voted for $c instead. $c leads, and has copied the missing entries to $b.
