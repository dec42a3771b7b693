/**
 * `clusterctl attach` shows the output of a running supervisor in another terminal. The command ends with the
 * supervisor, or with Ctrl-C, which stops nothing. A single process also gets the typed lines. If it runs on a
 * pseudo-terminal, the command connects the two terminals instead.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { followLines, supervisorGone } from '../../supervisor/control/client.ts';
import { unknownProcessText } from '../../supervisor/unknown-process.ts';
import { isInBackground } from '../../ui/terminal/background.ts';
import { defineCommand } from '../command-line/command.ts';
import { described, type Values } from '../command-line/flags.ts';
import { lineFlags, styleFlags, targetFlags } from '../command-line/shared-flags.ts';
import {
  type ControlTarget,
  findSupervisor,
  findSupervisorToShow,
  hasEnded,
  isCalled,
  processNames,
} from '../control/control-target.ts';
import { connectTerminal } from '../control/distant-terminal.ts';
import { sendTypedLines, warnOfUnsentInput } from '../control/typed-lines.ts';
import { exitCode } from '../exit-codes.ts';
import { followHistory } from '../logs/follow-history.ts';
import { type HistoryLine, printLines, styleOf, wantedLines } from '../logs/merged-history.ts';
import { complain, failed } from '../output/complain.ts';
import { wantsJson } from '../output/output.ts';

/** The delay between two polls of the growing files. */
const intervalMs = 50;

const ownFlags = {
  ...targetFlags,
  ...lineFlags,
  ...described(lineFlags, { lines: 'How many past lines to print (default 10)' }),
  ...styleFlags,
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Follow the output from here, or type into one process',
  usage: '[NAME…]',
  example: 'clusterctl attach web',
  operands: [{ type: 'processes' }],
  flags: ownFlags,
  run: ({ words, flags }) => attach(words, flags),
});

export async function attach(given: readonly string[], flags: OwnValues): Promise<number> {
  const target = await findSupervisorToShow(flags);
  if (!target.ok) return failed(target.error);
  const named = await processNames(target.value, given);
  if (!named.ok) return failed(named.error);
  const names = named.value;
  const { status, address } = target.value;
  const { processes } = status;
  const unknown = names.find((name) => !processes.some((process) => isCalled(process, [name])));
  if (unknown !== undefined) return failed(unknownProcessText(unknown, processes));

  const detach = () => process.exit(exitCode.ok);
  using typing = new DisposableStack();
  if (process.stdin.isTTY && process.stdout.isTTY && !wantsLines(flags)) {
    const named = processes.filter((process) => names.length === 0 || isCalled(process, names));
    // Only this folder's run, or the run that flags name, gets keyboard input.
    const [only] = names.length === 1 && (await findSupervisor(flags)).ok ? named : [];
    const asking = named.find(({ tty }) => tty);
    if (only?.tty === true) return connectTerminal(target.value, only.name);
    // In the background, reading the terminal would suspend this process.
    if (only !== undefined && named.length === 1 && !isInBackground())
      typing.use(
        sendTypedLines(address, only.name, () => {
          // The terminal has echoed the key.
          process.stdout.write('\n');
          detach();
        }),
      );
    else if (asking !== undefined) complain(`clusterctl attach ${asking.name} lets you type into ${asking.name}`);
  } else if (names.length === 1 && !wantsLines(flags)) warnOfUnsentInput(names.join());
  process.once('SIGINT', detach);
  if (status.history === null) return await attachLive(target.value, names, flags);
  let over = false;
  void supervisorGone(address).then(() => {
    over = true;
  });
  const showNew = await followHistory(status.history, status, names, flags, (lines, shown) =>
    printLines(lines, shown, styleOf(shown, flags)),
  );
  while (!over) {
    await sleep(intervalMs);
    await showNew();
  }
  await hasEnded(status.pid); // until then, the supervisor's last lines may still be on their way to the files
  await showNew();
  return exitCode.ok;
}

/** Whether a flag says how to print lines, so that the user cannot have meant the terminal of the process. */
function wantsLines({ lines, since, grep, timestamps, prefix, output, json }: OwnValues): boolean {
  return json || !prefix || [lines, since, grep, timestamps, output].some((value) => value !== null);
}

/** Shows what is printed from now on, as the supervisor reports the output, because there is no history. */
async function attachLive(
  { status, address }: ControlTarget,
  names: readonly string[],
  flags: OwnValues,
): Promise<number> {
  complain(`process ${status.pid} keeps no log history: earlier output is not shown`);
  const known = status.processes.map((process) => process.name);
  const wanted = wantedLines(0, flags);
  const followed = await followLines(address, names, (records) => {
    const lines = records.map(lineOf);
    const shown = wanted(lines.filter((line) => line !== null));
    if (shown.length === 0) return;
    if (wantsJson(flags)) {
      const kept = new Set<HistoryLine | null>(shown);
      process.stdout.write(`${records.filter((_, at) => kept.has(lines[at] ?? null)).join('\n')}\n`);
      return;
    }
    for (const { name } of shown) if (!known.includes(name)) known.push(name);
    printLines(shown, known, styleOf(known, flags));
  });
  if (!followed.ok)
    return failed(
      `process ${status.pid} keeps no log history, and refused to stream its output (${followed.error}): restart the run without --history=false`,
    );
  return (await hasEnded(status.pid))
    ? exitCode.ok
    : failed('disconnected: lines arrived faster than they were printed; start the run without --history=false');
}

/** Parses an NDJSON record into a process's line or a supervisor's note. Returns null for other records. */
function lineOf(record: string): HistoryLine | null {
  const { time, process: name, stream, line, base64, text }: Readonly<Record<string, unknown>> = JSON.parse(record);
  const content = line ?? text;
  if (typeof time !== 'string' || typeof name !== 'string' || typeof content !== 'string') return null;
  const bytes = typeof base64 === 'string' ? Buffer.from(base64, 'base64') : Buffer.from(content);
  const kind = stream === undefined ? 'n' : stream === 'stderr' ? 'e' : 'o';
  return { timeMs: Date.parse(time), name, stream: kind, bytes: Buffer.concat([bytes, Buffer.of(0x0a)]) };
}
