# yaml-language-server: $schema=../chaos.schema.json
# The lesson of `chaos watch second-vote`. Each sentence is shown with the state at the end of its step.
cluster: { members: 3 }
load: false
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: A member votes only once in a term, so it saves its term and its vote before it responds. The column VOTE shows whom each member has voted for in its term.
    tries: 6 # The request of $b is lost if $b sends it before it has reconnected to $c.
    sequence:
      - { names: { a: leader, b: follower, c: voters } }
      # Or $c could win a pre-vote, and vote for itself.
      - { fault: "loss 100% --link c>a,c>b --messages MsgPreVote" }
      - { fault: partition --only none }
      - { wait: b is candidate, within: 3 timeouts }
      - { wait: c is candidate, within: 3 timeouts }
      - wait: a is candidate
        within: 5 timeouts
        say: All links are cut, and the election timers have run out. Nobody leads, and each member asks for pre-votes.
      - { fault: partition --only b>c }
      - { wait: c hears b, within: 3 timeouts }
      - { wait: 0.1 timeouts }
      - { fault: pause b }
      # The response waits in the socket of $b, where it outlasts the restart of $c.
      - { fault: partition --only c>b }
      - wait: 0.1 timeouts
        say: The request of $b for a pre-vote has reached $c, which has said yes. But $b is paused before it reads that response.
      - { fault: partition --only none }
      - { fault: elect a --voters c, until: elected }
      - wait: b is one term behind a
        within: 0.1 timeouts
        say: $a has won a pre-vote too, and campaigned in the next term. $c has voted for $a, which leads with two of three votes.
      - { fault: pause a }
      - { fault: kill c, for: 0.3 timeouts, say: "$c has crashed, and lost all that was only in its memory." }
      - wait: c is up
        say: $c has restarted. It has read its term and its vote for $a from its disk.
      - { fault: partition --only c>b }
      - { fault: resume b }
      - wait: b is in the term of a
        within: 1 timeouts
        say: $b has woken up, and knows nothing of $a. It campaigns in the same term, and has voted for itself. It needs the vote of $c.
      - { fault: partition --only b=c }
      - wait: c refuses a second vote to b
        within: 1 timeouts
        say: $c refuses $b, because it has already voted for $a in this term. If $c had forgotten that vote, $b would have two of three votes too, and the term would have two leaders.
