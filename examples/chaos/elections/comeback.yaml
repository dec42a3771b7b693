# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A member that was away during many writes catches up, from a snapshot if need be, and counts for a majority again.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: kill b }
      - { writes: 300, until: acknowledged, for: 10s, alone: true, say: The others commit writes without $b. }
      - { fault: heal --all }
      - { wait: caught-up, within: 10 timeouts }
      - { fault: partition --only b=c --mode reset, say: No write succeeds without $b now. }
      - { wait: b or c is leader }
      - { writes: 3, until: acknowledged }
  - required: false
    tries: 2
    sequence:
      - { fault: elect b, until: elected, say: "$b is elected, so that its copy is read." }
      - { reads: all, to: b, until: served, within: 30s }
