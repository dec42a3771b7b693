/** `clusterctl check --portable` shows how other tools would interpret the Procfile. */

import { dirname, relative } from 'node:path';
import { counted, listed } from '../../base/text/english.ts';
import { defaultBasePort, procfileOf, type RunOptions } from '../../run/options.ts';
import { readEnvFiles } from '../../run/project/read-env.ts';
import { readProcfileText, usable } from '../../run/project/read-procfile.ts';
import {
  describeInherited,
  type InheritedReference,
  inheritedReferences,
} from '../../supervisor/env-file/inherited.ts';
import { effective } from '../../supervisor/env-file/merge.ts';
import { defaultEnvRules } from '../../supervisor/env-file/rules.ts';
import { parseProcfile } from '../../supervisor/procfile/parse.ts';
import { comparePortability, type Difference, type Portability } from '../../supervisor/procfile/portable.ts';
import { tools } from '../../supervisor/procfile/tools.ts';
import { exitCode } from '../exit-codes.ts';
import { type OutputValues, printResult } from '../output/output.ts';
import { warn } from '../output/warn.ts';

export function checkPortable(run: RunOptions, flags: OutputValues): number {
  const file = procfileOf(run);
  const read = readProcfileText(file, warn);
  if (!read.ok) return exitCode[read.error];
  const { name, text, savedAs } = read.value;
  const parsed = parseProcfile(name, text);
  // Warnings would only repeat what the comparison says.
  const procfile = usable(
    { ...parsed, problems: parsed.problems.filter((problem) => problem.severity === 'error') },
    warn,
  );
  if (!procfile.ok) return exitCode[procfile.error];
  const variables = readEnvFiles(run, warn);
  if (!variables.ok) return exitCode[variables.error];

  const folder = file === '-' ? '' : relative('', dirname(file));
  const setting = {
    env: effective(variables.value),
    basePort: typeof run.basePort === 'number' ? run.basePort : defaultBasePort,
    folder: folder === '' ? null : folder,
    savedAs,
  };
  const ofProcfile = comparePortability(text, setting);
  const inherited = inheritedReferences(variables.value, process.env, run.envRules ?? defaultEnvRules);
  const found = { ...ofProcfile, differences: [...ofProcfile.differences, ...inherited.map(inheritedDifference)] };
  const names = procfile.value.entries.map((entry) => entry.name);
  printResult(flags, jsonOf(name, text, names, found), linesOf(name, names, found));
  return found.differences.length === 0 ? exitCode.ok : exitCode.failed;
}

/** goreman builds a value from the file's own lines, whatever the environment has. */
function inheritedDifference(found: InheritedReference): Difference {
  const { key, file, line } = found.overridden;
  const { subject, hint } = describeInherited(found);
  const message = `the ${key} of your environment does not change ${subject}`;
  return { file, line, column: 1, code: 'inherited', tools: ['goreman'], message, hint };
}

function linesOf(file: string, entries: readonly string[], { differences }: Portability): string[] {
  const lines = differences.map(
    (difference) => `${difference.file ?? file}:${difference.line}:${difference.column}: ${describe(difference)}`,
  );
  const last =
    differences.length === 0
      ? `portable: ${listed(tools, 'and')} run the same (${entries.join(', ')})`
      : `not portable: ${counted(differences.length, 'difference')} in ${counted(new Set(differences.map((one) => `${one.file}:${one.line}`)).size, 'line')}`;
  return [...lines, last];
}

function describe({ tools: group, message, hint }: Difference): string {
  return `in ${listed(group, 'and')}, ${message} (${hint})`;
}

/** Returns the machine-readable result: how each tool parses every line, and the differences. */
function jsonOf(file: string, text: string, entries: readonly string[], { readings, differences }: Portability) {
  return {
    version: 1,
    file,
    portable: differences.length === 0,
    entries,
    differences,
    lines: text.split('\n').map((line, at) => ({
      line: at + 1,
      text: line,
      tools: Object.fromEntries(
        [...readings].map(([tool, { lines, ports }]) => {
          const port = ports.get(at);
          return [tool, { ...lines[at], ...(port !== undefined && { port }) }];
        }),
      ),
    })),
  };
}
