/** `clusterctl __complete -- WORD… CURRENT` is what the scripts of `clusterctl completion` call each time somebody presses Tab. */
import { statSync } from 'node:fs';
import { homedir } from 'node:os';
import { readTextFile } from '../../base/files/text-file.ts';
import type { RunStatus } from '../../supervisor/control/protocol.ts';
import { parseProcfile } from '../../supervisor/procfile/parse.ts';
import { answer } from '../completion/answer.ts';
import { whatIsWanted } from '../completion/question.ts';
import { findSupervisor } from '../control-target.ts';
import { exitCode } from '../exit-codes.ts';
import type { Options } from '../syntax.ts';

/** If a supervisor takes longer than this, its names are guessed. People do not wait for the Tab key. */
const timeoutMs = 250;

/** Prints the completions. If anything goes wrong, there is nothing to complete and nothing to report. */
export async function complete(typed: readonly string[]): Promise<number> {
  const words = typed.slice(0, -1).map(withHome);
  const current = typed.at(-1) ?? '';
  const question = whatIsWanted(words, current);
  if (question === null) return exitCode.failed;
  const { wanted, values, given } = question;
  try {
    if (values.basedir !== '') process.chdir(values.basedir);
  } catch {
    return exitCode.failed;
  }
  const entries = async () => entryNames(values);
  const processes = async () => (await runningNames(values, given)) ?? entryNames(values);
  const faults = async () => (await runningStatus(values, given))?.faults.map((one) => one.id) ?? [];
  process.stdout.write(await answer(wanted, current, { entries, processes, faults }));
  return exitCode.ok;
}

/** Expands `~/`, because shells pass on what was typed before they expand it. */
function withHome(word: string): string {
  return word.startsWith('~/') ? homedir() + word.slice(1) : word;
}

function entryNames({ procfile, members }: Options): readonly string[] {
  if (members !== null) return Array.from({ length: members }, (_, at) => `etcd${at + 1}`);
  try {
    // Reading a pipe or a terminal would wait for input.
    if (!statSync(procfile).isFile()) return [];
    return parseProcfile(procfile, readTextFile(procfile).text).entries.map((entry) => entry.name);
  } catch {
    return [];
  }
}

async function runningNames(values: Options, given: ReadonlySet<string>): Promise<readonly string[] | null> {
  const status = await runningStatus(values, given);
  return status === null ? null : status.processes.map((one) => one.name);
}

/** Returns null if no supervisor answers in time. */
async function runningStatus(values: Options, given: ReadonlySet<string>): Promise<RunStatus | null> {
  const timeout = new Promise<null>((resolve) => setTimeout(() => resolve(null), timeoutMs).unref());
  const found = await Promise.race([findSupervisor(values, given), timeout]);
  return found?.ok === true ? found.value.status : null;
}
