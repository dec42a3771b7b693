/** Writes evidence of results that the test makes up, with a recording of a real cluster. */

import { createHash } from 'node:crypto';
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { Redactor } from '../../../src/base/notices/redactor.ts';
import { hrtimeOriginMs, runClock } from '../../../src/chaos/clock.ts';
import { causesOf } from '../../../src/chaos/evidence/causes.ts';
import { junitXml } from '../../../src/chaos/evidence/junit.ts';
import { reportHtml } from '../../../src/chaos/evidence/report.ts';
import { summaryMarkdown } from '../../../src/chaos/evidence/summary.ts';
import { writeEvidence } from '../../../src/chaos/evidence/write.ts';
import {
  type CheckResult,
  type Outcome,
  onClock,
  type ScenarioResult,
  type StepResult,
} from '../../../src/chaos/result/result.ts';
import { flagWords } from '../../../src/chaos/runner/request.ts';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import { type PlannedStep, scheduleOf } from '../../../src/chaos/scenario/schedule.ts';
import { parseXml } from '../../support/chaos/strict-xml.ts';
import { sweep } from '../../support/sweep.ts';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-evidence-'));
afterAll(() => rmSync(folder, { recursive: true }));

const recording = join(import.meta.dirname, '../../testdata/recording/version-1.jsonl');
const startMs = JSON.parse(readFileSync(recording, 'utf8').split('\n')[0] ?? '').at;

const step = (text: string, line: number, outcome: Outcome = 'passed', detail = 'done'): StepResult => ({
  text,
  name: text,
  line,
  outcome,
  detail,
  startMs: startMs + 1_000,
  endMs: startMs + 4_000,
});
const lost: CheckResult = {
  name: 'lost writes',
  kind: 'history',
  subject: 'lost writes',
  code: 'write-lost',
  coverage: [],
  outcome: 'failed',
  detail: 'the last acknowledged write to x was lost',
  witness: [
    { line: 2, who: 'a', callMs: startMs, returnMs: startMs + 1, request: 'put x = "1"', answer: 'revision 2' },
    { line: 9, who: 'b', callMs: startMs + 8_000, returnMs: null, request: 'get x', answer: 'outcome unknown' },
  ],
};
const result: ScenarioResult = {
  version: 1,
  name: 'leader loss',
  file: "leader's loss.yaml",
  seed: 7,
  outcome: 'failed',
  startMs,
  startedAt: '2026-12-20T01:02:03.456Z',
  durationMs: 9_000,
  members: ['etcd1', 'etcd2', 'etcd3'],
  etcd: { program: 'bundled', version: '3.6.5' },
  steps: [step('fault kill leader --for 3s', 6), step('fault kill leader --for 3s', 6, 'inconclusive', 'no effect')],
  checks: [lost, { ...lost, name: 'linearizable', code: null, outcome: 'passed', detail: 'all is well', witness: [] }],
};

/** Returns a result in which every text of a user is `text`. */
function withText(text: string): ScenarioResult {
  const witness = lost.witness.map((entry) => ({ ...entry, who: text, request: text, answer: text }));
  return {
    ...result,
    name: text,
    file: text,
    etcd: { program: text, version: text },
    steps: [step(text, 1, 'failed', text)],
    checks: [{ ...lost, name: text, detail: text, witness }],
    probes: [{ name: text, fromMs: startMs, toMs: startMs + 9_000, bad: [{ fromMs: startMs, toMs: startMs + 1 }] }],
    output: [{ name: text, lines: [text] }],
    flags: [text],
  };
}

it('writes a file for each reader', async () => {
  copyFileSync(recording, join(folder, 'recording.jsonl'));
  const put = { type: 'put', client: 1, call: startMs + 10, return: startMs + 12, outcome: 'ok', key: 'x', value: '1' };
  writeFileSync(join(folder, 'history.jsonl'), `{"version":1}\n${JSON.stringify(put)}\n`);
  await writeEvidence(new Redactor([]).redact(result), folder);
  const files = ['history.jsonl', 'junit.xml', 'recording.jsonl', 'report.html', 'result.json', 'summary.md'];
  expect(readdirSync(folder).sort()).toEqual(files);
  expect(JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8'))).toEqual(result);
});

it('needs neither a recording nor a history', async () => {
  const bare = mkdtempSync(join(folder, 'bare-'));
  await writeEvidence(new Redactor([]).redact(result), bare);
  expect(readFileSync(join(bare, 'report.html'), 'utf8')).toContain('failed</span> · lost writes, and 1 more');
  expect(readFileSync(join(bare, 'report.html'), 'utf8')).not.toContain('<script');
});

it.each([
  ['Unix time', 0],
  ['CLOCK_MONOTONIC, as Python writes it', hrtimeOriginMs()],
])('shows requests at the right time if their history has %s', async (_, originMs) => {
  const own = mkdtempSync(join(folder, 'clock-'));
  const nowMs = performance.timeOrigin + performance.now();
  const middleMs = nowMs + result.durationMs / 2 - originMs;
  const put = { type: 'put', client: 1, call: middleMs, return: middleMs, outcome: 'ok', key: 'x', value: '1' };
  writeFileSync(join(own, 'history.jsonl'), `{"version":1}\n${JSON.stringify(put)}\n`);
  await writeEvidence(new Redactor([]).redact({ ...result, startMs: nowMs }), own);
  const [, x] = /class="ok" d="M(\S+)/.exec(readFileSync(join(own, 'report.html'), 'utf8')) ?? [];
  expect(Math.abs(Number(x) - 500)).toBeLessThan(20);
  const [entry] = lost.witness;
  const check = { ...lost, witness: entry === undefined ? [] : [{ ...entry, callMs: middleMs }] };
  expect(onClock(check, runClock(nowMs, originMs || hrtimeOriginMs())).witness[0]?.callMs).toBeCloseTo(
    nowMs + result.durationMs / 2,
    0,
  );
});

it('gives the job page the verdict, the operations, and the time without a leader', () => {
  const period = { fromMs: 0, toMs: 1, leader: 'etcd1', term: 2 };
  const story = {
    // A leader that returns in its old term is no change.
    leaders: [period, period, { ...period, term: 98 }, { ...period, term: 98, leader: 'other' }],
    splitBrains: [],
    leaderless: [{ fromMs: 0, toMs: 1_250 }],
    faults: [],
    members: [],
    others: [],
  };
  expect(summaryMarkdown(result, story)).toBe(`### ❌ leader loss: failed

**lost writes** failed: the last acknowledged write to x was lost

\`\`\`text
      ms
   0.000  ┬  a  put x = "1"  (line 2)
   1.000  ┴  a  → revision 2
8000.000  ┬  b  get x, outcome unknown  (line 9)
\`\`\`

**fault kill leader --for 3s (line 6)** is inconclusive: no effect

Run it again:

\`\`\`sh
clusterctl chaos run 'leader'\\''s loss.yaml' --seed 7
\`\`\`

9 s · 3 members (bundled 3.6.5) · seed 7

Nobody led for 1.25 s. The leader changed 2 times.
`);
});

it('leads with a failed step, although all checks passed, with new log lines and the command, and ends with the last lines', () => {
  const output = [{ name: 'app', lines: ['```', 'Error: THE CAUSE'] }];
  const failed = {
    ...result,
    steps: [step('run exit 1', 4, 'failed', 'exited')],
    checks: result.checks.slice(1),
    output,
    excerpts: [{ name: 'app', lines: ['Error: NEW'] }],
  };
  const page = reportHtml({ result: failed, story: null, elections: [], load: null, files: [] });
  expect(page).toMatch(
    /failed<\/span> · run exit 1 \(line 4\)<.*clusterctl chaos run.*Error: NEW.*id="checks".*Error: THE CAUSE/s,
  );
  const blocks = summaryMarkdown(failed, null).trim().split('\n\n');
  expect([...blocks.slice(1, 4), ...blocks.slice(-2)]).toEqual([
    '**run exit 1 (line 4)** failed: exited',
    '```text\napp | Error: NEW\n```',
    'Run it again:',
    'The last 2 lines of app:',
    '````text\n```\nError: THE CAUSE\n````',
  ]);
  expect(junitXml([failed])).toContain('Error: THE CAUSE</system-out>');
});

it('blames a crash before the step that failed because of the crash', () => {
  const crashed = {
    steps: [step('run curl', 4, 'failed')],
    checks: [lost, { ...lost, name: 'process web', kind: 'process' as const }],
  };
  expect(causesOf(crashed).map(({ name }) => name)).toEqual(['process web', 'run curl (line 4)', 'lost writes']);
});

it('gives each round a unique name for CI, and each failure a command to reproduce it', () => {
  const flags = flagWords({
    etcd: null,
    members: 5,
    procfile: 'P',
    formation: { others: 1, counts: new Map([['web', 2]]) },
  });
  const xml = junitXml(
    [7, 8].flatMap((seed) => ['a.yaml', 'b.yaml'].map((file) => ({ ...result, seed, file, flags }))),
  );
  expect(parseXml(xml).children.map(({ children }) => children[1]?.attributes['classname'])).toEqual([
    'leader loss',
    'leader loss (b.yaml)',
    'leader loss (round 2)',
    'leader loss (b.yaml, round 2)',
  ]);
  expect(xml).toMatch(/again: clusterctl chaos run b.yaml --seed 8 --members 5 -f P -m '?all=1,web=2'?<\/failure>/);
});

function stepsIn(steps: readonly PlannedStep[]): readonly PlannedStep[] {
  return steps.flatMap((step) => ('steps' in step.task ? stepsIn(step.task.steps) : [step]));
}

it('keeps test case names stable across seeds and repeat counts', () => {
  const namesOf = (steps: readonly StepResult[]) =>
    parseXml(junitXml([{ ...result, steps }])).children[0]?.children.flatMap(({ name, attributes, children }) =>
      name === 'testcase' ? [`${attributes['name']}: ${children[0]?.name ?? 'passed'}`] : [],
    );
  const same = ['lost writes: failure', 'linearizable: passed'];
  expect(namesOf(result.steps)).toEqual([...same, 'fault kill leader --for 3s: error']);
  const file = 'steps: [{ fault: kill leader, for: 1s..3s }, { random: [{ wait: 1s..9s }, { fault: pause leader }] }]';
  const scenario = parseScenario('a.yaml', file);
  if (!scenario.ok) throw new Error('the scenario is wrong');
  const runs = Array.from({ length: 8 }, (_, seed) =>
    stepsIn(scheduleOf(scenario.value, seed, ['etcd1'])).map(({ text, name }) => ({ ...step(text, 1), name })),
  );
  expect(new Set(runs.flat().map(({ text }) => text)).size).toBeGreaterThan(8);
  for (const steps of runs)
    expect(namesOf(steps)).toEqual([...same, 'fault kill leader --for 1s..3s: passed', 'random steps: passed']);
});

it('escapes user text', { tags: 'slow' }, async () => {
  const tricky = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.constantFrom(
      '<script>alert(1)</script>',
      '"><img src=x onerror=alert(1)>',
      ']]>',
      '&amp;',
      "' onclick='x",
      '\ud800\u0000\ufffe',
    ),
  );
  await fc.assert(
    fc.property(tricky, (text) => {
      const suite = parseXml(junitXml([withText(text)])).children[0];
      expect(suite?.attributes['failures']).toBe('2');
      const fault = { id: text, text, fromMs: startMs, toMs: startMs + 1_000, afterMs: 1 };
      const period = { leader: text, term: 2, fromMs: startMs, toMs: startMs + 9_000 };
      const story = {
        leaders: [period],
        splitBrains: [],
        leaderless: [],
        faults: [fault],
        members: [],
        others: [{ name: text, running: [period], down: [], paused: [] }],
      };
      const html = reportHtml({ result: withText(text), story, elections: [], load: null, files: [text] });
      expect(html.match(/<(?:script|img|style)\b/g)).toEqual(['<style', '<script', '<script']);
      const body = html.slice(html.indexOf('<body>'), html.indexOf('<script'));
      const tags = body.replace(/"[^"]*"/g, '').match(/<[^>]*>/g) ?? [];
      expect(tags.filter((tag) => /[\s/]on\w+=|'/.test(tag))).toEqual([]);
    }),
    { numRuns: sweep(50) },
  );
});

it('writes a report without external requests or foreign scripts', () => {
  const html = readFileSync(join(folder, 'report.html'), 'utf8');
  expect(html).not.toMatch(/https?:|url\(|@import|<link|\ssrc=/);
  const [, hash] = /script-src 'sha256-([^']+)'/.exec(html) ?? [];
  const [, script = ''] = /<script>([\s\S]*?)<\/script>/.exec(html) ?? [];
  expect(createHash('sha256').update(script).digest('base64')).toBe(hash);
});

it('names a failed probe before the wait for its recovery', () => {
  const steps = [{ ...step('wait recovered', 3, 'failed'), until: 'recovered' }] as const;
  const causes = causesOf({ steps, checks: [{ ...lost, kind: 'probe', name: 'probe page' }] });
  expect(causes.map(({ name }) => name)).toEqual(['probe page', 'wait recovered (line 3)']);
});
