/** `clusterctl init` writes a Procfile and `clusterctl.yaml` from what the folder has, and says what is left to do. */

import { plainText } from '../../base/text/plain-text.ts';
import { defaultProcfile } from '../../run/options.ts';
import { reportAll, reportProblems } from '../../run/report.ts';
import { defineCommand } from '../command-line/command.ts';
import { outputFlags, projectFlags } from '../command-line/shared-flags.ts';
import { exitCode } from '../exit-codes.ts';
import type { SetUp } from '../init/set-up.ts';
import { failed, misused } from '../output/complain.ts';
import { printResult } from '../output/output.ts';
import { warn } from '../output/warn.ts';

const nothingFound = `found nothing to run in a Procfile, Procfile.dev, process-compose.yaml, mprocs.yaml or package.json
Write a Procfile with a line such as \`web: node server.js\`, and run clusterctl init again.
A cluster needs no files: clusterctl start --members 3`;

export const command = defineCommand({
  summary: 'Write a Procfile and its settings for this project',
  example: 'clusterctl init',
  flags: { basedir: projectFlags.basedir, ...outputFlags },
  async run({ words: [word], flags }) {
    if (word !== undefined)
      return misused(`unexpected argument ${word}: to set up another folder, use clusterctl init -d DIR`);
    const { findStack, setUp } = await import('../init/set-up.ts');
    const stack = findStack();
    if (!stack.ok) {
      reportProblems(stack.error, warn);
      return exitCode.usage;
    }
    if (stack.value.processes.length === 0) {
      reportAll(stack.value.notCarriedOver, warn);
      return failed(nothingFound);
    }
    const result = setUp(stack.value);
    return printResult(flags, { version: 1, ...result }, summary(result).map(plainText));
  },
});

function summary({ sources, entries, services, procfile, written, kept, notCarriedOver, missing }: SetUp): string[] {
  const list = (title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`)];
  return [
    `Found in ${sources.join(', ')}: ${entries.join(', ')}`,
    ...(services.length === 0 ? [] : [`Services outside the run: ${services.join(', ')}`]),
    ...(written.length === 0 ? [] : [`Wrote ${written.join(', ')}`]),
    ...(kept.length === 0 ? [] : [`Kept the existing ${kept.join(', ')}`]),
    ...list('Not carried over:', notCarriedOver),
    ...list('Missing:', missing),
    '',
    `Next: clusterctl start${procfile === defaultProcfile || written.includes('clusterctl.yaml') ? '' : ` -f ${procfile}`}`,
  ];
}
