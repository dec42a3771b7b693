/** `clusterctl chaos init` writes a scenario to begin with, and the schema by which editors help with it. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errnoCode, errnoText } from '../../base/go/errno.ts';
import { shellWord } from '../../base/shell-word.ts';
import { scenarioJsonSchema } from '../../chaos/scenario/parse.ts';
import { programsFolder } from '../../run/programs.ts';
import { defineCommand } from '../command.ts';
import { failed, misused } from '../complain.ts';
import { textFlag } from '../flags.ts';
import { printResult } from '../output.ts';
import { outputFlags } from '../shared-flags.ts';

const examplesFolder = join(programsFolder, '..', 'examples', 'chaos');
const defaultExample = 'leader-loss';
/** The examples name the schema by this path. */
const schemaFile = 'chaos.schema.json';

export const command = defineCommand({
  summary: 'Write an example of a scenario to start from',
  usage: '[FILE]',
  example: 'clusterctl chaos init',
  operands: [{ type: 'files' }],
  flags: { from: textFlag('Which example to copy'), ...outputFlags },
  run({ words, flags }) {
    const name = flags.from ?? defaultExample;
    const names = readdirSync(examplesFolder).flatMap((file) => (file.endsWith('.yaml') ? [file.slice(0, -5)] : []));
    const [file = `${name}.yaml`, ...others] = words;
    if (others.length > 0) return misused('one file at a time');
    if (!names.includes(name)) return misused(`there is no example ${name}; there are ${names.join(', ')}`);
    const schema = join(dirname(file), schemaFile);
    try {
      writeFileSync(file, readFileSync(join(examplesFolder, `${name}.yaml`)), { flag: 'wx' });
      writeFileSync(schema, `${JSON.stringify(scenarioJsonSchema(), null, 2)}\n`);
    } catch (error) {
      return failed(errnoCode(error) === 'EEXIST' ? `${file} exists already` : `${file}: ${errnoText(error)}`);
    }
    return printResult(flags, { version: 1, file, schema }, [
      `${file} is written; clusterctl chaos run ${shellWord(file)} runs it`,
    ]);
  },
});
