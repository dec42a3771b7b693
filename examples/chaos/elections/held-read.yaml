# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A member serves a read only after a confirmation that it has asked for since, and after it has applied all that was committed by then.
    repeat: 3 # A read may reach its member too late to show a bug.
    do:
      - sequence:
          - { names: { a: leader, b: follower, c: voters } }
          - { writes: 1, to: a, until: acknowledged, alone: true }
          - repeat: 2
            say: $b gets a read while it is one write behind.
            do:
              - { fault: "partition --only a=c,b>a" }
              - { writes: 1, to: a, until: acknowledged }
              - { reads: last, to: b }
              - { fault: "partition --only a=c,a=b" }
              - { wait: 0.2 timeouts }
          - repeat: 2
            say: $b gets a read while it is two writes behind, of which it has saved the first.
            do:
              - { fault: partition --only a>b }
              - { writes: 1, to: a }
              - { fault: "partition --only a=c,b>a" }
              - { writes: 1, to: a, until: acknowledged }
              - { reads: last, to: b }
              - { fault: "partition --only a=c,a=b" }
              - { wait: 0.2 timeouts }
          - say: $b gets a read, repeats its request for a confirmation, and gets a second read after a write.
            do:
              - { fault: "partition --only a=c,b>a" }
              - { reads: last, to: b }
              - { wait: 0.4 timeouts }
              - { writes: 1, to: a, until: acknowledged }
              - { reads: last, to: b }
              - { fault: "partition --only a=c,a=b" }
              - { wait: 0.3 timeouts }
  - sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { writes: 1, to: a, until: acknowledged, alone: true }
      - { fault: "partition --only a>b,a>c,b=c", say: The responses to the heartbeats of $a are held. }
      - { wait: 0.2 timeouts }
      - { fault: pause a }
      - { fault: partition --only b=c }
      - { wait: b or c is leader }
      - { writes: 1, until: acknowledged }
      - { fault: resume a }
      - { reads: last, to: a }
      - { fault: "partition --only b>a,c>a,b=c", say: "The old responses arrive, and must not confirm the read." }
      - { wait: 0.2 timeouts }
      - { fault: heal --all }
      - { wait: caught-up, within: 10 timeouts }
