/** Keeps the table of `sabotages.ts` complete. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import * as z from 'zod';
import { excuseMissedProgress } from '../../../src/chaos/runner/context/missed-progress.ts';
import { FaultTimeline } from '../../../src/chaos/runner/faults/timeline.ts';
import { stateForms, unmetState } from '../../../src/chaos/scenario/member-state.ts';
import { milestones, pastSnapshot } from '../../../src/chaos/scenario/scenario.ts';
import { scenarioSchema } from '../../../src/chaos/scenario/schema.ts';
import { sabotages, settings } from './sabotages.ts';

/** `A is leader|up` is two states. */
const states = stateForms
  .split(', ')
  .flatMap((form) => (form.includes('|') ? form.replaceAll('|', '|A is ').split('|') : form));

/** Returns the keys of the rows that a part of the schema requires: one for each key, or for each value of an enum. */
function requiredRows(part: keyof typeof settings, shape: Readonly<Record<string, z.ZodOptional>>): readonly string[] {
  return Object.entries(shape).flatMap(([key, optional]) => {
    if (settings[part].includes(key)) return [];
    if (key === 'wait') return [...milestones, ...states].map((state) => `step.wait=${state}`);

    const schema = optional.unwrap();
    // One test compares all models of consistency with an oracle.
    const hasValues = schema instanceof z.ZodEnum && key !== 'consistency';
    return hasValues ? schema.options.map((value) => `${part}.${key}=${value}`) : `${part}.${key}`;
  });
}

it('every step, wait, probe and expectation of the schema has a sabotage', () => {
  const file = scenarioSchema.shape;
  const step = file.steps.unwrap().element.shape;
  const required = [
    ...requiredRows('file', file),
    ...requiredRows('step', step),
    ...requiredRows('probe', file.probes.unwrap().valueType.shape),
    ...requiredRows('expect', { ...step.expect.unwrap().shape, ...file.expect.unwrap().shape }),
    `step.writes=${pastSnapshot}`,
    'workloads',
    'assertions',
    'containers',
    'remote clusters',
  ];
  expect(Object.keys(sabotages).sort()).toEqual(required.sort());
});

it('every test that a sabotage names exists', () => {
  const textOf = (file: string) => readFileSync(join(import.meta.dirname, '../..', file), 'utf8');
  const missing = Object.values(sabotages).filter(
    (row) => row.type === 'test' && !textOf(row.file).includes(`'${row.title}`),
  );
  expect(missing).toEqual([]);
});

it('a stall or the default timeout satisfies no sabotage', () => {
  const stalled = { stalls: { explain: () => true, within: () => 2_000 }, faults: { timeline: new FaultTimeline() } };
  const missed = {
    outcome: 'failed',
    detail: 'not reached: no answer within 2 s',
    when: { fromMs: 0, toMs: 1 },
  } as const;
  const { detail } = excuseMissedProgress(missed, stalled);
  expect(Object.entries(sabotages).filter(([, row]) => 'reason' in row && row.reason.test(detail))).toEqual([]);
});

it('a member in an earlier term is not in the term of the leader', () => {
  const state = { type: 'term', members: ['b'], other: 'a', behind: 0, isCampaign: false } as const;
  const standings = new Map([
    ['a', { role: 'leader', term: 3 }],
    ['b', { role: 'follower', term: 2 }],
  ] as const);
  expect(unmetState(state, standings, (name) => [name])?.text).toContain('b is follower in term 2');
});
