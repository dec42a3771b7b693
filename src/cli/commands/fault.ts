/** `clusterctl fault VERB …` breaks the processes of a running supervisor, and heals them. */
import { faultVerbs } from '../../faults/command.ts';
import { faultFlags, parseFault } from '../../faults/parse.ts';
import { askSupervisor } from '../../supervisor/control/client.ts';
import type { FaultReply } from '../../supervisor/control/protocol.ts';
import type { FaultFacts } from '../../supervisor/observe/model.ts';
import { defineCommand } from '../command.ts';
import { failed, misused } from '../complain.ts';
import { wantedOfFault } from '../completion/fault-words.ts';
import { oneOf } from '../completion/wanted.ts';
import { findSupervisor } from '../control-target.ts';
import type { Values } from '../flags.ts';
import { momentText } from '../observed-run.ts';
import { printResult } from '../output.ts';
import { outputFlags, targetFlags } from '../shared-flags.ts';
import { tableLines } from '../table.ts';

const help = `Usage: clusterctl fault VERB … [--json]
Breaks the running cluster, and waits until the effect shows. heal ends it.
  kill, stop, restart, pause, resume NAME; rolling-restart
  kill NAME --lose-unsynced, --tear-wal     As if the power had failed
  throttle NAME 20%; limit NAME --files, --memory 100M
  partition --isolate NAME, --halves [A,B], --bridge NAME, --ring, --majority,
            --minority, --leader-outbound, --leader-inbound, --link 'A>B,C=D';
            --mode hold (default: deliver late), drop, or reset
  delay 50ms±20ms, loss 5%                  On --link, --member NAME, or all
  disk NAME --slow 200ms, --fail EIO, --full
  clock NAME --jump 1h, --strobe 1h, --drift 10%
  damage NAME --wal, --database, --snapshot, --wipe
  move-leader [NAME], elections --every 2s, replace NAME, remove NAME
  outdate NAME           Down until it needs a snapshot to catch up
  alarm NAME --nospace, --corrupt; compact; defrag NAME
  heal f1 | --all        Heal this fault, or all; list shows the active ones
NAME is a process, or leader, follower or random.
--for 5s heals the fault after 5 s. --flap 2s makes a link fault come and go,
and --messages MsgApp,MsgVote limits it to these Raft messages.
Example: clusterctl fault partition --isolate leader
`;

const ownFlags = { ...targetFlags, ...outputFlags };
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Kill, pause, delay or cut off members, and heal them',
  usage: 'VERB …',
  help,
  operands: [oneOf(...faultVerbs), { type: 'processes' }],
  flags: ownFlags,
  ownsFlag(name, [word]) {
    const verb = faultVerbs.find((one) => one === word);
    // A negative value, as in `--jump -1h`, looks like a flag.
    return name === 'for' || /^\d/.test(name) || (verb !== undefined && Object.hasOwn(faultFlags[verb], name));
  },
  complete: wantedOfFault,
  run: ({ words, flags }) => fault(words, flags),
});

/** Carries out a fault command. `words` begin with the verb. */
async function fault(words: readonly string[], flags: OwnValues): Promise<number> {
  const parsed = parseFault(words);
  if (!parsed.ok) return misused(`${parsed.error}\nRun clusterctl help fault for examples.`);
  const target = await findSupervisor(flags);
  if (!target.ok) return failed(target.error);
  const { pid } = target.value.status;
  const reply = await askSupervisor(target.value.address, { command: 'fault', fault: parsed.value, words });
  if (reply === null) return failed(`the supervisor (process ${pid}) ended without an answer`);
  if (!reply.ok) return failed(`fault ${parsed.value.type}: ${reply.error}`);
  if (reply.fault === undefined) return failed(`the supervisor (process ${pid}) is of another version`);
  return printResult(flags, reply.fault, linesOf(reply.fault, parsed.value.type === 'list'));
}

function linesOf({ text, faults }: FaultReply, isList: boolean): readonly string[] {
  if (!isList || faults.length === 0) return [text];
  return tableLines([['ID', 'SINCE', 'SHOWN', 'FAULT'], ...faults.map(row)]);
}

function row({ id, text, injectedMs, bitMs }: FaultFacts): string[] {
  return [id, momentText(injectedMs), bitMs === null ? 'not yet' : `after ${bitMs - injectedMs} ms`, text];
}
