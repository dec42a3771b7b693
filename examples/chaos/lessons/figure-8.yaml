# yaml-language-server: $schema=../chaos.schema.json
# The lesson of `chaos watch figure-8`. Each sentence is shown with the state at the end of its step.
cluster: { members: 3 }
load: false
settle: 0s
expect: { oneLeader: per-term }
steps:
  - say: "Figure 8 of the Raft paper: a leader never commits an entry of an earlier term by counting its copies. Each cell of a log is an entry, and shows its term."
    sequence:
      - names: { a: leader, b: follower, c: voters }
        say: The paper has five servers, and we have three, so two are a majority. $a is its S1, $b its S5, and $c stands for the other three. A pause stands for a crash.
      - { fault: partition --only none }
      - { writes: 1, to: a }
      - wait: c is one entry behind a
        within: 0.5 timeouts
        say: "(a) $a leads, and appends a client's write: call it the old entry. It is the cell in parentheses, and reaches nobody. In the paper, it is on two of five, a minority too."
      - { fault: elect b --voters c, until: elected }
      - wait: c is one entry behind b
        within: 0.5 timeouts
        say: (b) $c has voted for $b, which leads a later term. $b has its own entry at the index of the old entry. This one reaches nobody either.
      - { fault: pause b }
      - fault: elect a --voters c
        until: elected
        say: (c) $b has failed. $c has voted for $a, which leads again. $a has the old entry, and behind it an entry of its new term.
      - { fault: partition --only a>c }
      - { wait: 0.1 timeouts }
      - { fault: partition --only c>a }
      - { wait: 0.1 timeouts }
      - { fault: partition --only a>c }
      - { wait: c is one entry behind a, within: 0.5 timeouts }
      - { fault: partition --only c>a }
      - { wait: 0.1 timeouts }
      - wait: a is leader
        within: 0.1 timeouts
        say: (c) $a has copied the old entry to $c, so it is on a majority now, and the link is cut again. Yet $a must not commit it, because it is from an earlier term. (d) shows what could go wrong.
      - { fault: partition --only none }
      - { fault: pause a }
      - { fault: resume b }
      - fault: elect b --voters c
        until: elected
        say: (d) $a has failed. $c has voted for $b, although $b lacks the old entry. A voter compares only the last entries, and that of $b had a later term than the old entry.
      - { fault: partition --only b=c }
      - { wait: c has the log of b }
      - wait: 0.3 timeouts
        say: (d) $b has overwritten the old entry on $c. If $a had committed it in (c), a client would now have lost an acknowledged write.
      - { fault: heal --all }
      - { wait: caught-up, within: 20 timeouts }
      - { fault: move-leader a }
      - { wait: a is leader }
      - { wait: 0.3 timeouts }
      - { fault: partition --only none }
      - { writes: 1, to: a }
      - { fault: elect b --voters c, until: elected }
      - { fault: pause b }
      - { fault: elect a --voters c, until: elected }
      - { fault: partition --only a>c }
      - { wait: 0.1 timeouts }
      - { fault: partition --only c>a }
      - { wait: 0.1 timeouts }
      - { fault: partition --only a>c }
      - { wait: c is one entry behind a, within: 0.5 timeouts }
      - { fault: partition --only c>a }
      - { wait: 0.1 timeouts }
      - wait: a is leader
        within: 0.1 timeouts
        say: For the other outcome, the cluster has healed, and repeated (a) to (c) with another write. Again the old entry is on $a and $c, and $b has its own at that index.
      - { fault: partition --only a=c }
      - { wait: c has the log of a }
      - wait: 0.3 timeouts
        say: (e) This time, $a has also copied the entry of its own term to $c. That commits this entry, and with it the old entry before it.
      - { fault: partition --only none }
      - { fault: pause a }
      - { fault: resume b }
      - { fault: partition --only b>c }
      - wait: c refuses the log of b
        within: 8 timeouts
        say: (e) $a has failed, but $c refuses $b, because the last entry of $c now has the later term. Nobody who lacks the old entry can win, so it is safe.
