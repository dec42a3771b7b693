/** Replays the searches of public applications. After a change to the judge, run it with `--update`, and read the diff. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { passesOverDamage, scoreCorpus, scoreLines } from '../../support/verdicts/corpus.ts';

const folder = join(import.meta.dirname, '../../testdata/verdicts');
const scores = scoreCorpus(folder);

it('no search passes over damage', () => {
  expect(scores.filter(passesOverDamage)).toEqual([]);
});

it('the findings, questions and misses are the known ones', async () => {
  await expect(`${scores.flatMap(scoreLines).join('\n')}\n`).toMatchFileSnapshot(join(folder, 'verdicts.txt'));
});
