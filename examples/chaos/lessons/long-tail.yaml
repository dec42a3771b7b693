# yaml-language-server: $schema=../chaos.schema.json
# The lesson of `chaos watch long-tail`. Each sentence is shown with the state at the end of its step.
cluster: { members: 3 }
load: false
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A log is more up to date by its last term, not by its length.
    tries: 6 # On a busy machine, $a may step down before it has all four writes.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { writes: 1, to: a, until: acknowledged }
      - { wait: caught-up, within: 20 timeouts }
      # Or $c could win before $a has asked for its vote.
      - { fault: "loss 100% --link c>a,c>b --messages MsgPreVote" }
      - { fault: partition --only none }
      # The first write shows that the client is connected. The others then arrive while $a still leads.
      - { writes: 1, to: a }
      - { wait: c is one entry behind a, within: 0.5 timeouts }
      - { writes: 3, to: a, until: appended }
      - { wait: 0.2 timeouts }
      - wait: a is leader
        within: 0.1 timeouts
        say: $a is cut off from $b and $c. It has appended four entries, which reach nobody.
      - { fault: elect b --voters c, until: elected }
      - { fault: partition --only b=c }
      - { writes: 1, to: b, until: acknowledged }
      - wait: 0.3 timeouts
        say: $c has elected $b, which has committed a write in its later term. $a still has the longest log.
      - { fault: kill b }
      - { fault: partition --only a=c }
      - wait: c refuses the log of a
        within: 8 timeouts
        say: $b has crashed, and $a wants to lead. $c refuses $a, whose log is longer but ends in an earlier term. As the leader, $a would overwrite the committed write.
      - { fault: heal --all }
      - { wait: b or c is leader }
      - { writes: 1, to: leader, until: acknowledged }
      - { wait: caught-up, within: 20 timeouts }
      - wait: 0.3 timeouts
        say: All faults have healed. A member with the committed write leads, and has replaced the four entries of $a.
