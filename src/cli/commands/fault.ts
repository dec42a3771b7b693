/** `clusterctl fault VERB …` breaks the processes of a running supervisor, and heals the faults. */

import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { qualifier } from '../../base/notices/qualifier.ts';
import { exactTimeOfDay } from '../../base/text/time-of-day.ts';
import { bareShareWarning } from '../../faults/planning/bare-share.ts';
import { flagsOf, parseFault, repeatedFlagHints } from '../../faults/planning/parse.ts';
import { type FaultCommand, faultVerbs, verbCalled } from '../../faults/table.ts';
import { runVariable } from '../../run/addresses/variables.ts';
import type { FaultReply } from '../../supervisor/control/protocol.ts';
import { ineffectiveWarnings } from '../../supervisor/observe/event-text.ts';
import type { FaultFacts } from '../../supervisor/observe/model.ts';
import { defineCommand } from '../command-line/command.ts';
import { faultSections, verbHelp } from '../command-line/fault-help.ts';
import type { Values } from '../command-line/flags.ts';
import { outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { wantedOfFault } from '../completion/fault-words.ts';
import { oneOf } from '../completion/wanted.ts';
import { askTarget, type ControlTarget, findSupervisor, versionMismatch } from '../control/control-target.ts';
import { complain, failed, misused } from '../output/complain.ts';
import { printResult } from '../output/output.ts';
import { tableLines } from '../output/table.ts';
import { warn } from '../output/warn.ts';
import { warnTest } from '../output/warn-test.ts';
import { abortOnSignal } from '../start/signals.ts';

const details = `NAME is a process, or leader, follower, random, all or used-by:PROCESS.
used-by:PROCESS:watch, :lease or :lock is the member that has that one.
clusterctl help fault VERB shows the flags of a fault.`;

const pollMs = 50;

const ownFlags = { ...targetFlags, ...outputFlags };
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Inject a fault and wait for its effect, or heal it',
  usage: 'VERB …',
  details,
  sections: faultSections,
  helpFor: verbHelp,
  example: 'clusterctl fault partition --isolate leader --for 5s',
  operands: [oneOf(...faultVerbs), { type: 'processes' }],
  flags: ownFlags,
  ownsFlag(name, [word]) {
    const verb = verbCalled(word);
    // A negative value, as in `--jump -1h`, looks like a flag.
    return name === 'for' || /^\d/.test(name) || (verb !== undefined && Object.hasOwn(flagsOf(verb), name));
  },
  complete: wantedOfFault,
  run: ({ words, flags }) => fault(words, flags),
});

/** Carries out a fault command. `words` begin with the verb. */
async function fault(words: readonly string[], flags: OwnValues): Promise<number> {
  const parsed = parseFault(words);
  if (!parsed.ok) return misused(`${parsed.error}\nRun clusterctl help fault for examples.`);
  for (const hint of repeatedFlagHints(words)) complain(hint);
  const bareShare = bareShareWarning(parsed.value, words);
  if (bareShare !== null && process.env[runVariable]) return misused(bareShare.text);
  if (bareShare !== null) warn(bareShare);
  const target = await findSupervisor(flags);
  if (!target.ok) return failed(target.error);
  const asked = askTarget(target.value, { command: 'fault', fault: parsed.value });
  const interruptedCode = parsed.value.type === 'elect' ? await healOnSignal(target.value, asked) : null;
  if (interruptedCode !== null) return interruptedCode;
  const reply = await asked;
  if (!reply.ok) return failed(`fault ${parsed.value.type}: ${reply.error}`);
  if (reply.fault === undefined) return failed(versionMismatch(target.value));
  const code = printResult(flags, reply.fault, linesOf(reply.fault, parsed.value.type === 'list'));
  await showNotes(reply.fault, flags.json);
  if (parsed.value.type === 'heal')
    for (const text of ineffectiveWarnings(reply.fault.faults)) warn(qualifier('no-effect', text));
  return code;
}

/** A test gets the warnings among the notes for its list. `--json` has printed all notes already. */
async function showNotes({ qualifiers }: FaultReply, isJson: boolean): Promise<void> {
  for (const item of qualifiers ?? []) {
    if (item.level === 'warning' && process.env[runVariable]) await warnTest(item);
    else if (!isJson) complain(item.text);
  }
}

/** Waits for the response to `elect`. A signal heals the election, which would go on in the supervisor, and gives the exit code. */
async function healOnSignal(target: ControlTarget, asked: Promise<unknown>): Promise<number | null> {
  const ended = new AbortController();
  const interruptedCode = abortOnSignal(ended);
  let isPending = true;
  await Promise.race([asked.then(() => (isPending = false)), once(ended.signal, 'abort')]);
  if (!isPending) return null;
  const ask = (fault: FaultCommand) => askTarget(target, { command: 'fault', fault });
  // The election may not have begun yet.
  while (isPending) {
    const listed = await ask({ type: 'list' });
    const election = listed.ok ? listed.fault?.faults.find(({ type }) => type === 'elect') : undefined;
    if (election !== undefined) await ask({ type: 'heal', ids: [election.id] });
    await Promise.race([asked, setTimeout(pollMs)]);
  }
  complain('interrupted; the election has ended');
  return interruptedCode();
}

function linesOf({ text, faults }: FaultReply, isList: boolean): readonly string[] {
  if (!isList || faults.length === 0) return [text];
  return tableLines([['ID', 'SINCE', 'EFFECTIVE', 'FAULT'], ...faults.map(row)]);
}

function row({ id, text, injectedMs, effectiveMs }: FaultFacts): string[] {
  return [
    id,
    exactTimeOfDay(injectedMs),
    effectiveMs === null ? 'not yet' : `after ${effectiveMs - injectedMs} ms`,
    text,
  ];
}
