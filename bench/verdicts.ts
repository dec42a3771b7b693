/** `npm run bench -- verdicts [FOLDER]` replays recorded searches of public applications, and prints the precision of the judge. */

import { passesOverDamage, type Score, scoreCorpus, scoreLines } from '../test/support/verdicts/corpus.ts';

function rowOf(scores: readonly Score[]): Record<string, number> {
  const questions = scores.map((score) => score.questions.length).sort((a, b) => a - b);
  return {
    actions: scores.length,
    true: scores.flatMap(({ trueFindings }) => trueFindings).length,
    false: scores.flatMap(({ falseFindings }) => falseFindings).length,
    questions: scores.flatMap((score) => score.questions).length,
    'median questions': questions[Math.floor(questions.length / 2)] ?? 0,
    misses: scores.flatMap(({ misses }) => misses).length,
    'passes over damage': scores.filter(passesOverDamage).length,
  };
}

const scores = scoreCorpus(process.argv[2] ?? 'test/testdata/verdicts');
const groups = [...Map.groupBy(scores, ({ application }) => application), ['all', scores] as const];
console.log(scores.flatMap(scoreLines).join('\n'));
console.table(Object.fromEntries(groups.map(([name, group]) => [name, rowOf(group)])));
console.log('goals: no pass over damage, nine of ten findings true, and at most one question for the median action');
