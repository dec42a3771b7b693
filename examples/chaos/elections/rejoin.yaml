# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A follower that is removed and added again stays a member across a restart, although the last snapshot lacks it.
    sequence:
      - { names: { a: leader, b: follower } }
      - { fault: remove b }
      - { writes: 100, until: acknowledged, for: 10s, alone: true, say: The others commit writes without $b. }
      - { fault: heal --all, say: $b is added again. }
      - { wait: caught-up, within: 20 timeouts }
      - { fault: kill all, for: 1ms }
      - { wait: caught-up, within: 20 timeouts }
      - { reads: all, until: served, within: 30s }
  - say: A leader can be removed, and a member that restarts meanwhile remembers that.
    sequence:
      - { names: { a: leader, b: follower } }
      - { fault: remove a }
      - { writes: 3, until: acknowledged, within: 20 timeouts }
      - { fault: kill b, for: 1ms }
      - { writes: 20, until: acknowledged, within: 20 timeouts }
      - { fault: heal --all, say: $a is added again. }
      - { wait: caught-up, within: 20 timeouts }
