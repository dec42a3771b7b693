/** Reads the election sequences that come with clusterctl. */
import { join } from 'node:path';
import { parse } from 'yaml';
import { invariant } from '../base/assert.ts';
import { readOwnFile } from '../base/own-files.ts';
import { parseScenario } from './scenario/parse.ts';
import { sequenceNames } from './scenario/scenario.ts';
import type { SequenceFile } from './search/search.ts';

/** `examples` is the folder examples/chaos of this installation. Throws if a file is missing. */
export function readSequences(examples: string): readonly SequenceFile[] {
  return sequenceNames.map((name) => {
    const file = join(examples, 'elections', `${name}.yaml`);
    const text = readOwnFile(file).toString();
    const parsed = parseScenario(file, text);
    invariant(parsed.ok, `${file} is a valid scenario`);
    const { steps, expect }: Pick<SequenceFile, 'steps' | 'expect'> = parse(text, { schema: 'failsafe' });
    return { file, text, scenario: parsed.value, steps, expect };
  });
}
