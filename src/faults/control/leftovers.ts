/** Undoes the faults that a killed run has left: removed members, and alarms. */
import { pollUntil } from '../../base/poll-until.ts';
import { hasToBeReplaced, readAlarmNote, removeAlarmNote } from '../../supervisor/etcd/fault-notes.ts';
import { disarmAll } from '../kinds/alarm.ts';
import type { FaultTools } from '../model/tools.ts';

const timeoutMs = 60_000;

/** Never rejects. Failures go to the member's log. */
export async function settleLeftovers(
  tools: FaultTools,
  replace: (name: string) => Promise<{ readonly ok: boolean }>,
  signal: AbortSignal,
): Promise<void> {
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
  for (const { name, dataDir } of members) {
    if (!hasToBeReplaced(dataDir)) continue;
    const hasOther = () =>
      processes.all().some((other) => other.endpoint !== null && other.ready && other.name !== name);
    if (!(await pollUntil(hasOther, { timeoutMs, signal }))) return;
    processes.note(name, 'the last run has ended while this member was removed: replacing it');
    const replaced = await replace(name);
    if (!replaced.ok) processes.note(name, `${name} could not be replaced: use clusterctl fault replace ${name}`);
  }
}
