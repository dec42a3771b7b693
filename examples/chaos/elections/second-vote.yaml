# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A member votes only once in a term, so it saves its term and its vote before it responds.
    tries: 6
    needs: step-down # with pre-vote, nobody can depose the leader that is cut off
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only a=b, say: "$c is cut off, so that it falls behind and may vote for $a and for $b." }
      - { wait: 0.2 timeouts }
      - { fault: partition --only none }
      - { fault: pause b }
      - { fault: elect a --voters c, until: elected, say: "$c votes for $a in a new term, but hears nothing of the result." }
      - { fault: pause c }
      - { fault: pause a }
      # After its restart, c must not campaign before b asks it. What keeps it from that depends on its timer.
      - random:
          - do: # A timer that counts ticks stands still in a pause.
              - { fault: kill c, for: 1ms, say: "$c crashes, and will restart." }
              - { wait: c is up }
              - { fault: pause c }
              - { fault: partition --only b=c }
              - { fault: resume b, say: "$b runs again, and is to campaign until it is in the term of $a." }
              - { wait: b campaigns in the term of a }
              - { fault: resume c }
          - do: # A timer that reads the clock is overdue after a pause.
              - { fault: partition --only b=c }
              - { fault: resume b, say: "$b runs again, and is to campaign until its next term is that of $a." }
              - { wait: b is one term behind a }
              - { fault: pause b }
              - { wait: 2 timeouts }
              - { fault: kill c, for: 1ms, say: "$c crashes, and will restart." }
              - { wait: c is up }
              - { wait: 0.1 timeouts }
              - { fault: resume b }
      - { wait: b is in the term of a, say: "$b is in the term of $a. If it asks for a vote, $c must refuse." }
      - { wait: b hears c, within: 0.5 timeouts }
      - { wait: 0.1 timeouts }
      - { wait: c is in the term of a, within: 0.2 timeouts }
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts, say: "All links have healed, and the members have caught up." }
      - { wait: 0.3..0.6 timeouts }
      - { fault: elect b, until: elected, say: "$b is elected, so that the clients read its copy." }
