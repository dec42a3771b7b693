/** Undoes the faults that a killed run has left: changes of membership, and alarms. */
import { pollUntil } from '../../base/async/poll-until.ts';
import { readAlarmNote, removeAlarmNote } from '../../supervisor/etcd/fault-notes.ts';
import { finishChanges, type Replace } from '../etcd/unfinished-changes.ts';
import { disarmAll } from '../kinds/alarm.ts';
import type { FaultTools } from '../model/tools.ts';

const timeoutMs = 60_000;

/** Never rejects. Failures go to the member's log. */
export async function settleLeftovers(tools: FaultTools, replace: Replace, signal: AbortSignal): Promise<void> {
  const { processes } = tools;
  const members = processes
    .all()
    .flatMap(({ name, generated }) => (generated === null ? [] : [{ name, ...generated }]));
  // Alarms come first, because no member counts as ready before they are disarmed.
  for (const { name, dataDir } of members) {
    const alarm = readAlarmNote(dataDir);
    if (alarm === null) continue;
    processes.note(name, 'the last run left an alarm on this member: disarming it');
    const isDisarmed = () =>
      disarmAll(name, alarm, tools).then(
        () => true,
        () => false,
      );
    if (await pollUntil(isDisarmed, { timeoutMs, signal })) removeAlarmNote(dataDir);
    else processes.note(name, 'the alarm cannot be disarmed: use etcdctl alarm disarm');
  }
  await finishChanges(tools, replace, signal);
}
