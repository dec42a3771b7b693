/** `clusterctl chaos init` copies an example scenario, with its application if any, and writes the JSON Schema. */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { invariant } from '../../base/assert.ts';
import { errnoCode, errnoText } from '../../base/go/errno.ts';
import { ownFilesBelow, readOwnFile } from '../../base/own-files.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { actionsFile, scenarioOfCommands } from '../../chaos/scenario/from-commands.ts';
import { scenarioJsonSchema } from '../../chaos/scenario/parse.ts';
import { defaultProcfile } from '../../run/options.ts';
import { examplesFolder } from '../../run/programs/programs.ts';
import { actionCommandsOf, actionFlags, actionFlagsProblem } from '../command-line/action-flags.ts';
import { defineCommand } from '../command-line/command.ts';
import { taking, textFlag, type Values } from '../command-line/flags.ts';
import { outputFlags, scenarioFlags } from '../command-line/shared-flags.ts';
import { failed, misused } from '../output/complain.ts';
import { printResult } from '../output/output.ts';

const defaultExample = 'leader-loss';
/** The examples name the schema by this path. */
const schemaFile = 'chaos.schema.json';

export const command = defineCommand({
  summary: 'Write an example of a scenario to start from',
  usage: '[FILE]',
  example: 'clusterctl chaos init',
  operands: [{ type: 'files' }],
  flags: {
    from: taking('NAME', textFlag('Which example to copy')),
    ...actionFlags,
    procfile: { ...scenarioFlags.procfile, summary: 'With --action: the Procfile of the application' },
    ...outputFlags,
  },
  run({ words, flags }) {
    const hasActions = flags.action.length > 0;
    if (hasActions && flags.from !== null) return misused('--action and --from each write a scenario: pass only one');
    const problem = actionFlagsProblem(flags);
    if (problem !== null) return misused(problem);
    const name = flags.from ?? defaultExample;
    const files = ownFilesBelow(examplesFolder);
    const scenarios = files.flatMap((file) => /^([^/]+)\.yaml$/.exec(file)?.[1] ?? []);
    const applications = [...new Set(files.flatMap((file) => /^([^/]+)\//.exec(file)?.[1] ?? []))];
    const isApplication = applications.includes(name);
    const [path = hasActions ? actionsFile : isApplication ? name : `${name}.yaml`, ...others] = words;
    if (others.length > 0) return misused('chaos init writes one file: pass at most one file name');
    if (!isApplication && !scenarios.includes(name))
      return misused(
        `unknown example ${name}: choose one of ${scenarios.join(', ')}, or with an application: ${applications.join(', ')}`,
      );
    try {
      const file = isApplication ? copyApplication(name, path) : path;
      if (!isApplication) {
        const text = hasActions
          ? actionsText(file, flags)
          : readOwnFile(join(examplesFolder, `${name}.yaml`)).toString();
        writeFileSync(file, text, { flag: 'wx' });
      }
      const search = join(path, 'explore.yaml');
      const schema = join(dirname(file), schemaFile);
      writeFileSync(schema, `${JSON.stringify(scenarioJsonSchema(), null, 2)}\n`);
      return printResult(flags, { version: 1, file, schema }, [
        `${path} is written; clusterctl chaos ${hasActions ? 'explore' : 'run'} ${shellWord(file)} runs it`,
        ...(isApplication && existsSync(search)
          ? [`clusterctl chaos explore ${shellWord(search)} searches for its bug`]
          : []),
      ]);
    } catch (error) {
      return failed(
        errnoCode(error) === 'EEXIST'
          ? `${path} already exists: pass another name, or remove it`
          : `cannot write ${path}: ${errnoText(error)}`,
      );
    }
  },
});

function actionsText(file: string, flags: Values<typeof actionFlags> & { readonly procfile: string | null }): string {
  const procfile = flags.procfile ?? flags.fileDefaults.procfile ?? defaultProcfile;
  const text = scenarioOfCommands(actionCommandsOf(flags), {
    procfile,
    races: true,
    cwd: relative(dirname(file), '.'),
  });
  return `# yaml-language-server: $schema=./${schemaFile}\n${text}`;
}

/** Returns the path of the application's scenario. Throws if the folder exists. */
function copyApplication(name: string, folder: string): string {
  const source = join(examplesFolder, name);
  const files = ownFilesBelow(source).filter((file) => !file.includes('/'));
  const scenario = files.find((file) => file.endsWith('.yaml') && !['clusterctl.yaml', 'explore.yaml'].includes(file));
  invariant(scenario !== undefined, `the example ${name} has no scenario`);
  mkdirSync(folder);
  for (const file of files) {
    const text = readOwnFile(join(source, file)).toString();
    writeFileSync(join(folder, file), text.replace(`$schema=../${schemaFile}`, `$schema=./${schemaFile}`));
  }
  return join(folder, scenario);
}
