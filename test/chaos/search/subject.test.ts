import { expect, it } from 'vitest';
import { quietPlan } from '../../../src/chaos/runner/options/secrets.ts';
import { completed, scenarioText } from '../../../src/chaos/search/subject.ts';
import { scenarioOf } from '../phases/faults/shop.ts';

function subjectOf(text: string) {
  return {
    file: 'shop.yaml',
    text,
    scenario: scenarioOf(text),
    flags: { etcd: null, members: null, procfile: null, formation: null },
  };
}

it.each([
  ['run: ./shop', null],
  ['run: ./shop\ncluster: { recovery: fast }', 'fast'],
])('a search of %j writes the recovery %s into its scenarios', async (text, recovery) => {
  const given = subjectOf(text);
  const subject = completed(given, await quietPlan(given, given.flags));
  const written = subject.ok ? scenarioText(subject.value, { steps: [{ wait: '1s' }], seed: 1, cwd: '.' }) : '';
  expect(scenarioOf(written).cluster.recovery).toBe(recovery);
});

it.each([
  ['', 11_000],
  ['settle: 1s', 1_000],
])('a quiet scenario with %j has no load, and settles for %i ms', (settle, settleMs) => {
  const subject = subjectOf(`actions: { order: { exec: ./order } }\n${settle}`);
  const text = scenarioText(subject, { steps: [], isQuiet: true, settleMs: 11_000, seed: 1, cwd: '.' });
  expect(scenarioOf(text)).toMatchObject({ settleMs, load: { type: 'none' } });
});
