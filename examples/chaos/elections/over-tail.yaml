# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A snapshot replaces a log that is in conflict with it, even if that log is longer.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { writes: 3, to: a, until: acknowledged, alone: true }
      - { fault: partition --only b=c --mode reset, say: "$a is cut off. Held appends would repair its log, so its connections are reset." }
      - parallel:
          - { writes: 120, to: a, until: appended }
          - { writes: 120, to: a, until: appended }
      - { wait: b or c is leader }
      - { writes: past-snapshot, until: acknowledged, say: The successor takes a snapshot within the tail of $a. }
      - { fault: heal --all }
      - { wait: 1 timeouts }
      - { writes: 1, until: acknowledged } # etcd reports the index of an installed snapshot only with the next entry.
      - { wait: caught-up, within: 10 timeouts }
      - { wait: a has installed a snapshot }
  - required: false
    tries: 2
    sequence:
      - { fault: elect a, until: elected, say: "$a is elected, so that its copy is read." }
      - { reads: all, to: a, until: served, within: 30s }
