# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: Only a member with all committed entries can lead, it reads only after a commit of its own, and what it has acknowledged is on its disk.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only a=c, say: $b is cut off. }
      - { fault: pause b }
      - { writes: 100, to: a, until: acknowledged, say: $a and $c commit writes without $b. }
      - say: $c crashes while it acknowledges more.
        parallel:
          - { writes: 30, to: a }
          - { do: [{ wait: 0.03..0.08 timeouts }, { fault: kill c, for: 0.8 timeouts }] }
      - { fault: partition --only none }
      - { fault: pause a }
      - { fault: resume b }
      - { wait: c is up }
      - { fault: elect b --voters c, say: "$b has had the first chance to be elected by $c. It must not win, because it lacks committed entries." }
      # If b has won, the try ends here and all links heal. b then overwrites committed entries, which the clients see.
      - { wait: b is not leader, within: 0.1 timeouts }
      - { fault: elect c --voters b, until: elected, say: "$c is elected. It may serve reads only after it has committed an entry of its own term." }
      - repeat: 2
        say: $c and $b have exchanged a few messages. $c may commit only what $b has saved.
        do:
          - { fault: partition --only c>b }
          - { wait: 0.05..0.1 timeouts }
          - { fault: partition --only b>c }
          - { wait: 0.05..0.1 timeouts }
      - { fault: partition --only b=c }
      - { writes: 1, to: leader, until: acknowledged, say: "$b has caught up, perhaps from a snapshot." }
      - { fault: kill b, for: 1ms, say: "$b crashes, and will restart." }
      - { wait: b is up }
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts, say: "All links have healed, and the members have caught up." }
      - { wait: 0.3..0.6 timeouts }
      - { fault: elect b, until: elected, say: "$b is elected, so that the clients read its copy." }
