/** The search, with a lab in which a function stands for the application. */

import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import {
  type CheckResult,
  type ScenarioResult,
  type StepResult,
  severest,
} from '../../../../src/chaos/result/result.ts';
import { judge } from '../../../../src/chaos/runner/judge.ts';
import { Deadline } from '../../../../src/chaos/search/deadline.ts';
import { SearchEngine } from '../../../../src/chaos/search/engine.ts';
import { findingOf } from '../../../../src/chaos/search/finding.ts';
import type { Lab, WrittenStep } from '../../../../src/chaos/search/lab.ts';
import { explorationHtml } from '../../../../src/chaos/search/page.ts';
import { rateText } from '../../../../src/chaos/search/result.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import { symptomsOf } from '../../../../src/chaos/search/symptom.ts';
import { Violations } from '../../../../src/chaos/search/violations.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { faultPhaseOf, scenarioOf, shop } from './shop.ts';

const scenario = scenarioOf('probes: { page: { tcp: "localhost:1", outage: < 5s } }');
const down = judge({ kind: 'probe', subject: 'page', outcome: 'failed', code: 'outage', detail: 'down: <script>' });
const crash = judge({ kind: 'process', subject: 'web', outcome: 'failed', code: 'crashed', detail: down.detail });

/** Says what ends a run after these steps, which are joined by semicolons. */
type Application = (steps: string) => CheckResult | 'no effect' | 'no start' | false;

function resultOf(written: readonly WrittenStep[], application: Application): ScenarioResult {
  const steps: StepResult[] = [];
  const checks: CheckResult[] = [];
  const unrolled = written.flatMap((step) => {
    const body = step['do'];
    return typeof body === 'object' ? Array.from({ length: Number(step['repeat']) }, () => body).flat() : step;
  });
  for (const step of unrolled.filter((item) => typeof item === 'object')) {
    const text = Object.entries(step).flat().join(' ');
    const end = application([...steps.map((earlier) => earlier.text), text].join('; '));
    if (end === 'no start') return { ...resultOf(written, () => crash), faults: [] };
    if (typeof end === 'object') checks.push(end);
    else
      steps.push({
        text,
        name: text,
        action: 'fault' in step ? 'fault' : 'wait',
        ...('wait' in step && step['wait'] === 'recovered' && { until: 'recovered' }),
        line: 1,
        startMs: 0,
        endMs: 0,
        outcome: end ? 'inconclusive' : 'passed',
        detail: end || '',
      });
    if (end) break;
  }
  return {
    version: 1,
    name: 'shop',
    file: '',
    seed: 1,
    startedAt: '',
    startMs: 0,
    durationMs: 0,
    members: [],
    etcd: { program: '', version: '' },
    steps,
    checks,
    outcome: severest([...steps, ...checks].map(({ outcome }) => outcome)),
  };
}

async function searched(application: Application, runsMax = 300, isInterrupted = false) {
  let runs = 0;
  let running = 0;
  const events: string[] = [];
  const deadline = new Deadline(new ManualClock(), 600_000, new AbortController().signal);
  deadline.leftMs = () => (runs >= runsMax ? 0 : 600_000);
  deadline.leftForShrinkingMs = deadline.leftMs;
  const lab: Lab = {
    room: () => setImmediate().then(() => (running < 3 ? 'any' : 'none')),
    async run({ steps }, purpose) {
      if (++runs > runsMax && isInterrupted) return null;
      running++;
      events.push(`start ${purpose}`);
      const result = resultOf(steps, application);
      for (let turn = 0; turn < 4; turn++) await setImmediate();
      events.push(`end ${purpose}`);
      running--;
      return { result, symptoms: symptomsOf(result), logs: [], evidence: null };
    },
  };
  const engine = new SearchEngine({
    violations: new Violations(),
    lab,
    deadline,
    phases: [faultPhaseOf(scenario)],
    topology: { ...shop, processes: [] },
    selection: new TrialSelection(scenario.explore),
    listener: {
      note() {},
      planned() {},
      learned() {},
      save(failure, phase, previous) {
        if (previous === undefined) events.push('sighted');
        return findingOf(failure, phase, () => 'found.yaml');
      },
    },
  });
  await engine.search();
  const verdict = engine.verdict();
  const lines = verdict.findings.map((finding) => `${finding.faults}: ${rateText(finding)}`);
  return { ...verdict, events, entries: verdict.trials, lines };
}

describe('a search', () => {
  it('continues with sequences if all faults pass, on fewer clusters than trials', { tags: 'slow' }, async () => {
    const { entries, outcome } = await searched(() => false);
    expect(outcome).toBe('passed');
    expect(entries.filter((entry) => entry.outcome !== 'passed')).toEqual([]);
    expect(entries.length).toBeGreaterThan(300);
    expect(entries.at(-1)?.phase).toBe('sequence');
  });

  it('says why if no trial has counted', async () => {
    const { summary, qualifiers } = await searched(() => 'no effect');
    expect(qualifiers.map(({ code }) => code)).toContain('essential-trial');
    expect(summary).toContain('the loss of redis is required for a pass, but proved nothing (no effect)');
  });

  it('reports each cause once, and continues', async () => {
    const { findings, entries } = await searched(
      (steps) => (/(kill|stop|restart) redis/.test(steps) && down) || (/compact/.test(steps) && crash),
    );
    expect(findings.map(({ title }) => title).sort()).toEqual([
      expect.stringMatching(/^page fails when redis is/),
      'web crashes when the cluster forgets all earlier revisions',
    ]);
    const failed = entries.filter(({ outcome }) => outcome === 'failed').map(({ faults }) => faults);
    expect(failed).toEqual(expect.arrayContaining(['kill redis --for 1s', 'stop redis --for 6s', 'restart redis']));
  });

  it('reports a failure at first sight, and repeats the failure twice at once', async () => {
    const { lines, events } = await searched((steps) => /kill redis/.test(steps) && down);
    expect(lines).toEqual(['kill redis --for 1s: 3 of 3']);
    expect(events.filter((event) => !event.endsWith('trial')).join()).toBe(
      'sighted,start repetition,start repetition,end repetition,end repetition',
    );
  });

  it('shrinks the durations of a pair to twice the shortest failing duration', async () => {
    const { lines } = await searched(
      (steps) => /web=etcd for (1\.5|3|6)s; wait \d\S+; fault compact/.test(steps) && down,
    );
    expect(lines).toEqual(['partition --link web=etcd --for 3s, meanwhile compact: 3 of 3']);
  });

  it('finds a leak that takes ten faults to show', async () => {
    const { lines } = await searched((steps) => steps.split("0 --link 'redis>web'").length > 10 && down);
    expect(lines).toEqual(["cut-after 0 --link 'redis>web', 12 times: 3 of 3"]);
  });

  it('distinguishes a probe that stays down from a known late recovery', async () => {
    const gone = { ...down, code: 'not-recovered', staysDown: true } as const;
    let restarts = 0;
    const { findings } = await searched((steps) => {
      if (/restart redis/.test(steps)) return restarts++ === 0 ? gone : { ...gone, backAfterMs: 5_400 };
      return /kill redis for 24s/.test(steps) && gone;
    });
    expect(findings.map(({ title }) => title)).toEqual([
      'page is back too late after redis is restarted',
      'page stays down after redis is killed',
    ]);
  });

  it('does not claim that a probe stays down if the probe was watched only up to its limit', async () => {
    const { findings } = await searched((steps) => /restart redis/.test(steps) && { ...down, code: 'not-recovered' });
    expect(findings.map(({ title }) => title)).toEqual(['page is not back in time after redis is restarted']);
  });

  it('keeps both faults of a pair that needs both', async () => {
    const { lines } = await searched((steps) => /web=etcd for 6s; wait 3s; fault compact/.test(steps) && down);
    expect(lines).toEqual(['partition --link web=etcd --for 6s, meanwhile compact: 3 of 3']);
  });

  it('finds the earlier trial that has damaged a shared cluster', async () => {
    const { findings } = await searched(
      (steps) => /fault clock.*fault (?!heal)/.test(steps) && { ...down, name: 'hashes', kind: 'history' },
    );
    expect(findings).toMatchObject([{ faults: expect.stringMatching(/^clock [^,]*, then [^,]*$/), failures: 3 }]);
  });

  it.each([
    [down, 'inconclusive'],
    [crash, 'failed'],
  ])('shows a failure of $name that does not repeat', async (check, expected) => {
    let times = 0;
    const { lines, outcome } = await searched((steps) => /kill redis/.test(steps) && times++ === 0 && check);
    expect({ lines, outcome }).toEqual({ lines: ['kill redis --for 1s: 1 of 3, did not repeat'], outcome: expected });
  });

  it('blames no fault for a crash at the start, and tries that fault again', async () => {
    let times = 0;
    const { findings, entries } = await searched(() => times++ === 0 && 'no start', 20);
    expect(findings).toMatchObject([{ title: 'web crashes when the run starts, before any fault' }]);
    expect(entries[0]?.outcome).toBe('passed');
  });

  it('starts no trial while it repeats a crash at the start, which other starts may have caused', async () => {
    let times = 0;
    const { events } = await searched(() => times++ === 0 && 'no start', 20);
    const repeating = events.slice(events.indexOf('sighted'), events.lastIndexOf('end repetition'));
    expect(repeating.filter((event) => event.startsWith('start'))).toEqual(['start repetition', 'start repetition']);
  });

  it('follows up another failure that a repetition shows', async () => {
    let times = 0;
    const { findings } = await searched((steps) => /kill redis/.test(steps) && (times++ < 2 ? down : crash), 60);
    expect(findings.map(({ check }) => check)).toEqual(['process web', 'probe page']);
  });

  it('keeps a failure that it had no time to confirm', async () => {
    expect((await searched(() => crash, 1, true)).lines).toEqual([expect.stringMatching(/: 1 of 1$/)]);
  });

  it('notes when a fault discards data on purpose', async () => {
    const { findings } = await searched((steps) => /restore/.test(steps) && down);
    expect(findings).toMatchObject([{ takesBackData: true, title: expect.stringContaining('on purpose') }]);
  });

  it('does not pass if no fault has an effect, or a trial stays undecided', { tags: 'slow' }, async () => {
    const { entries, outcome } = await searched(() => 'no effect');
    expect([outcome, ...new Set(entries.map((entry) => entry.outcome))]).toEqual(['inconclusive', 'not-tried']);
    expect((await searched((steps) => /kill redis/.test(steps) && { ...down, outcome: 'inconclusive' })).outcome).toBe(
      'inconclusive',
    );
  });

  it('escapes program output in its report', async () => {
    const { entries, extent, findings, outcome } = await searched((steps) => /kill redis/.test(steps) && down, 60);
    const page = explorationHtml({
      evidencePath: 'report',
      sections: new Map(),
      version: 1,
      name: 'explore',
      project: 'shop',
      command: 'clusterctl chaos explore',
      folder: '/shop',
      flags: [],
      qualifiers: [],
      caveats: [],
      gaps: [],
      outcome,
      seed: 1,
      learned: '',
      summary: '',
      scenarios: [],
      findings: findings.map((finding) => ({ ...finding, log: [{ name: 'web', lines: ['<script>'] }] })),
      trials: entries,
      extent,
      checks: [],
      probes: [],
    });
    expect(page).toContain('redis is killed: probe page: down: &lt;script&gt;');
    expect(page).toMatch(/survived.*web is killed/);
    expect(page).toMatch(/<summary>not tried: \d+ trials of <code>pause/);
    expect(page).toMatch(/<h1>shop<.*web \| &lt;script.*Trials/s);
    expect(page).not.toMatch(/<script>|CALLER|SERVER|PROCESS/);
  });
});
