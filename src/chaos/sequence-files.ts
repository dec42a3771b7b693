/** Reads the election sequences that come with clusterctl, for a search or as lessons. */

import { join } from 'node:path';
import { parse } from 'yaml';
import { invariant } from '../base/assert.ts';
import { readOwnFile } from '../base/own-files.ts';
import { parseScenario } from './scenario/parse.ts';
import { sequenceNames, sequenceTable } from './scenario/sequence-table.ts';
import type { ScenarioFile } from './scenario-file.ts';
import type { SequenceFile } from './search/search.ts';

/** `examples` is the folder examples/chaos of this installation. Throws if a file is missing. */
export function readSequences(examples: string, names: readonly string[] = sequenceNames): readonly SequenceFile[] {
  const rows = sequenceTable.filter(({ name }) => names.includes(name));
  return rows.map((row) => {
    const file = join(examples, 'elections', `${row.name}.yaml`);
    const text = readOwnFile(file).toString();
    const parsed = parseScenario(file, text);
    invariant(parsed.ok, `${file} is a valid scenario`);
    const { steps, expect }: Pick<SequenceFile, 'steps' | 'expect'> = parse(text, { schema: 'failsafe' });
    return { ...row, file, text, scenario: parsed.value, steps, expect };
  });
}

/** These have a file of their own in `lessons`, whose steps wait for the logs and votes of which their sentences speak. */
const ownLessons: readonly string[] = ['figure-8', 'late-vote', 'second-vote'];
/** Any other lesson has one write for this many of its sequence. */
const writesPerLessonWrite = 10;
/** A tail of more than 100 entries is shown with so many. */
const lessonTail = 4;
/** The last step elects a member for the load to read, and a lesson has no load. */
const finalElection = /^ +- \{ fault: elect .*\n$(?!\n|.)/m;

/** Returns a sequence for people to watch on bundled members: without a load, and with few entries. */
export function lessonOf(examples: string, { text, scenario: { name } }: SequenceFile): ScenarioFile {
  const shortened = text
    .replace(/(?<=writes: )\d+/g, (count) => String(Math.ceil(Number(count) / writesPerLessonWrite)))
    .replace(/(?<=writes: )\d+(?=.*until: appended)/g, String(lessonTail))
    .replace(finalElection, '');
  const lesson = ownLessons.includes(name)
    ? readOwnFile(join(examples, 'lessons', `${name}.yaml`)).toString()
    : `${shortened}load: false\n`;
  const file = `${name}.yaml`;
  const parsed = parseScenario(file, lesson);
  invariant(parsed.ok, `the lesson ${name} is a valid scenario`);
  return { file, text: lesson, scenario: parsed.value };
}
