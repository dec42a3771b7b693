import { join } from 'node:path';
import { expect, it } from 'vitest';
import { lessonNames } from '../../src/chaos/scenario/sequence-table.ts';
import { readLesson } from '../../src/chaos/sequence-files.ts';

const examples = join(import.meta.dirname, '../../examples/chaos');

it.each(lessonNames)('the lesson %s has no load, no election for a load, and at most ten writes in a step', (name) => {
  const { scenario, text } = readLesson(examples, name);
  expect(scenario.load).toEqual({ type: 'none' });
  expect(text).not.toContain('read its copy');
  expect(text).toContain('fault: partition');
  expect(Math.max(0, ...[...text.matchAll(/writes: (\d+)/g)].map(([, count]) => Number(count)))).toBeLessThanOrEqual(
    10,
  );
});
