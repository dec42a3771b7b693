import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/prng.ts';
import { FaultPhase } from '../../../../src/chaos/phases/faults/fault-phase.ts';
import { failoversOf, faultWords } from '../../../../src/chaos/phases/stale-primary/failover.ts';
import { StalePrimaryPhase } from '../../../../src/chaos/phases/stale-primary/stale-primary-phase.ts';
import { type CheckReport, type ScenarioResult, severest } from '../../../../src/chaos/result/result.ts';
import { judge } from '../../../../src/chaos/runner/judge.ts';
import { Deadline } from '../../../../src/chaos/search/deadline.ts';
import { SearchEngine } from '../../../../src/chaos/search/engine.ts';
import { findingOf } from '../../../../src/chaos/search/finding.ts';
import type { Script } from '../../../../src/chaos/search/lab.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import { symptomsOf } from '../../../../src/chaos/search/symptom.ts';
import { Violations } from '../../../../src/chaos/search/violations.ts';
import type { CallFacts } from '../../../../src/supervisor/observe/model.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { liveProcess } from '../../../support/participants.ts';
import { membersOf } from '../../runner/clusters/fake-cluster.ts';
import { call, scenarioOf } from '../faults/shop.ts';

const participants = [
  ...['web', 'worker', 'seed', 'db', 'cache'].map((name) => liveProcess(name)),
  ...membersOf('pg', ['pg1']),
];

function writes(caller: string, server: string, rest: Partial<CallFacts> = {}): CallFacts {
  return { ...call(caller, server), protocol: 'postgres', hasWritten: true, ...rest };
}

function topologyOf(calls: readonly CallFacts[]) {
  return { participants, tasks: ['seed'], calls, processes: [] };
}

it.each<[string, readonly CallFacts[], readonly string[]]>([
  [
    'one for each server',
    [writes('worker', 'db'), writes('web', 'db'), writes('web', 'cache')],
    ['web=db,worker=db', 'web=cache'],
  ],
  ['none for a server that is only read', [{ ...call('web', 'db'), protocol: 'postgres' }], []],
  ['one if TLS hides the writes', [{ ...call('web', 'db'), protocol: 'postgres', isEncrypted: true }], ['web=db']],
  ['none for the writes of a task', [writes('seed', 'db')], []],
  ['none for a member of a declared cluster', [writes('web', 'pg1')], []],
])('the managed failovers are %s', (_, calls, links) => {
  expect(failoversOf(topologyOf(calls)).map((failover) => faultWords(failover).replace(/.*--link /, ''))).toEqual(
    links,
  );
});

/** `checksOf` returns the checks that do not pass in a run with these steps, which are JSON. */
async function search(
  checksOf: (steps: string) => readonly CheckReport[],
  explore = '',
  calls = [writes('web', 'db')],
) {
  const scenario = scenarioOf(
    `probes: { order: { exec: order, outage: 4s } }\nexplore: { only: [stale-primary, restart db], ${explore} }`,
  );
  const topology = topologyOf(calls);
  const violations = new Violations();
  const scripts: Script[] = [];
  const weakened: string[] = [];
  const clock = new ManualClock();
  const engine = new SearchEngine({
    violations,
    topology,
    lab: {
      room: () => setImmediate('any'),
      async run(script, purpose) {
        scripts.push(script);
        await clock.advance(20_000);
        const checks = checksOf(JSON.stringify(script.steps)).map(judge);
        const outcome = severest(checks.map((check) => check.outcome));
        const steps = script.steps.flatMap(({ wait }) => (wait ? { until: wait, outcome: 'passed', endMs: 0 } : []));
        const result = { outcome, checks, steps, topology } as unknown as ScenarioResult; // the engine reads no more
        const ran = { result, symptoms: symptomsOf(result), logs: [], evidence: null };
        violations.record(ran, purpose);
        return ran;
      },
    },
    deadline: new Deadline(clock, 400_000, new AbortController().signal),
    selection: new TrialSelection(scenario.explore),
    phases: [
      new StalePrimaryPhase(scenario, failoversOf(topology)),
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
  it.each([stuck, crash])('is a note, so the search passes ($code)', async (report) => {
    const { outcome, findings, notes = [] } = await search(onlyInFailover(report));
    expect([outcome, findings, notes.length]).toEqual(['passed', [], 1]);
    expect(notes[0]?.hint).toMatch(
      /^this matters if db fails over.*check the role.*drop a connection.*lifetime below 4s/,
    );
  });

  it('fails the search with failOnNotes', async () => {
    expect(await search(onlyInFailover(stuck), 'failOnNotes: true')).toMatchObject({ outcome: 'failed' });
  });

  it('belongs to the finding of another fault with the same crash', async () => {
    const { findings, notes } = await search((steps) => (steps.includes('"fault"') ? [crash] : []));
    expect(notes).toBeUndefined();
    expect(findings).toMatchObject([
      { otherTrials: expect.arrayContaining([expect.stringContaining('stale-primary')]) },
    ]);
  });

  it('does not weaken the consistency by which the other trials are judged', async () => {
    const staleRead = { ...failed, kind: 'history', code: 'not-linearizable', stillHolds: 'sequential' } as const;
    expect(await search(onlyInFailover(staleRead))).toMatchObject({ outcome: 'passed', weakened: [] });
  });
});

it('a managed failover runs once, after the essential trial, and shares no stack', async () => {
  const { scripts, extent } = await search(() => []);
  const faults = scripts.map(({ steps }) => steps.flatMap(({ fault }) => fault ?? []).join());
  expect(faults.slice(0, 2)).toEqual(['restart db', 'stale-primary --link web=db']);
  expect([faults.filter((words) => words.includes('stale-primary')).length, extent.essential]).toEqual([1, 1]);
});

it.each<[string, readonly CheckReport[], CallFacts]>([
  ["MySQL's protocol", [], writes('web', 'db', { protocol: 'mysql' })],
  [
    'stood still',
    [{ kind: 'probe', outcome: 'inconclusive', code: 'machine-stalled', detail: 'stood still' }],
    writes('web', 'db'),
  ],
])('a managed failover that cannot be judged is only a hint: %s', async (reason, checks, link) => {
  const { outcome, caveats } = await search((steps) => (steps.includes('stale-primary') ? checks : []), '', [link]);
  expect([outcome, caveats]).toEqual(['passed', [expect.stringMatching(`failover of db was not tried: .*${reason}`)]]);
});
