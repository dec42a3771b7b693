import { expect, it, vi } from 'vitest';
import { Redactor } from '../../../src/base/notices/redactor.ts';
import { failureStory, tellingOutput } from '../../../src/chaos/evidence/failure-story.ts';
import { endingOf } from '../../../src/chaos/evidence/last-slide.ts';
import type { WitnessEntry } from '../../../src/chaos/history/verdict.ts';
import { checkWorkload } from '../../../src/chaos/history/workloads/check.ts';
import type { CheckResult, MemberEvent, ScenarioResult } from '../../../src/chaos/result/result.ts';
import { ChaosScreen } from '../../../src/cli/chaos/chaos-screen.ts';
import { parsed } from '../history/workloads/histories.ts';

function operation(callMs: number, who: string, request: string, answer: string): WitnessEntry {
  return { line: 1, who, callMs, returnMs: callMs + 1, request, answer };
}

const stale: CheckResult = {
  name: 'linearizability',
  kind: 'history',
  subject: null,
  code: 'write-lost',
  coverage: [],
  outcome: 'failed',
  detail: 'no order explains them',
  witness: [operation(100, 'c1 at n1', 'write k = 2', 'ok'), operation(900, 'c2 at n3', 'read k', '1')],
};
const crash: CheckResult = {
  ...stale,
  name: 'process n2',
  kind: 'process',
  subject: 'n2',
  detail: 'exited',
  witness: [],
};
const result: ScenarioResult = {
  version: 1,
  name: 's',
  file: 's.yaml',
  seed: 7,
  outcome: 'failed',
  startMs: 0,
  startedAt: '',
  durationMs: 1_000,
  members: [],
  etcd: { program: 'bundled', version: '' },
  steps: [],
  checks: [stale],
  output: ['n1', 'n2'].map((name) => ({ name, lines: ['a log line'] })),
};
const elections = Array.from(
  { length: 40 },
  (_, term): MemberEvent => ({ atMs: 200 + term, member: 'n1', type: 'leader', term }),
);
const disk = (process: string, ...cut: string[]) => ({ process, cut: ['sync journal', ...cut], untested: [] });

it('a stale read at n3 shows the events of n1 and n3 between the operations, and every new leader', () => {
  const memberEvents: MemberEvent[] = [
    { atMs: 50, member: 'n3', type: 'restart' },
    { atMs: 200, member: 'n2', type: 'restart' },
    { atMs: 300, member: 'n2', type: 'leader', term: 4 },
    { atMs: 400, member: 'n3', type: 'snapshot' },
    { atMs: 950, member: 'n1', type: 'restart' },
  ];
  expect(failureStory({ ...result, memberEvents })?.operations).toEqual([
    '     ms',
    '100.000  ┬  c1 at n1  write k = 2  (line 1)',
    '101.000  ┴  c1 at n1  → ok',
    '300.000  ·  n2        became the leader in term 4',
    '400.000  ·  n3        installed a snapshot',
    '900.000  ┬  c2 at n3  read k  (line 1)',
    '901.000  ┴  c2 at n3  → 1',
  ]);
});

it('a snapshot after 40 elections is shown, and the omitted events are counted', () => {
  const memberEvents: MemberEvent[] = [...elections, { atMs: 800, member: 'n3', type: 'snapshot' }];
  expect(failureStory({ ...result, memberEvents })?.operations.join('\n')).toMatch(
    /installed a snapshot.*31 more events/s,
  );
});

it('of three disks, an aimed cut shows its calls, a loss shows one line, and an idle disk nothing', () => {
  const disks = [
    disk('n1', '--- cut ---', 'no file lost anything'),
    disk('n2', '--- cut ---', 'journal lost 9 bytes'),
    disk('n3', '--- cut before rename a ---'),
  ];
  expect(failureStory({ ...result, disks })?.observed).toEqual([
    'the disk of n3:',
    '  sync journal',
    '  --- cut before rename a ---',
    'the disk of n2: journal lost 9 bytes',
  ]);
});

it.each<[string, CheckResult, string[]]>([
  ['a stale read', stale, []],
  ['a crash of n2', crash, ['n2']],
  ['a failed probe', { ...crash, kind: 'probe' }, ['n1', 'n2']],
])('%s prints only the log tails that can explain it', (_, check, names) => {
  expect(tellingOutput({ ...result, checks: [check] }).map(({ name }) => name)).toEqual(names);
});

it('20 operations, 40 events, 9 disks and 9 failed checks end within 30 lines, with the verdict and the cause last', () => {
  const witness = Array.from({ length: 20 }, (_, at) => operation(50 * at, 'c1 at n1', 'read k', '1'));
  const nine = Array.from({ length: 9 }, (_, at) => `n${at}`);
  const large: ScenarioResult = {
    ...result,
    memberEvents: elections,
    checks: nine.map((name) => ({ ...stale, name, witness })),
    folder: '/shop',
    disks: nine.map((name) => disk(name, '--- cut ---', 'journal lost 9 bytes')),
    faults: nine.map((name) => ({ type: 'pause', command: `pause ${name}`, text: '', fromMs: 10, toMs: 20 })),
  };

  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  new ChaosScreen('never', false).close(new Redactor([]).redact(large), 'ev');
  const lines = write.mock.calls
    .map(([text]) => text)
    .join('')
    .trim()
    .split('\n');
  write.mockRestore();

  expect(lines.slice(-30).join('\n')).toMatch(
    /^Failure: .*also failed: n1.*repeat it: clusterctl chaos run s.yaml --seed 7\n +in \/shop\nfailed; .*\nCause: n0/ms,
  );
});

it('the last slide of a stale read has the title and the operations of its story, at the time of the response', () => {
  const ending = endingOf({ ...result, memberEvents: [{ atMs: 400, member: 'n3', type: 'snapshot' }] });
  expect(ending).toMatchObject({
    sentence: 'Failure: the check "linearizability" has failed',
    notes: [stale.detail],
    violationMs: 901,
  });
  expect(ending.evidence?.join('\n')).toMatch(/write k = 2.*installed a snapshot.*read k/s);
});

it('a failure in a sequence also names the snapshot that no step has waited for, and what that member did next', () => {
  const step = { text: '', name: '', line: 1, try: 1, startMs: 0, endMs: 1, outcome: 'passed', detail: '' } as const;
  const memberEvents: MemberEvent[] = [
    { atMs: 2, member: 'n3', type: 'snapshot' },
    { atMs: 3, member: 'n3', type: 'restart' },
  ];
  const story = failureStory({ ...result, checks: [crash], steps: [{ ...step, observed: 'n1 led' }], memberEvents });
  expect(story?.observed).toEqual(['observed: n1 led', 'observed: n3 installed a snapshot, then restarted']);
});

it('a long detail goes below the title of the last slide', () => {
  const detail = 'word '.repeat(50);
  expect(endingOf({ ...result, checks: [{ ...crash, detail }] })).toMatchObject({
    sentence: 'Failure: the check "process n2" has failed',
    notes: [detail],
  });
});

it('an element that three reads lack is shown with the first and the final one', () => {
  const request = (call: number) => ({ key: 'k', client: 'c', node: 'n1', call, return: call + 1, outcome: 'ok' });
  const lines = [
    { version: 1, workload: 'set', consistency: 'linearizable' },
    { ...request(1), type: 'add', value: '1' },
    ...[3, 5, 7].map((call) => ({ ...request(call), type: 'read', answer: [], phase: call === 7 ? 'final' : 'steps' })),
  ];
  const findings = checkWorkload(parsed(lines.map((line) => JSON.stringify(line)).join('\n')), { writeGapMs: 1_000 });
  expect(findings.find(({ check }) => check === 'lost elements')?.verdict).toMatchObject({
    witness: [{ callMs: 1 }, { callMs: 3 }, { callMs: 7 }],
  });
});

it.each([
  [
    { text: 'etcdctl get a --print-value-only | grep -qx 1' },
    'the step "etcdctl get a --print-value-only | grep -qx 1" (line 5) has failed',
  ],
  [{ text: 'x'.repeat(200) }, `the step "${'x'.repeat(80)}…" (line 5) has failed`],
  [
    { text: 'fault kill majority', unmetExpectation: 'GET /health' },
    'the expectation "GET /health" of the step in line 5 has failed',
  ],
])('the title of a failed step names what has failed, and its line (%#)', (fields, title) => {
  const step = { name: '', line: 5, outcome: 'failed', detail: '', startMs: 0, endMs: 1, ...fields } as const;
  expect(failureStory({ ...result, checks: [], steps: [step] })?.title).toBe(title);
});
