# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 5 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A new leader forgets how far the followers had come in its earlier term.
    sequence:
      - { names: { a: leader, b: follower, c: follower, d: follower, e: follower } }
      - { fault: "partition --only a=b,a=c" }
      - { wait: 0.1 timeouts }
      - { fault: partition --only a=b }
      - { writes: 120, to: a, until: appended }
      - { wait: 0.2 timeouts, say: $a has appended entries that can reach only $b. }
      - { fault: partition --only none }
      - { fault: pause b }
      - { fault: "elect c --voters d,e", until: elected, say: $d and $e elect $c. }
      - { fault: "partition --only c=a,c=d,c=e" }
      - { writes: 1, to: c, until: acknowledged }
      - { wait: a is in the term of c }
      - { wait: 0.3 timeouts, say: $c has replaced the entries of $a. }
      - { fault: partition --only c=a }
      - { wait: 0.1 timeouts }
      - { fault: partition --only none }
      - { fault: "elect a --voters d,e", until: elected, say: $d and $e elect $a again. }
      - { fault: partition --only a=d }
      - { writes: 10, to: a, say: "$a reaches only $d, and must not count the old entries of $b." }
      - { wait: 0.5 timeouts }
      - { fault: "partition --only b=c,b=e,c=e" }
      - { fault: resume b }
      - { wait: b or c or e is leader, within: 20 timeouts, say: The other three have elected a leader without $a and $d. }
      - { writes: 15, to: leader, until: acknowledged }
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts, say: "All links have healed, and the members have caught up." }
      - { wait: 0.3..0.6 timeouts }
      - { fault: elect a, until: elected, say: "$a is elected, so that the clients read its copy." }
