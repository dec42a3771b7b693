# yaml-language-server: $schema=../chaos.schema.json
cluster: { members: 3 }
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A vote counts only in the term for which it was cast.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only a=b, say: "$c is cut off, so that it falls behind and may vote for $a and for $b." }
      - { wait: 0.2 timeouts }
      - { fault: partition --only none }
      - { fault: elect b --voters c --hold-votes, say: "$c votes for $b, but the response is held." }
      - { fault: pause b }
      - { fault: elect a --voters c, until: elected, say: $c elects $a in a later term. }
      - { fault: "partition --only a=c,b>c" }
      - { fault: resume b }
      - { wait: b campaigns in the term of a, say: $b campaigns until it is in the term of $a. }
      - { fault: "partition --only a=c,b=c", say: The old vote arrives. $b must not count it. }
      - { wait: b hears c, within: 3 timeouts }
      - { wait: 0.1 timeouts }
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts, say: "All links have healed, and the members have caught up." }
      - { wait: 0.3..0.6 timeouts }
      - { fault: elect b, until: elected, say: "$b is elected, so that the clients read its copy." }
