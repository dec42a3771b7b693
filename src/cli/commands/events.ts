/** `clusterctl events` follows what happens in a run: leaders, elections, faults, and members that start and end. */

import { plainText } from '../../base/text/plain-text.ts';
import { exactTimeOfDay } from '../../base/text/time-of-day.ts';
import { followSupervisor } from '../../supervisor/control/client.ts';
import { eventText } from '../../supervisor/observe/event-text.ts';
import { eventsMax } from '../../supervisor/observe/model.ts';
import { runEventRecord } from '../../supervisor/output/ndjson-format.ts';
import { defineCommand } from '../command-line/command.ts';
import { described, type Values } from '../command-line/flags.ts';
import { lineFlags, outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { findSupervisorToShow, hasEnded } from '../control/control-target.ts';
import { eventsGone } from '../control/observed-run.ts';
import { exitCode } from '../exit-codes.ts';
import { failed } from '../output/complain.ts';
import { wantsJson } from '../output/output.ts';
import { warn } from '../output/warn.ts';

const ownFlags = {
  ...targetFlags,
  ...described(lineFlags, { since: 'Begin with the past events of this time, such as 5m' }),
  ...outputFlags,
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Follow leaders, elections and faults as they happen',
  example: 'clusterctl events --since 5m',
  flags: ownFlags,
  run: ({ flags }) => events(flags),
});

/** Prints events until the supervisor ends, or until Ctrl-C, which ends nothing else. */
async function events(flags: OwnValues): Promise<number> {
  const target = await findSupervisorToShow(flags);
  if (!target.ok) return failed(target.error);
  process.once('SIGINT', () => process.exit(exitCode.ok));
  const askedMs = Date.now();
  const sinceMs = flags.since === null ? null : askedMs - flags.since;
  let past = 0;
  let firstMs = 0;
  const followed = await followSupervisor(target.value.address, sinceMs, (event) => {
    const line = wantsJson(flags)
      ? runEventRecord(event, null)
      : `${exactTimeOfDay(event.atMs)}  ${plainText(eventText(event))}\n`;
    process.stdout.write(line);
    if (past === 0) firstMs = event.atMs;
    if (event.atMs < askedMs && ++past === eventsMax) warn(eventsGone(firstMs));
  });
  if (!followed.ok) return failed(followed.error);
  if (await hasEnded(target.value.status.pid)) return exitCode.ok;
  return failed('disconnected: events arrived faster than they were printed; use --since to print the missed events');
}
