/**
 * For each step, wait, probe and expectation, the test in which its cause is taken away. `sabotages.test.ts` compares
 * the keys with the schema. `sabotaged-checks.test.ts` runs the rows of the stack `simulated`, and
 * `test/e2e/chaos/sabotages.slow.test.ts` those of the real stacks.
 */

/**
 * The state of a run. The real ones have three members: `a` names the first leader, and `b` and `c` its followers.
 * - `isolated`: `c` is cut off, and has missed three writes. The ready check of the process `mute` fails.
 * - `leaderless`: `a` is paused, and `b` is killed.
 * - `simulated`: an application on a virtual clock responds with `{"ok":false}`. The process `mute` never listens.
 */
export type Stack = 'isolated' | 'leaderless' | 'simulated';

export type Sabotage =
  /** A step or probe, in YAML, that must not pass without a warning. Its detail or that warning must match `reason`. */
  | { readonly type: 'step' | 'probe'; readonly yaml: string; readonly reason: RegExp; readonly stack: Stack }
  /** A key of the top-level `expect`, in the stack `leaderless`. `reason` also matches the name of the check. */
  | { readonly type: 'expect'; readonly yaml: string; readonly reason: RegExp }
  /** Another test, by its file below `test` and its title. */
  | { readonly type: 'test'; readonly file: string; readonly title: string };

const step = (yaml: string, reason: RegExp, stack: Stack = 'isolated'): Sabotage => ({
  type: 'step',
  yaml,
  reason,
  stack,
});
const wait = (state: string, reason: RegExp, stack?: Stack) => step(`wait: ${state}, within: 500ms`, reason, stack);
const stepExpect = (yaml: string, reason: RegExp, stack?: Stack) =>
  step(`wait: 1ms, expect: { ${yaml} }`, reason, stack);
const probe = (yaml: string, reason: RegExp, stack: Stack = 'isolated'): Sabotage => ({
  type: 'probe',
  yaml,
  reason,
  stack,
});
const final = (yaml: string, reason: RegExp): Sabotage => ({ type: 'expect', yaml, reason });
const test = (file: string, title: string): Sabotage => ({ type: 'test', file: `${file}.test.ts`, title });

/** Probes and expectations share these keys. */
const checks = {
  http: ['http: "http://127.0.0.1:$CLUSTERCTL_PORT_MUTE/"', /connection refused/],
  status: ['http: /, status: 204', /answers (with )?200/],
  contains: ['http: /, contains: welcome', /answers without "welcome"/],
  json: ['http: /, json: { ok: true }', /false at ok, expected true/],
  port: ['port: $CLUSTERCTL_PORT_MUTE', /connection refused/],
  tcp: ['tcp: $CLUSTERCTL_PORT_MUTE', /connection refused/],
  exec: ['exec: exit 4', /code 4/],
  command: ['command: exit 5', /code 5/],
  timeout: ['http: /hang, timeout: 100ms', /no answer within 0\.1 s/],
} as const;

/** The isolated member lags at once, and fails its ready check a little later. */
const isolatedLag = /has applied|not running and ready/;
const plantedHistory = test('chaos/history/check', 'is found and named: %s, when %s');
const missedState = test('chaos/runner/steps/sequence', 'is inconclusive if %s is never reached');
const failovers = 'chaos/runner/clusters/failovers';
const real = 'e2e/chaos/sabotages.slow';

/** A key such as `step.wait=leader` stands for one value. `expect` has the keys of both steps and the top level. */
export const sabotages: Readonly<Record<string, Sabotage>> = {
  ...Object.fromEntries(
    Object.entries(checks).flatMap(([key, [yaml, reason]]) => [
      [`probe.${key}`, probe(yaml, reason, 'simulated')],
      [`expect.${key}`, stepExpect(yaml, reason, 'simulated')],
    ]),
  ),

  'file.setup': test(real, 'a failed etcdctl in the setup fails the run, and skips the steps'),
  'file.run': test('e2e/chaos/verdicts.slow', 'has time to crash after the last heal'),
  'file.load': test('chaos/runner/loads/history-coverage', 'finds what is missing if a load %s'),
  'file.awaitCalls': test(
    real,
    'steps that pass without their cause get a warning or a hint in the run and its reports',
  ),
  'file.failOnWarnings': test('chaos/runner/qualified', 'a pass with %s'),
  'file.acceptWarnings': test('chaos/runner/qualified', 'a pass with %s'),
  'file.awaitEtcd': test(
    'chaos/runner/usage/etcd-waits',
    'delays the first fault for a bounded time while the use has %j',
  ),

  'step.fault': step('fault: pause b', /etcd\d is not running/, 'leaderless'),
  'step.run': step('run: exit 3', /code 3/),
  'step.etcdctl': step('etcdctl: version > /dev/null && exit 6', /code 6/),
  'step.within': step('run: sleep 1000, within: 100ms', /not done within 100 ms/),
  'step.do': step('do: [{ run: exit 7 }]', /code 7/),
  'step.random': step('random: [{ run: exit 8 }]', /code 8/),
  'step.parallel': step('parallel: [{ wait: 1ms }, { run: exit 9 }]', /code 9/),
  'step.sequence': missedState,
  'step.names': step('names: { x: leader }, within: 500ms', /no leader is left for x/, 'leaderless'),
  'step.writes': step('writes: 3, to: b', /acknowledged 0 of 3|is down/, 'leaderless'),
  'step.writes=past-snapshot': step(
    'writes: past-snapshot, until: acknowledged, within: 500ms',
    /no other member is running/,
    'leaderless',
  ),
  'step.reads=last': step('reads: last, to: b', /is down/, 'leaderless'),
  'step.reads=all': step('reads: all, to: b, until: served, within: 500ms', /not served/, 'leaderless'),
  'step.until=served': step('reads: last, to: c, until: served, within: 500ms', /not served/),
  'step.until=acknowledged': step('writes: 1, to: c, until: acknowledged, within: 500ms', /acknowledged 0 of 1/),
  'step.until=appended': step('writes: 1, to: c, until: appended', /is (follower|(pre-)?candidate)/),
  'step.until=elected': missedState,
  'step.until=failover': test(failovers, 'of %s, a leader that is not replaced makes expect.failover %s'),
  'step.on=leader': step('run: exit 0, on: leader', /no quorum with a leader/, 'leaderless'),
  'step.on=majority': step('run: exit 0, on: majority', /no quorum with a leader/, 'leaderless'),
  'step.on=minority': step('etcdctl: put k v --command-timeout=500ms, on: minority', /deadline|leader/),
  'step.idle': test('chaos/runner/probes/fairness', 'is not excused after an idle period'),
  'step.action': test('chaos/verdict/runs', 'with the variant %s: %s is %s'),
  'step.under': test('chaos/verdict/runs', 'lists the calls of an action whose fault hits none'),
  'step.overlap': test('e2e/chaos/races.slow', 'do not pass a lock in memory with %i instances'),
  'step.recovers': test('chaos/runner/actions/recovery', 'succeeds without the writes of its worker'),
  'step.stall': test('e2e/chaos/races.slow', 'show a holder that stalls, until its write is fenced'),

  'step.wait=leader': wait('leader', /no leader/, 'leaderless'),
  'step.wait=new-leader': wait('new-leader', /as before/),
  'step.wait=caught-up': wait('caught-up', isolatedLag),
  'step.wait=healed': wait('healed', /still active/),
  'step.wait=recovered': wait('recovered', /no leader/, 'leaderless'),
  'step.wait=A is leader': wait('a is leader', /is paused/, 'leaderless'),
  'step.wait=A is candidate': wait('b is candidate', /is follower/),
  'step.wait=A is follower': wait('b is follower', /no role/, 'leaderless'),
  'step.wait=A is not leader': wait('a is not leader', /is leader in term/),
  'step.wait=A is up': wait('a is up', /is paused/, 'leaderless'),
  'step.wait=A is in the term of B': test(
    'chaos/scenario/sabotages',
    'a member in an earlier term is not in the term of the leader',
  ),
  'step.wait=A campaigns in the term of B': wait('b campaigns in the term of a', /is follower/),
  'step.wait=A is one term behind B': wait('b is one term behind a', /is follower/),
  'step.wait=A hears B': wait('c hears a', /link is cut/),
  'step.wait=A has the log of B': wait('c has the log of a', /not as expected/),
  'step.wait=A is one entry behind B': wait('c is one entry behind a', /not as expected/),
  'step.wait=A refuses a second vote to B': wait('b refuses a second vote to c', /has not refused/),
  'step.wait=A refuses the log of B': wait('b refuses the log of c', /has not refused/),
  'step.wait=A has installed a snapshot': wait('c has installed a snapshot', /checks nothing/),

  'probe.ready': probe('ready: mute', /code 1/),
  'probe.never': probe('never: panic', /mute printed/),
  'probe.in': probe('never: panic, in: dormant', /start the process/),
  'probe.invariant': probe(
    'exec: test -e audited || ! touch audited, invariant: true, outage: 1h',
    /answers were wrong.*code 1/,
  ),
  'probe.outage': probe('http: /, status: 204, outage: 100ms', /down .*answers 200/, 'simulated'),
  'probe.good': probe('http: /flaky, good: 99%', /less than 99%/, 'simulated'),
  'probe.latency': probe('http: /slow, latency: 100ms', /took 5\d\d ms, more than 100 ms/, 'simulated'),
  'probe.put': test(
    'e2e/chaos/probes.slow',
    'with put fails for a watch that misses a change, and passes one that resumes',
  ),
  'probe.value': test(
    'e2e/chaos/probes.slow',
    'with put fails for a watch that misses a change, and passes one that resumes',
  ),
  'probe.needs': test('chaos/runner/probes/fairness', '{ %s } is excused by %s: %s'),

  'expect.majority=accepts': stepExpect(
    'majority: accepts',
    /expected majority accepts: .* accepts no writes/,
    'leaderless',
  ),
  'expect.majority=refuses': test('chaos/runner/expect/answers', 'of a refusal fails for a healthy majority'),
  'expect.minority=accepts': stepExpect('minority: accepts', /expected minority accepts: .* accepts no writes/),
  'expect.minority=refuses': test(
    'chaos/runner/expect/answers',
    'is undecided for a minority if a fault drops only some message types',
  ),
  'expect.leaderless': final('leaderless: < 100ms', /leaderless/),
  'expect.writeGap': final('writeGap: < 100ms', /write ?gap/i),
  'expect.lostWrites': plantedHistory,
  'expect.linearizable': plantedHistory,
  'expect.watches': plantedHistory,
  'expect.leases': plantedHistory,
  'expect.locks': plantedHistory,
  'expect.hashes': plantedHistory,
  'expect.consistency': test('chaos/history/workloads/check', 'a %s with %j fails exactly when no order on its model'),
  'expect.oneLeader': test('chaos/runner/expect/one-leader', 'oneLeader: %s with %s'),
  'expect.failover': test(failovers, 'fails a Raft that does not fail over after %s'),
  'expect.monotonicTerms': test(failovers, 'is inconclusive if no leader has reported a term'),
  'expect.progress': test('chaos/runner/steps/progress-check', 'fails a connected majority without a leader under %s'),

  workloads: test('e2e/chaos/workloads.slow', 'fails a %s that forgets what it has acknowledged'),
  assertions: test('e2e/chaos/verdicts.slow', 'fails the run with an assertion from an earlier start'),
  containers: test('engines/faults', 'no false pass: a kill that misses the server of the ready check fails'),
  'remote clusters': test(
    'e2e/faults/remote-faults.slow',
    'commands that do nothing, fail or hang give no green verdict',
  ),
};

/** Returns the steps or the probes that run in a stack. */
export function rowsOf(type: 'step' | 'probe', stack: Stack) {
  return Object.entries(sabotages).flatMap(([key, row]) =>
    'stack' in row && row.type === type && row.stack === stack ? { key, ...row } : [],
  );
}

/** The keys that assert nothing themselves: they hold other keys, or configure them. */
export const settings = {
  file: [
    'name',
    'rounds',
    'seed',
    'cwd',
    'relativeTo',
    'passwordsFrom',
    'fair',
    'fromSearch',
    'fileCalls',
    'askDeposed',
    'electionTimeout',
    'explore',
    'cluster',
    'actions',
    'probes',
    'steps',
    'settle',
    'expect',
  ],
  step: [
    'for',
    'heal',
    'atLeast',
    'to',
    'alone',
    'overwrite',
    'padding',
    'tries',
    'needs',
    'required',
    'say',
    'ids',
    'at',
    'repeat',
    'expect',
  ],
  probe: ['headers', 'body', 'interval', 'every'],
  expect: ['headers', 'interval', 'every', 'allow'],
};
