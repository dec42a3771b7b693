import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { qualifier } from '../../../../src/base/notices/qualifier.ts';
import { DatabasePhase } from '../../../../src/chaos/phases/databases/database-phase.ts';
import type { DatabaseFault } from '../../../../src/chaos/phases/databases/faults.ts';
import { databaseFaultsOf, faultWords } from '../../../../src/chaos/phases/databases/faults.ts';
import { cellOf } from '../../../../src/chaos/phases/databases/wording.ts';
import { FaultPhase } from '../../../../src/chaos/phases/faults/fault-phase.ts';
import { type CheckReport, type ScenarioResult, severest } from '../../../../src/chaos/result/result.ts';
import { judge } from '../../../../src/chaos/runner/judge.ts';
import { databaseLines } from '../../../../src/chaos/search/database-table.ts';
import { Deadline } from '../../../../src/chaos/search/deadline.ts';
import { SearchEngine } from '../../../../src/chaos/search/engine.ts';
import { findingOf } from '../../../../src/chaos/search/finding.ts';
import { itemsOf } from '../../../../src/chaos/search/items.ts';
import type { Script } from '../../../../src/chaos/search/lab.ts';
import type { Entry } from '../../../../src/chaos/search/phase.ts';
import { closingLines } from '../../../../src/chaos/search/report.ts';
import type { Finding } from '../../../../src/chaos/search/result.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import { symptomsOf } from '../../../../src/chaos/search/symptom.ts';
import { Violations } from '../../../../src/chaos/search/violations.ts';
import type { CallFacts } from '../../../../src/supervisor/observe/model.ts';
import { liveProcess } from '../../../support/faults/participants.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { membersOf } from '../../runner/clusters/fake-cluster.ts';
import { call, scenarioOf } from '../faults/shop.ts';

const participants = [
  ...['web', 'worker', 'seed', 'db', 'cache'].map((name) => liveProcess(name)),
  ...membersOf('pg', ['pg1']),
];

function writes(caller: string, server: string, rest: Partial<CallFacts> = {}): CallFacts {
  return { ...call(caller, server), protocol: 'postgres', hasWritten: true, inSteps: 'writes', ...rest };
}

function topologyOf(calls: readonly CallFacts[]) {
  const processes = ['web', 'worker'].map(
    (name) =>
      ({ name, group: name, type: 'service', cwd: '/shop', hasReadyCheck: false, port: null, dependsOn: [] }) as const,
  );
  return { participants, tasks: ['seed'], calls, processes };
}

it.each<[string, readonly CallFacts[], readonly string[]]>([
  [
    'one for each server',
    [writes('worker', 'db'), writes('web', 'db'), writes('web', 'cache')],
    ['web=db,worker=db', 'web=cache'],
  ],
  [
    'one that also hits a process which has only read so far',
    [writes('web', 'db'), { ...call('worker', 'db'), protocol: 'postgres' }],
    ['web=db,worker=db'],
  ],
  [
    'one that also hits a process which has only connected so far',
    [writes('web', 'db'), call('worker', 'db')],
    ['web=db,worker=db'],
  ],
  ['none for a server that is only read', [{ ...call('web', 'db'), protocol: 'postgres' }], []],
  ['one if TLS hides the writes', [{ ...call('web', 'db'), protocol: 'postgres', isEncrypted: true }], ['web=db']],
  ['none for the writes of a task', [writes('seed', 'db')], []],
  ['none for a member of a declared cluster', [writes('web', 'pg1')], []],
])('the managed failovers are %s', (_, calls, links) => {
  expect(
    databaseFaultsOf(topologyOf(calls), { actions: [] }).map((failover) =>
      faultWords(failover).replace(/.*--link /, ''),
    ),
  ).toEqual(links);
});

const noEffect = 'no connection was made read-only';
const withAction = 'actions: { action: { exec: order } }\nexplore: { only: [stale-primary, restart db, silence] }';

interface Machine {
  /** Returns the fields of a run's result that differ from the usual ones. `count` is the run's number, from 1. */
  resultOf?(steps: string, count: number): Partial<ScenarioResult>;
  /** How long the run without faults has taken. With this field, several stacks may run. */
  readonly firstRunMs?: number;
}

/** `checksOf` returns the checks that do not pass in a run with these steps, which are JSON. */
async function search(
  checksOf: (steps: string) => readonly CheckReport[],
  text = 'probes: { order: { exec: order, outage: 4s } }\nexplore: { only: [stale-primary, restart db] }',
  calls: readonly CallFacts[] = [writes('web', 'db')],
  { resultOf, firstRunMs }: Machine = {},
  developmentServers: readonly string[] = [],
) {
  const scenario = scenarioOf(text);
  const topology = { ...topologyOf(calls), developmentServers };
  const violations = new Violations();
  const scripts: Script[] = [];
  const weakened: string[] = [];
  const clock = new ManualClock();
  const deadline = new Deadline(clock, 400_000, new AbortController().signal);
  await clock.advance(firstRunMs ?? 0);
  const engine = new SearchEngine({
    ...(firstRunMs !== undefined && { jobLimit: { jobs: null } }),
    violations,
    topology,
    lab: {
      room: () => setImmediate('any'),
      async run(script, purpose) {
        const count = scripts.push(script);
        await clock.advance(20_000);
        const checks = checksOf(JSON.stringify(script.steps)).map(judge);
        const outcome = severest(checks.map((check) => check.outcome));
        const missed = checks.some(({ detail }) => detail === noEffect)
          ? [{ action: 'fault', outcome: 'inconclusive', detail: noEffect }]
          : [];
        const waits = script.steps.flatMap(({ wait }) =>
          wait ? { until: wait, outcome: 'passed', endMs: 0, downMs: 3_200 } : [],
        );
        const steps = [...missed, ...waits];
        const result = {
          outcome,
          checks: missed.length > 0 ? [] : checks,
          steps,
          topology,
          ...resultOf?.(JSON.stringify(script.steps), count),
        } as unknown as ScenarioResult; // the engine reads no more
        const ran = { result, symptoms: symptomsOf(result), logs: [], evidence: null };
        violations.record(ran, purpose);
        return ran;
      },
    },
    deadline,
    selection: new TrialSelection(scenario.explore),
    phases: [
      new DatabasePhase(scenario, (known) => databaseFaultsOf(known, scenario)),
      new FaultPhase({ scenario, probed: [], random: seededRandom(1), exclusionsOf: async () => new Map() }),
    ],
    listener: {
      note() {},
      planned() {},
      learned() {},
      weakened: (consistency) => weakened.push(consistency),
      save: (failure, phase) => findingOf(failure, phase, String),
    },
  });
  await engine.search();
  return { ...engine.verdict(), scripts, weakened };
}

const failed = { outcome: 'failed', detail: '' } as const;
const stuck: CheckReport = { ...failed, kind: 'probe', subject: 'order', code: 'not-recovered' };
const crash: CheckReport = { ...failed, kind: 'process', subject: 'web', code: 'crashed', error: 'Error: reset' };
const onlyInFailover = (report: CheckReport) => (steps: string) => (steps.includes('stale-primary') ? [report] : []);

describe('a failure after a managed failover', () => {
  it.each([stuck, crash])('fails the search, and says how to leave the trial out ($code)', async (report) => {
    const { outcome, findings } = await search(onlyInFailover(report));
    expect([outcome, findings.length]).toEqual(['failed', 1]);
    expect(findings[0]?.hint).toMatch(
      /(?:lifetime below 4s|^catch that error.*)\n.*never fails over.*--except 'stale-primary db'$/,
    );
  });

  it('names only the processes with a connection on which a write was refused', async () => {
    const readOnly = { connections: 2, open: 2, error: 'READONLY' };
    const calls = [
      writes('web', 'db', { readOnly }),
      writes('worker', 'db', { readOnly: { ...readOnly, stuck: { connections: 1, twiceSinceMs: 0 } } }),
    ];
    const { findings } = await search(onlyInFailover(stuck), undefined, calls);
    expect(findings[0]?.holders).toBe('worker holds 1 read-only connection to db, on which a write was refused');
  });

  it.each([
    [{}, 'inconclusive'],
    [{ isCertain: true }, 'failed'],
  ] as const)('that does not repeat, with %j, is %s', async (certainty, outcome) => {
    let runs = 0;
    const once = (steps: string) =>
      steps.includes('stale-primary') && ++runs === 1 ? [{ ...stuck, ...certainty }] : [];
    expect((await search(once)).outcome).toBe(outcome);
  });

  it('does not weaken the consistency by which the other trials are judged', async () => {
    const staleRead = { ...failed, kind: 'history', code: 'not-linearizable', stillHolds: 'sequential' } as const;
    expect(await search(onlyInFailover(staleRead))).toMatchObject({ weakened: [] });
  });
});

it.each([
  ['web', 'survives', 'inconclusive'],
  ['web', 'does not survive', 'failed'],
  ['worker', 'is not hit by', 'passed'],
])('a search in which the development server %s %s a failover is %s', async (name, _, outcome) => {
  const verdict = await search(outcome === 'failed' ? onlyInFailover(stuck) : () => [], undefined, undefined, {}, [
    name,
  ]);
  expect([verdict.outcome, JSON.stringify(verdict).includes('--nothreading')]).toEqual([
    outcome,
    outcome === 'inconclusive',
  ]);
});

const faultsOf = (scripts: readonly Script[]) =>
  scripts.map(({ steps }) => steps.flatMap(({ fault }) => fault ?? []).join());

it('with an action, the three faults of each database run before any repetition, and fill the table', async () => {
  const down: CheckReport = { ...failed, kind: 'action', subject: 'action', code: 'not-recovered' };
  const hang: CheckReport = { ...down, code: 'hangs', backAfterMs: 1 };
  const checksOf = (steps: string) =>
    steps.includes('stale-primary --link web=db')
      ? [down]
      : /silence --link web=db.*recovers/.test(steps)
        ? [hang]
        : [];
  const result = await search(checksOf, withAction.replace('restart db', 'restart db, restart cache'), [
    writes('web', 'db'),
    writes('web', 'cache'),
  ]);

  expect(faultsOf(result.scripts).slice(0, 6)).toEqual([
    'stale-primary --link web=db',
    'stale-primary --link web=cache',
    'restart db',
    'restart cache',
    'silence --link web=db',
    'silence --link web=cache',
  ]);
  expect(databaseLines(result).slice(1)).toEqual([
    '          managed failover          restart   silent connections',
    '  db      ✗ the action stays down   ✓ 3.2 s   ✗ only a request hangs',
    '  cache   ✓ 3.2 s                   ✓ 3.2 s   ✓ 3.2 s',
  ]);
  expect(result.findings.map(({ title }) => title)).toEqual([
    'the action stays down after db fails over',
    'a request hangs, although later ones work, after the open connections to db go silent',
  ]);
});

it.for<[string, Partial<Entry<DatabaseFault>>]>([
  ['not checked for late damage', { outcome: 'not-tried', wasSurvived: true }],
  ['web crashes, not confirmed', { outcome: 'failed', finding: { outcome: 'inconclusive' } as Finding }],
  ['web crashes', { outcome: 'failed', finding: { outcome: 'failed', repeated: false } as Finding }],
  ['web crashes', { outcome: 'failed', finding: { repeated: false, confirmedBy: 'a.yaml' } as Finding }],
])('the cell of a trial that the search could not finish says so: %s', ([text, entry]) => {
  const symptom = entry.outcome === 'failed' ? { says: 'web crashes when' } : undefined;
  expect(cellOf({ type: 'restart' } as DatabaseFault, { ...entry, symptom } as Entry<DatabaseFault>).text).toBe(text);
});

it('a hang that was not judged gets no ✓, and a hint', async () => {
  const steps = [{ until: 'recovered', outcome: 'passed', endMs: 0, downMs: 19_980, hasUnjudgedHang: true }];
  const resultOf = (script: string) => (script.includes('silence') ? ({ steps } as unknown as ScenarioResult) : {});
  const result = await search(() => [], withAction, undefined, { resultOf });
  expect(databaseLines(result).at(-1)).toMatch(/✓ 3.2 s +\? a request hangs, not judged$/);
  expect(result.gaps).toEqual([expect.stringContaining('hung after silent connections to db')]);
});

it('each fault of a database keeps its own scenario, also for one crash', async () => {
  const { findings } = await search((steps) => (steps.includes('recovers') ? [crash] : []), withAction);
  expect(findings.map(({ file }) => file).sort()).toEqual(['restart-db', 'silence-db', 'stale-primary-db']);
});

it.each([
  ['writes', 'inconclusive'],
  ['requests', 'passed'],
] as const)(
  'a failover without an effect is not tried; if the steps send %s, the search is %s',
  async (inSteps, outcome) => {
    const miss: CheckReport = { kind: 'run', outcome: 'inconclusive', code: 'undecided', detail: noEffect };
    const result = await search(onlyInFailover(miss), undefined, [writes('web', 'db', { inSteps })]);
    expect([result.outcome, result.trials[0]?.outcome]).toEqual([outcome, 'not-tried']);
    expect([result.summary, ...result.caveats].join()).toMatch(/no connection was made read-only.* an action /);
  },
);

it('says why silent connections have no verdict', async () => {
  const undecided: CheckReport = { kind: 'run', outcome: 'inconclusive', code: 'undecided', detail: 'too few samples' };
  const { caveats } = await search((steps) => (steps.includes('silence') ? [undecided] : []), withAction);
  expect(caveats).toEqual([expect.stringMatching(/silent connections to db.*not tried: .*too few samples$/)]);
});

it('repeats an essential failover whose first try had no effect, as on a busy machine', async () => {
  const reports: CheckReport[] = [{ kind: 'run', outcome: 'inconclusive', code: 'undecided', detail: noEffect }];
  const result = await search((steps) => (steps.includes('stale-primary') ? reports.splice(0) : []));
  expect([result.outcome, result.trials[0]?.outcome]).toEqual(['passed', 'passed']);
});

it.each<[string, readonly CallFacts[]]>([
  ['finds the primary by itself', [writes('web', 'db', { findsPrimary: true })]],
  [
    'Sentinel',
    [writes('web', 'db', { protocol: 'redis' }), { ...call('web', 'cache'), protocol: 'redis', findsPrimary: true }],
  ],
])('a managed failover that would blame a correct program is only a hint: %s', async (reason, calls) => {
  const { outcome, caveats, scripts } = await search(() => [], undefined, calls);
  expect([outcome, caveats]).toEqual(['passed', [expect.stringMatching(`failover of db was not tried: .*${reason}`)]]);
  expect(faultsOf(scripts).join()).not.toContain('stale-primary');
});

const onlyDatabases = 'actions: { action: { exec: order } }\nexplore: { only: [stale-primary] }';
const both = [writes('web', 'db'), writes('worker', 'db')];

describe('a caller that the run without faults has not seen', () => {
  const late: CallFacts = { ...call('worker', 'db'), protocol: 'postgres' };
  const from = (first: number) => ({
    resultOf: (_: string, count: number) =>
      count < first ? {} : { topology: topologyOf([writes('web', 'db'), late]) },
  });
  const workerCrash = { ...crash, subject: 'worker' };

  it.each([
    ['in the trial itself', 1],
    ['after the trial has passed', 2],
  ])('gets the fault too if it appears %s', async (_, first) => {
    const checksOf = (steps: string) => (steps.includes('stale-primary --link web=db,worker=db') ? [workerCrash] : []);
    const text = onlyDatabases.replace('stale-primary', 'stale-primary, restart db');
    const result = await search(checksOf, text, undefined, from(first));
    expect([result.outcome, result.databases?.[0]?.cells[0]?.text]).toEqual(['failed', 'worker crashes']);
  });

  it('leaves no pass if the fault has come before its first call', async () => {
    const qualifiers = [qualifier('silent-process', 'worker has made no call')];
    const result = await search(() => [], onlyDatabases, both, { resultOf: () => ({ qualifiers }) });
    expect([result.outcome, result.summary]).toEqual([
      'inconclusive',
      expect.stringContaining('worker has made no call'),
    ]);
  });
});

it('has codes of their own for an idle read-only connection, and for the connections that a failover has missed', async () => {
  const readOnly = { connections: 1, open: 1, error: 'READONLY', stuck: { connections: 1, twiceSinceMs: 0 } };
  const aftermath = { summary: '', gaps: ['worker uses TLS'], readOnly };
  const faults = [{ type: 'stale-primary', command: '', text: '', fromMs: 0, toMs: 1, aftermath }];
  const result = await search(() => [], onlyDatabases, [writes('web', 'db', { readOnly })], {
    resultOf: () => ({ faults }),
  });
  expect([result.outcome, result.qualifiers.map(({ code }) => code), result.caveats.length]).toEqual([
    'passed',
    ['partial-failover', 'read-only-connection'],
    2,
  ]);
});

describe('the things to fix', () => {
  const down: CheckReport = { ...failed, kind: 'action', subject: 'action', code: 'not-recovered', handler: 'web' };
  const inTrials = (report: (steps: string) => CheckReport) => (steps: string) =>
    steps.includes('recovers') ? [report(steps)] : [];

  it('are one for the crashes of a process, of which only the first is repeated', async () => {
    const ofFault = (steps: string) => ({
      ...crash,
      error: steps.includes('silence') ? 'Error: timeout' : 'Error: reset',
    });
    const result = await search(inTrials(ofFault), withAction);
    expect(result.findings.map(({ runs, outcome }) => `${runs} ${outcome}`)).toEqual([
      '3 failed',
      '1 failed',
      '1 failed',
    ]);
    expect(result.databases?.[0]?.cells.map(({ outcome }) => outcome)).toEqual(['failed', 'failed', 'failed']);
    expect(closingLines({ ...result, flags: [], folder: '/shop' }, { foundFolder: 'found' })).toEqual([
      '',
      '1 thing to fix:',
      '1. web crashes when a call fails  3 of 3  stale-primary-db and 2 more',
      '   web exits, and does no work until something restarts it.',
      expect.any(String),
      '   3 triggers: db fails over; db restarts; and 1 more',
      expect.stringMatching(/^ {3}fix: catch/),
      '   see reference/stale-primary.md#if-a-process-crashes',
      '',
      ...databaseLines(result),
      'next: fix the application until this passes: clusterctl chaos run found',
      '  in /shop',
    ]);
  });

  it('are repeated each if the first does not fail again', async () => {
    let failovers = 0;
    const checksOf = (steps: string) =>
      steps.includes('recovers') && (!steps.includes('stale-primary') || ++failovers === 1) ? [crash] : [];
    const { findings } = await search(checksOf, withAction);
    expect(findings.map(({ failures, runs }) => `${failures} of ${runs}`)).toEqual(['1 of 3', '3 of 3', '1 of 1']);
  });

  it('stay apart for two processes', async () => {
    const ofFault = (steps: string) => ({ ...crash, subject: steps.includes('silence') ? 'worker' : 'web' });
    const { findings } = await search(inTrials(ofFault), withAction, both);
    expect(itemsOf(findings).map(({ title }) => title)).toEqual([
      'web crashes when a call fails',
      'worker crashes when a call fails',
    ]);
  });

  it('stay apart for two remedies, name the process that has failed, and give the limit', async () => {
    const readOnly = { connections: 1, open: 1, error: 'READONLY', stuck: { connections: 1, twiceSinceMs: 0 } };
    const stuckTopology = topologyOf([writes('web', 'db', { readOnly }), writes('worker', 'db')]);
    const text = withAction.replace('exec: order', 'exec: order, settleWithin: 4s');
    const { findings } = await search(
      inTrials(() => down),
      text,
      both,
      {
        resultOf: (steps) => (steps.includes('stale-primary') ? { topology: stuckTopology } : {}),
      },
    );
    expect(itemsOf(findings).map(({ title, findings: [{ fix }] }) => [title, fix?.manual?.replace(/.*#/, '')])).toEqual(
      [
        ['web keeps a read-only connection after a managed failover', 'if-your-application-stays-read-only'],
        ['web does not recover after its connections were reset', 'if-a-process-crashes'],
        ['web does not recover when its connections go silent', 'if-a-connection-goes-silent'],
      ],
    );
    expect(findings[0]?.fix?.harm).toBe('The action stays down for more than 4 s after the fault.');
  });
});

it.each([
  [3_000, ''],
  [30_000, 'stale-primary --link web=db'],
])('after a first run of %i ms, the first stack has the faults "%s"', async (firstRunMs, faults) => {
  const { scripts } = await search(() => [], withAction, undefined, { firstRunMs });
  // Two copies without faults come before any two trials.
  expect(faultsOf(scripts).slice(0, 3).toSorted()).toEqual(['', '', 'stale-primary --link web=db']);
  expect(faultsOf(scripts)[0]).toBe(faults);
});

it('a MySQL gets a managed failover too', async () => {
  const { scripts } = await search(() => [], undefined, [writes('web', 'db', { protocol: 'mysql' })]);
  expect(faultsOf(scripts).join()).toContain('stale-primary');
});

it('tries the database before the cache, although the cache was called first', () => {
  const calls = [writes('web', 'cache', { protocol: 'redis' }), writes('web', 'db')];
  const faults = databaseFaultsOf(topologyOf(calls), scenarioOf('actions: { save: { http: /save } }'));
  expect(faults.map(({ type, server }) => `${type} ${server}`).join(', ')).toBe(
    'failover db, restart db, failover cache, restart cache, silence db, silence cache',
  );
});
