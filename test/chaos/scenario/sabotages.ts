/**
 * For each step, wait, probe and expectation, the test in which its cause is taken away. `sabotages.test.ts` compares
 * the keys with the schema, and `test/e2e/chaos/sabotages.slow.test.ts` runs the rows that name no other test.
 */

/**
 * The state of a run with three members. `a` names the first leader, and `b` and `c` its followers.
 * - `isolated`: `c` is cut off, and has missed three writes. The application responds with `{"ok":false}`.
 * - `leaderless`: `a` is paused, and `b` is killed.
 */
export type Stack = 'isolated' | 'leaderless';

export type Sabotage =
  /** A step or probe, in YAML, that must not pass without a warning. Its detail or that warning must match `reason`. */
  | { readonly type: 'step'; readonly yaml: string; readonly reason: RegExp; readonly stack: Stack }
  | { readonly type: 'probe'; readonly yaml: string; readonly reason: RegExp }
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
const stepExpect = (yaml: string, reason: RegExp) => step(`wait: 1ms, expect: { ${yaml} }`, reason);
const probe = (yaml: string, reason: RegExp): Sabotage => ({ type: 'probe', yaml, reason });
const final = (yaml: string, reason: RegExp): Sabotage => ({ type: 'expect', yaml, reason });
const test = (file: string, title: string): Sabotage => ({ type: 'test', file: `${file}.test.ts`, title });

/** Probes and expectations share these keys. The process `mute` never listens. */
const checks = {
  http: ['http: "http://127.0.0.1:$CLUSTERCTL_PORT_MUTE/"', /refused/i],
  status: ['http: /, status: 204', /200/],
  contains: ['http: /, contains: welcome', /welcome/],
  json: ['http: /, json: { ok: true }', /false/],
  port: ['port: $CLUSTERCTL_PORT_MUTE', /refused|listen/i],
  tcp: ['tcp: $CLUSTERCTL_PORT_MUTE', /refused|listen/i],
  exec: ['exec: exit 4', /code 4/],
  command: ['command: exit 5', /code 5/],
  timeout: ['http: /hang, timeout: 100ms', /within 0.1 s/],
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
      [`probe.${key}`, probe(yaml, reason)],
      [`expect.${key}`, stepExpect(yaml, reason)],
    ]),
  ),

  'file.setup': test(real, 'a failed etcdctl in the setup fails the run, and skips the steps'),
  'file.run': test('e2e/chaos/verdicts.slow', 'has time to crash after the last heal'),
  'file.load': test('chaos/runner/loads/history-coverage', 'finds what is missing if a load %s'),
  'file.awaitCalls': test(real, 'steps that pass without their cause get a warning in the run and its reports'),
  'file.failOnWarnings': test('chaos/runner/qualified', 'a pass with %s'),
  'file.acceptWarnings': test('chaos/runner/qualified', 'a pass with %s'),
  'file.awaitEtcd': test(
    'chaos/runner/usage/etcd-waits',
    'delays the first fault for a bounded time while the use has %j',
  ),

  'step.fault': step('fault: pause b', /etcd\d/, 'leaderless'),
  'step.run': step('run: exit 3', /code 3/),
  'step.etcdctl': step('etcdctl: version > /dev/null && exit 6', /code 6/),
  'step.within': step('run: sleep 1000, within: 100ms', /not done within/),
  'step.do': step('do: [{ run: exit 7 }]', /code 7/),
  'step.random': step('random: [{ run: exit 8 }]', /code 8/),
  'step.parallel': step('parallel: [{ wait: 1ms }, { run: exit 9 }]', /code 9/),
  'step.sequence': missedState,
  'step.names': step('names: { x: leader }, within: 500ms', /lead/, 'leaderless'),
  'step.writes': step('writes: 3, to: b', /acknowledged 0 of 3|is down/, 'leaderless'),
  'step.writes=past-snapshot': step(
    'writes: past-snapshot, until: acknowledged, within: 500ms',
    /not reached/,
    'leaderless',
  ),
  'step.reads=last': step('reads: last, to: b', /is down/, 'leaderless'),
  'step.reads=all': step('reads: all, to: b, until: served, within: 500ms', /not served/, 'leaderless'),
  'step.until=served': step('reads: last, to: c, until: served, within: 500ms', /not served/),
  'step.until=acknowledged': step('writes: 1, to: c, until: acknowledged, within: 500ms', /acknowledged 0 of 1/),
  'step.until=appended': step('writes: 1, to: c, until: appended', /is (follower|(pre-)?candidate)/),
  'step.until=elected': missedState,
  'step.until=failover': test(failovers, 'of %s, a leader that is not replaced makes expect.failover %s'),
  'step.on=leader': step('run: exit 0, on: leader', /lead/, 'leaderless'),
  'step.on=majority': step('run: exit 0, on: majority', /majority|lead/, 'leaderless'),
  'step.on=minority': step('etcdctl: put k v --command-timeout=500ms, on: minority', /deadline|leader/),
  'step.idle': test('chaos/runner/probes/fairness', 'is not excused after an idle period'),
  'step.action': test('chaos/verdict/runs', 'with the variant %s: %s is %s'),
  'step.under': test('chaos/verdict/runs', 'lists the calls of an action whose fault hits none'),
  'step.overlap': test('e2e/chaos/races.slow', 'do not pass a lock in memory with %i instances'),
  'step.stall': test('e2e/chaos/races.slow', 'show a holder that stalls, until its write is fenced'),

  'step.wait=leader': wait('leader', /no leader/, 'leaderless'),
  'step.wait=new-leader': wait('new-leader', /as before/),
  'step.wait=caught-up': wait('caught-up', isolatedLag),
  'step.wait=healed': wait('healed', /still active/),
  'step.wait=recovered': wait('recovered', isolatedLag),
  'step.wait=A is leader': wait('a is leader', /is paused/, 'leaderless'),
  'step.wait=A is candidate': wait('b is candidate', /is follower/),
  'step.wait=A is follower': wait('b is follower', /no role/, 'leaderless'),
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
  'probe.invariant': probe('exec: test -e audited || ! touch audited, invariant: true, outage: 1h', /code 1/),
  'probe.outage': probe('http: /, status: 204, outage: 100ms', /200/),
  'probe.good': probe('http: /flaky, good: 99%', /99/),
  'probe.latency': probe('http: /slow, latency: 10ms', /10 ms/),
  'probe.needs': test('chaos/runner/probes/fairness', '{ %s } is excused by %s: %s'),

  'expect.majority=accepts': step('wait: 1ms, expect: { majority: accepts }', /expected majority/, 'leaderless'),
  'expect.majority=refuses': test('chaos/runner/expect/answers', 'of a refusal fails for a healthy majority'),
  'expect.minority=accepts': stepExpect('minority: accepts', /expected minority/),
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

/** The keys that assert nothing themselves: they hold other keys, or configure them. */
export const settings = {
  file: [
    'name',
    'rounds',
    'seed',
    'cwd',
    'passwordsFrom',
    'fair',
    'fileCalls',
    'askDeposed',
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
  probe: ['headers', 'interval', 'every'],
  expect: ['headers', 'interval', 'every', 'allow'],
};
