# yaml-language-server: $schema=../chaos.schema.json
# The lesson of `chaos watch late-vote`. Each sentence is shown with the state at the end of its step.
cluster: { members: 3 }
load: false
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A vote counts only in the term for which it was cast.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      - { fault: partition --only a=b }
      - { writes: 1, to: a, until: acknowledged }
      - { wait: c is one entry behind b, say: "$c is cut off and has missed an entry, so it cannot win. It may vote for $a and for $b." }
      - { fault: partition --only none }
      - { fault: elect b --voters c --hold-votes, say: "$c has voted for $b, but the response is held on the link." }
      - { fault: pause b }
      - { fault: elect a --voters c, until: elected, say: "While $b is paused, $c has elected $a in a later term." }
      - { fault: "partition --only a=c,b>c" }
      - { fault: resume b }
      - { wait: b campaigns in the term of a, say: "$b runs again, and now wants to lead the term of $a." }
      - { fault: "partition --only a=c,b=c" }
      - { wait: b hears c, within: 3 timeouts }
      - { wait: 0.3 timeouts }
      - wait: a is leader
        within: 0.1 timeouts
        say: The old vote has arrived. $b has not counted it for the term of $a, or that term would have two leaders.
