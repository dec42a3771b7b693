# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A transfer of the leadership that cannot finish ends after a timeout, or with the term.
    sequence:
      - { names: { b: follower } }
      - { fault: move-leader b, say: "A transfer works, so a later refusal is not the fault of its command." }
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only a=c }
      - { writes: 3, to: a, until: acknowledged }
      - { fault: move-leader b --ask a, say: $a may refuse the transfer to $b. Afterwards it or a new leader must accept writes. }
      - { wait: 2 timeouts }
      - { writes: 3, until: acknowledged }
      - { fault: partition --only b=c }
      - { fault: pause a }
      - { wait: b or c is leader }
      - { fault: resume a }
      - { fault: move-leader b --ask a, say: $a begins a transfer before it learns that it is deposed. }
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts }
      - { wait: 0.3..0.6 timeouts }
      - { fault: elect a, until: elected, say: $a must accept writes in its next term. }
      - { writes: 3, to: a, until: acknowledged }
      - { reads: all, to: a, until: served, within: 30s }
