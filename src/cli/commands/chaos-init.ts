/** `clusterctl chaos init` writes a scenario to begin with, and the schema by which editors help with it. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errnoCode, errnoText } from '../../base/go/errno.ts';
import { shellWord } from '../../base/shell-word.ts';
import { scenarioJsonSchema } from '../../chaos/scenario/parse.ts';
import { programsFolder } from '../../run/programs.ts';
import { complain } from '../complain.ts';
import { exitCode } from '../exit-codes.ts';
import type { Options } from '../syntax.ts';

const examplesFolder = join(programsFolder, '..', 'examples', 'chaos');
const defaultExample = 'leader-loss';
/** The examples name the schema by this path. */
const schemaFile = 'chaos.schema.json';

export function init(words: readonly string[], { from }: Options): number {
  const name = from ?? defaultExample;
  const names = readdirSync(examplesFolder).flatMap((file) => (file.endsWith('.yaml') ? [file.slice(0, -5)] : []));
  const [file = `${name}.yaml`, ...others] = words;
  if (others.length > 0 || !names.includes(name)) {
    complain(others.length > 0 ? 'one file at a time' : `there is no example ${name}; there are ${names.join(', ')}`);
    return exitCode.usage;
  }
  try {
    writeFileSync(file, readFileSync(join(examplesFolder, `${name}.yaml`)), { flag: 'wx' });
    writeFileSync(join(dirname(file), schemaFile), `${JSON.stringify(scenarioJsonSchema(), null, 2)}\n`);
  } catch (error) {
    complain(errnoCode(error) === 'EEXIST' ? `${file} exists already` : `${file}: ${errnoText(error)}`);
    return exitCode.failed;
  }
  process.stdout.write(`${file} is written; clusterctl chaos run ${shellWord(file)} runs it\n`);
  return exitCode.ok;
}
