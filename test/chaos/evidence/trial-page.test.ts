/** The page of one trial or scenario, from results that the test makes up. */
import { expect, it } from 'vitest';
import { type PagePlace, reportHtml } from '../../../src/chaos/evidence/report.ts';
import { Latencies } from '../../../src/chaos/result/latencies.ts';
import type { ScenarioResult, StepResult } from '../../../src/chaos/result/result.ts';
import { actionSpanOf } from '../../../src/chaos/runner/actions/action-span.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';
import { ownResultOf } from '../../../src/chaos/search/own-result.ts';
import { drawnRows } from './drawn-timeline.ts';

const kill = { type: 'kill', command: 'kill db', text: '', fromMs: 4_800, toMs: 9_000 };
const step: StepResult = {
  text: 'fault kill db',
  name: '',
  line: 3,
  action: 'fault',
  outcome: 'passed',
  detail: '',
  startMs: 2_900,
  appliedMs: 4_800,
  endMs: 9_000.9,
};

function pageOf(rest: Partial<ScenarioResult>, place: PagePlace = {}): string {
  return reportHtml({ result: resultOf(rest), story: null, elections: [], load: null, files: [], ...place });
}

function resultOf(rest: Partial<ScenarioResult>): ScenarioResult {
  return {
    version: 1,
    name: 'scenario',
    file: 'scenario.yaml',
    seed: 1,
    outcome: 'failed',
    startedAt: '2030-01-01T00:00:00Z',
    startMs: 0,
    durationMs: 10_000,
    etcd: { program: 'bundled', version: '' },
    members: [],
    steps: [step],
    checks: [],
    faults: [kill],
    ...rest,
  };
}

it('has the title of its item, and leads back to its item', () => {
  const page = pageOf({}, { isOfSearch: true, item: { number: 2, anchor: 'item-2', title: 'web crashes' } });
  expect(page).toMatch(/<title>web crashes: failed<.*href="\.\.\/report\.html#item-2">← item 2 of the search/s);
  expect(pageOf({}, { isOfSearch: true })).toContain('<h1>A trial of kill db</h1>');
});

it('draws the outage of an action, for each series of failed executions', () => {
  const executions = (['succeeded', 'failed', 'failed', 'succeeded', 'failed'] as const).map((outcome, id) => ({
    id,
    outcome,
    isFaulted: false,
    fromMs: 2_000 * id,
    toMs: 2_000 * id + 100,
  }));
  const span = actionSpanOf('order', executions, null);
  expect(pageOf({ actionSpans: span === null ? [] : [span] })).toMatch(
    /<span>order<.*"fails" style="left:20%;width:21%".*"fails" style="left:80%;width:1%"/,
  );
});

it('shows a fault when it began, and the final heal although the step of the fault has ended with it', () => {
  const page = pageOf({ finalHealMs: 8_900 });
  expect(page).toMatch(/4\.8 s<\/td><td><code>fault kill db.*final heal.*ends kill db/s);
  expect(pageOf({ finalHealMs: 9_500 })).not.toContain('final heal');
});

it('names a failure of an action once', () => {
  const detail = 'does not work again';
  const page = pageOf({
    steps: [{ ...step, text: 'action order recovers', action: 'action', outcome: 'failed', detail }],
    checks: [judge({ kind: 'action', subject: 'order', outcome: 'failed', code: 'not-recovered', detail })],
  });
  expect(page).toContain('failed</span> · action order</p>');
});

it('says what to do about a fault without an effect, and that the checks prove nothing', () => {
  const steps = [{ ...step, outcome: 'inconclusive', detail: 'nothing has passed the relay' }] as const;
  expect(pageOf({ outcome: 'inconclusive', steps })).toMatch(
    /What to do.*use the target.*The relay is.*prove nothing/s,
  );
  expect(pageOf({ outcome: 'inconclusive', steps })).not.toContain('go silent');
  expect(pageOf({ outcome: 'inconclusive', steps: [{ ...steps[0], text: 'fault silence db' }] })).toContain(
    'go silent',
  );
});

const execution = (outcome: 'succeeded' | 'failed', fromMs: number, toMs: number) => ({
  id: 1,
  outcome,
  isFaulted: false,
  fromMs,
  toMs,
});

it('is not green while the action is not run', () => {
  const executions = [
    execution('succeeded', 0, 500),
    execution('succeeded', 510, 1_000),
    execution('succeeded', 9_000, 10_000),
  ];
  const span = actionSpanOf('order', executions, null);
  expect(drawnRows(pageOf({ actionSpans: span === null ? [] : [span] })).get('order')).toEqual([
    { type: 'holds', from: 0, to: 10 },
    { type: 'holds', from: 90, to: 100 },
  ]);
});

it('is red only where the text puts the failure, and counts the outage that leads up to it', () => {
  const when = { fromMs: 9_000, toMs: 10_000 };
  const page = pageOf({
    probes: [{ name: 'page', fromMs: 0, toMs: 10_000, bad: [{ fromMs: 5_000, toMs: 10_000 }] }],
    checks: [judge({ kind: 'probe', subject: 'page', outcome: 'failed', code: 'not-recovered', detail: '', when })],
  });
  expect(drawnRows(page).get('page')).toEqual([
    { type: 'holds', from: 0, to: 50 },
    { type: 'fails', from: 50, to: 90 },
    { type: 'found', from: 90, to: 100 },
  ]);
  expect(page).toContain(
    'probe page had been failing for 4 s before that, which its limit does not count; together, 5 s',
  );
});

it('marks a crash, and lists a fault whose step the crash has cut short', () => {
  const page = pageOf({
    steps: [],
    exits: [{ process: 'worker', atMs: 9_900, cause: 'crash', text: 'exited with code 1' }],
  });
  expect(drawnRows(page).get('worker')).toEqual([{ type: 'crashed', from: 99, to: 100 }]);
  expect(page).toMatch(/4\.8 s<\/td><td><code>fault kill db.*9\.9 s<\/td><td><code>crash of worker/s);
  expect(page).toContain('[9900,10000,"worker is down: it exited with code 1"]');
});

it('of a sweep has nothing of the earlier trials of its stack', () => {
  const [earlier, own] = [
    { fromMs: 1_000, toMs: 1_100 },
    { fromMs: 8_500, toMs: 9_000 },
  ];
  const failed = { kind: 'atomic', subject: 'order', outcome: 'failed', code: 'half-done', detail: '' } as const;
  const stack = resultOf({
    steps: [],
    trialSpan: { fromMs: 8_000, toMs: 10_000 },
    faults: [earlier, own].map((span) => ({ ...kill, ...span })),
    exits: [{ process: 'web', atMs: 1_050, cause: 'fault', text: '' }],
    actionSpans: [{ name: 'order', fromMs: 0, toMs: 10_000, good: [{ fromMs: 1_100, toMs: 10_000 }], bad: [earlier] }],
    checks: [judge({ ...failed, when: own })],
  });
  expect(Object.fromEntries(drawnRows(pageOf(ownResultOf(stack))))).toEqual({
    Faults: [{ type: 'fault', from: 25, to: 50 }],
    order: [
      { type: 'holds', from: 0, to: 25 },
      { type: 'holds', from: 50, to: 100 },
      { type: 'found', from: 25, to: 50 },
    ],
  });
  expect(ownResultOf(stack)).toMatchObject({ faults: [own], exits: [], actionSpans: [{ bad: [] }] });
  const failedEarlier = { ...stack, checks: [judge({ ...failed, when: earlier })] };
  expect(ownResultOf(failedEarlier)).toBe(failedEarlier);
});

it('has a command without a path of this machine', () => {
  const commandOf = (file: string) =>
    /"command">(.*?)<.*<code>(.*?)</s
      .exec(pageOf({ steps: [], faults: [], file, folder: '/ci/shop' }, { isOfSearch: true }))
      ?.slice(1);
  expect(commandOf('/ci/shop/out/a/run-2/scenario.yaml')).toEqual([
    'clusterctl chaos run out/a/run-2/scenario.yaml --seed 1',
    'out/a',
  ]);
  expect(commandOf('/ci/shop-2/run-2/scenario.yaml')).toEqual([
    'clusterctl chaos run run-2.yaml --seed 1',
    'run-2.yaml',
  ]);
});

it("charts a probe's latency before the load, and keeps its slowest attempt however long the run is", () => {
  const latencies = new Latencies();
  for (let atMs = 0; atMs < 10_000; atMs++) latencies.add({ atMs, tookMs: atMs === 5_000 ? 900 : 2 });
  expect(latencies.points.length).toBeLessThanOrEqual(128);
  const probes = [{ name: 'page', fromMs: 0, toMs: 10_000, bad: [], latencies: latencies.points }];
  const load = { widthMs: 100, buckets: [{ fromMs: 0, ok: 1, failed: 0, unknown: 0, p50Ms: 1, p99Ms: 2 }] };
  expect(reportHtml({ result: resultOf({ probes }), story: null, elections: [], load, files: [] })).toMatch(
    /Latency of probe page.*class="probe" d="[^"]*L500 1\.5L.*Requests a second/s,
  );
});
