/** Replays the recorded searches of test/testdata/verdicts, and compares the judge's verdicts with their labels. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import { baselineOf, withVital } from '../../../src/chaos/atomic/baseline.ts';
import { compare } from '../../../src/chaos/atomic/compare.ts';
import { comparisonOf, questionOf } from '../../../src/chaos/atomic/words.ts';
import { causeKey, comparisonLines, distinctQuestions } from '../../../src/chaos/result/write-comparison.ts';
import { mergedAnswers } from '../../../src/chaos/scenario/answers.ts';
import { type RecordedRun, type RecordedStack, rawDifferences, readRecording } from './recording.ts';

const labelSchema = z.strictObject({ runs: z.array(z.int()), damage: z.boolean(), reason: z.string().min(1) });
const labelsSchema = z.strictObject({
  application: z.string(),
  actions: z.record(z.string(), z.strictObject({ request: z.string(), labels: z.array(labelSchema).default([]) })),
});

type Label = z.infer<typeof labelSchema>;

/** Each list has one line for each item. */
export interface Score {
  readonly application: string;
  readonly action: string;
  /** As in a search, a finding is the first run with its cause. */
  readonly trueFindings: readonly string[];
  readonly falseFindings: readonly string[];
  readonly questions: readonly string[];
  /** The damaged runs that are neither a finding nor a question. */
  readonly misses: readonly string[];
}

/** Throws if a run that differs has no label. */
export function scoreCorpus(folder: string): readonly Score[] {
  const applications = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return applications.flatMap(({ name: application }) => {
    const { actions } = labelsSchema.parse(parse(readFileSync(join(folder, application, 'labels.yaml'), 'utf8')));
    return Object.entries(actions).map(([action, { labels }]) => {
      const stacks = readRecording(join(folder, application, `${action}.json.gz`));
      checkLabels(`${application}/${action}`, stacks, labels);
      return { application, action, ...scoreOf(action, stacks, labels) };
    });
  });
}

function checkLabels(name: string, stacks: readonly RecordedStack[], labels: readonly Label[]): void {
  for (const stack of stacks)
    for (const run of stack.runs) {
      const count = labels.filter(({ runs }) => runs.includes(run.id)).length;
      const differs = (run.hasSucceeded || run.writes.length > 0) && rawDifferences(stack, run).length > 0;
      if (count > 1 || (count === 0 && differs))
        throw new Error(`${name}: run ${run.id} has ${count} labels: give it one`);
    }
}

function scoreOf(
  action: string,
  stacks: readonly RecordedStack[],
  labels: readonly Label[],
): Omit<Score, 'application' | 'action'> {
  const isDamaged = ({ id }: RecordedRun): boolean => labels.some(({ runs, damage }) => damage && runs.includes(id));
  const verdicts = stacks.flatMap(({ faultless, idle, timers = [], hidesRequests, vital, runs }) => {
    const learned = baselineOf(faultless, idle, mergedAnswers(), { timers });
    const baseline = withVital({ ...learned, ...(hidesRequests && { requests: null }) }, vital);
    return runs.map((run) => ({ run, baseline, difference: compare(baseline, run) }));
  });
  const violations = verdicts.flatMap(({ run, baseline, difference }) =>
    difference?.question === null ? { run, code: difference.code, writes: comparisonOf(difference, baseline) } : [],
  );
  const findings = [
    ...Map.groupBy(violations, ({ writes, code }) => causeKey(writes, code === 'done-twice')).values(),
  ].flatMap(([first]) => first ?? []);
  const findingsWith = (damage: boolean): readonly string[] =>
    findings.flatMap(({ run, writes }) =>
      isDamaged(run) === damage ? `run ${run.id}, ${writes.title}: ${comparisonLines(writes).slice(1).join('; ')}` : [],
    );
  const questions = verdicts.flatMap(({ run, baseline, difference }) =>
    difference?.question ? { ...questionOf(action, difference, difference.question, baseline), run } : [],
  );
  return {
    trueFindings: findingsWith(true),
    falseFindings: findingsWith(false),
    questions: distinctQuestions(questions).map(
      ({ run, text }) => `run ${run.id}${isDamaged(run) ? ', damaged' : ''}: ${text}`,
    ),
    misses: verdicts.flatMap(({ run, difference }) =>
      difference === null && isDamaged(run) ? `run ${run.id}: ${run.fault}` : [],
    ),
  };
}

/** Whether the search would exit with 0, although a run is damaged. */
export function passesOverDamage({ trueFindings, falseFindings, questions, misses }: Score): boolean {
  return misses.length > 0 && trueFindings.length + falseFindings.length + questions.length === 0;
}

export function scoreLines({
  application,
  action,
  trueFindings,
  falseFindings,
  questions,
  misses,
}: Score): readonly string[] {
  const lists = { true: trueFindings, FALSE: falseFindings, question: questions, MISS: misses };
  return [
    `${application}/${action}`,
    ...Object.entries(lists).flatMap(([name, lines]) => lines.map((line) => `  ${name.padEnd(8)} ${line}`)),
  ];
}
