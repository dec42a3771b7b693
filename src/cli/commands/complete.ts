/** `clusterctl __complete WORD… CURRENT` is what the scripts of `clusterctl completion` call each time somebody presses Tab. */
import { statSync } from 'node:fs';
import { homedir } from 'node:os';
import { completionsText } from '../../base/cobra/completions.ts';
import { readTextFile } from '../../base/files/text-file.ts';
import { procfileOf } from '../../run/options.ts';
import type { RunStatus } from '../../supervisor/control/protocol.ts';
import { parseProcfile } from '../../supervisor/procfile/parse.ts';
import { type CommandTable, defineCommand } from '../command-line/command.ts';
import { valuesOf } from '../command-line/flags.ts';
import { targetFlags } from '../command-line/shared-flags.ts';
import { answer } from '../completion/answer.ts';
import { whatIsWanted } from '../completion/question.ts';
import { findSupervisor, type TargetValues } from '../control/control-target.ts';
import { exitCode } from '../exit-codes.ts';
import { print } from '../output/output.ts';

/** If a supervisor takes longer than this, its names are guessed. People do not wait for the Tab key. */
const timeoutMs = 250;

export const command = defineCommand({
  summary: 'Print the completions of a command line',
  flags: {},
  // A supervisor that has not answered in time still has its connection.
  run: async ({ words, commands }) => process.exit(await complete(commands, words)),
});

/** Prints the completions. If anything goes wrong, there is nothing to complete and nothing to report. */
async function complete(commands: CommandTable, words: readonly string[]): Promise<number> {
  const current = words.at(-1) ?? '';
  const question = await whatIsWanted(commands, words.slice(0, -1).map(withHome), current);
  if (question === null) return exitCode.failed;
  const flags = valuesOf(targetFlags, question.given);
  try {
    if (flags.basedir !== null && flags.basedir !== '') process.chdir(flags.basedir);
  } catch {
    return exitCode.failed;
  }
  const entries = async () => entryNames(flags);
  const processes = async () => (await runningStatus(flags))?.processes.map((one) => one.name) ?? entryNames(flags);
  const faults = async () => (await runningStatus(flags))?.faults.map((one) => one.id) ?? [];
  const { directive, lines } = await answer(question.wanted, current, { entries, processes, faults });
  const [flag = ''] = /^-[^=]*=/.exec(current) ?? [];
  return print(completionsText({ directive, lines: lines.map((line) => line.slice(flag.length)) }));
}

/** Expands `~/`, because shells pass on what was typed before they expand it. */
function withHome(word: string): string {
  return word.startsWith('~/') ? homedir() + word.slice(1) : word;
}

function entryNames(flags: TargetValues): readonly string[] {
  const { members } = flags;
  const procfile = procfileOf(flags);
  if (members !== null) return Array.from({ length: members }, (_, at) => `etcd${at + 1}`);
  try {
    // Reading a pipe or a terminal would wait for input.
    if (!statSync(procfile).isFile()) return [];
    return parseProcfile(procfile, readTextFile(procfile).text).entries.map((entry) => entry.name);
  } catch {
    return [];
  }
}

/** Returns null if no supervisor answers in time. */
async function runningStatus(flags: TargetValues): Promise<RunStatus | null> {
  const timeout = new Promise<null>((resolve) => setTimeout(() => resolve(null), timeoutMs).unref());
  const found = await Promise.race([findSupervisor(flags, 'any'), timeout]);
  return found?.ok === true ? found.value.status : null;
}
