import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type RecordingRecord, recordSchema } from '../../../src/chaos/recording/format.ts';
import { recordingProgress } from '../../../src/chaos/recording/shown-states.ts';
import { slidesOf } from '../../../src/chaos/recording/slides.ts';
import { readLesson } from '../../../src/chaos/sequence-files.ts';

const heading = { type: 'recording', version: 1, at: 0, wallMs: 0, program: 'test' } as const;

/** Each record is a second later than the one before. */
function slides(lines: readonly object[], violationMs: number | null = null) {
  const records = lines.map((line, at): RecordingRecord => recordSchema.parse({ at: at * 1_000, ...line }));
  return slidesOf({ heading, records, cut: null }, { sentence: 'verdict', notes: [], violationMs });
}

const state = (text: string, fields: object = {}) => ({ type: 'state', kind: 'step', text, logs: {}, ...fields });
const member = (fields: object) => ({ type: 'member', name: 'a', ...fields });
const logOf = (term: number) => ({ logs: { a: { lastIndex: term, terms: [{ index: term, term }] } } });

it('shows the sentences of the try that has reached its state, and each step outside a sequence', () => {
  const lines = [
    state('wait 1s'),
    ...[1, 2].flatMap((number) => [
      state('sequence', { kind: 'start', say: `rule ${number}`, try: number }),
      state('pause b', { try: number }),
      state('elect a', { say: `elected ${number}`, try: number }),
      ...(number === 1 ? [state('sequence', { kind: 'miss' })] : []),
    ]),
  ];
  expect(slides(lines).map(({ sentence }) => sentence)).toEqual(['wait 1s', 'rule 2', 'elected 2', 'verdict']);
});

it('shows each step of a sequence without sentences', () => {
  const lines = [state('sequence', { kind: 'start', try: 1 }), state('pause b', { try: 1 })];
  expect(slides(lines).map(({ sentence }) => sentence)).toEqual(['sequence', 'pause b', 'verdict']);
});

it('shows the facts and logs at the end of each step', () => {
  const lines = [
    member({ term: 2, vote: '0' }),
    state('one', logOf(2)),
    member({ term: 3, vote: 'a1' }),
    state('two', logOf(3)),
  ];
  expect(slides(lines).map(({ observation }) => observation.processes[0]?.member)).toMatchObject([
    { term: 2, vote: '0', log: { lastIndex: 2 } },
    { term: 3, vote: 'a1', log: { lastIndex: 3 } },
    { term: 3, vote: 'a1', log: { lastIndex: 3 } },
  ]);
});

it('ends at the violation, without the logs of another moment', () => {
  const lines = [
    member({ term: 2 }),
    state('kill', logOf(2)),
    member({ term: 3 }),
    member({ term: 4 }),
    state('heal', logOf(4)),
  ];
  const shown = slides(lines, 2_100);
  expect(shown.map(({ sentence }) => sentence)).toEqual(['kill', 'verdict']);
  expect(shown[1]?.observation.processes[0]?.member).toMatchObject({ term: 3 });
  expect(shown[1]?.observation.processes[0]?.member?.log).toBeUndefined();
});

it('explains the empty entry and pre-votes once, where they first appear', () => {
  const lines = [
    { type: 'process', name: 'a', state: 'running' },
    member({ role: 'follower' }),
    state('one', logOf(2)),
    member({ role: 'pre-candidate' }),
    state('two', logOf(2)),
    state('three', logOf(3)),
    state('four', logOf(4)),
  ];
  const [preVote, emptyEntry] = [/pre-votes/, /empty entry/].map((text) => [expect.stringMatching(text)]);
  expect(slides(lines).map(({ notes }) => notes)).toEqual([[], preVote, emptyEntry, [], []]);
});

it('shows a refusal only on the first slide after it', () => {
  const refusal = { candidate: 'b1', isPreVote: false, reason: 'voted' };
  const shown = slides([member({ refusal: null }), state('one'), member({ refusal }), state('two'), state('three')]);
  expect(shown.map(({ observation }) => observation.processes[0]?.member?.refusal)).toEqual([
    null,
    refusal,
    null,
    null,
  ]);
});

it("shows a search's generic ending as one step, with its last state before the violation", () => {
  const parts = ['All members restart.', 'n1 leads, so that its copy is read.', 'n2 leads, so that its copy is read.'];
  const ending = parts.flatMap((say, at) => [
    state('sequence', { kind: 'start', say, try: 1 }),
    state('writes 1', { try: 1, ...logOf(at + 1) }),
  ]);

  const shown = slides([member({}), state('kill'), ...ending], 5_500);
  expect(shown.map(({ sentence }) => sentence)).toEqual([
    'kill',
    expect.stringMatching(/restarts all members, and reads each/),
    'verdict',
  ]);
  expect(shown[1]?.observation.processes[0]?.member?.log?.lastIndex).toBe(2);
});

it('shows the try that led to the violation, although it missed its state afterwards', () => {
  const lines = [state('sequence', { kind: 'start', try: 1 }), state('kill', { try: 1 }), state('', { kind: 'miss' })];
  expect(slides(lines, 1_500).map(({ sentence }) => sentence)).toEqual(['sequence', 'kill', 'verdict']);
});

it('counts the recorded slides of figure-8, and starts again after a missed try', () => {
  const { steps } = readLesson(join(import.meta.dirname, '../../../examples/chaos'), 'figure-8').scenario;
  const progress = (...kinds: ('start' | 'step' | 'miss')[]) =>
    recordingProgress(
      steps,
      kinds.map((kind) => ({ kind, try: 1 })),
    );

  expect(progress('start', 'step', 'step', 'step')).toEqual({ at: 2, count: 12 });
  expect(progress('start', 'step', 'miss', 'start')).toEqual({ at: 1, count: 12 });
});
