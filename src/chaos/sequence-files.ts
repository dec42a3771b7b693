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

/**
 * Returns a sequence for people to watch on bundled members. It has no load and few entries, and its steps wait for the
 * logs and votes of which their sentences speak. Throws unless `name` is one of `lessonNames`.
 */
export function readLesson(examples: string, name: string): ScenarioFile {
  const file = `${name}.yaml`;
  const text = readOwnFile(join(examples, 'lessons', file)).toString();
  const parsed = parseScenario(file, text);
  invariant(parsed.ok, `the lesson ${name} is a valid scenario`);
  return { file, text, scenario: parsed.value };
}
