# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: The end of a sync confirms only the entries that it has written, and not those of a later term that have replaced them.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { writes: 3, to: a, until: acknowledged, alone: true }
      - say: A sync of $a is held. The next entries wait for a second one, although the followers may commit some of them.
        parallel:
          - { fault: disk a --slow 3 timeouts, for: 2 timeouts }
          - { do: [{ wait: 0.2 timeouts }, { writes: 1, to: a }, { writes: 5, to: a }] }
      - { fault: partition --only none }
      - { writes: 40, to: a, until: appended }
      - { fault: pause a }
      - parallel:
          - { fault: elect b --voters c, until: elected }
          - { wait: 3 timeouts }
      - say: The second sync begins.
        parallel:
          - { fault: disk a --slow 3 timeouts, for: 5 timeouts }
          - { do: [{ wait: 0.2 timeouts }, { fault: resume a }, { wait: 0.2 timeouts }, { fault: partition --only a=b }] }
      - { wait: a or b is leader, within: 20 timeouts }
      - { writes: 5, until: acknowledged, within: 20 timeouts, say: "$b replaces the entries of $a, and needs its acknowledgement." }
      - { fault: kill a, say: $a loses power as soon as its acknowledgement has counted. }
      - { fault: pause b }
      - { fault: partition --only a=c }
      - { fault: restart a }
      - { wait: a or c is leader, within: 30 timeouts }
      - { writes: 3, until: acknowledged, within: 20 timeouts }
      - { reads: all, until: served, within: 30s }
      - { fault: heal --all }
      - { wait: caught-up, within: 10 timeouts }
  - required: false
    tries: 2
    sequence:
      - { fault: elect a, until: elected, say: "$a is elected, so that its copy is read." }
      - { reads: all, to: a, until: served, within: 30s }
