/** `clusterctl timeline` shows who led when, and what happened in the meantime. */
import { plainText } from '../../base/plain-text.ts';
import { durationText, eventText } from '../../supervisor/observe/event-text.ts';
import { type LeaderPeriod, timelineOf } from '../../supervisor/observe/leader-timeline.ts';
import { eventsMax } from '../../supervisor/observe/model.ts';
import { defineCommand } from '../command.ts';
import { complain, failed } from '../complain.ts';
import { eventsGone, momentText, observedRun } from '../observed-run.ts';
import { printResult } from '../output.ts';
import { outputFlags, targetFlags } from '../shared-flags.ts';
import { tableLines } from '../table.ts';

export const command = defineCommand({
  summary: 'Show who led when, with elections and faults',
  example: 'clusterctl timeline',
  flags: { ...targetFlags, ...outputFlags },
  async run({ flags }) {
    const run = await observedRun(flags);
    if (!run.ok) return failed(run.error);
    const { version, pid, source } = run.value.status;
    const { startedMs, atMs, events } = run.value.observation;
    const [first] = events;
    if (first !== undefined && events.length >= eventsMax) complain(eventsGone(first.atMs));
    const leaders = timelineOf(events).periods;
    const happened = events.map((event) => `${momentText(event.atMs)}  ${eventText(event)}`);
    const lines = [...happened, ...leaderTable(leaders, Date.now())];
    return printResult(flags, { version, pid, source, startedMs, atMs, leaders, events }, lines.map(plainText));
  },
});

/** Returns an empty line and who led when, or nothing if nobody did. The last leader has led until `nowMs`. */
export function leaderTable(periods: readonly LeaderPeriod[], nowMs: number): string[] {
  if (periods.length === 0) return [];
  const rows = periods.map(({ cluster, leader, term, fromMs, toMs, downtimeMs }) => [
    leader,
    String(term ?? '-'),
    momentText(fromMs),
    toMs === null ? '-' : momentText(toMs),
    durationText((toMs ?? nowMs) - fromMs),
    downtimeMs === null ? '-' : durationText(downtimeMs),
    cluster,
  ]);
  return ['', ...tableLines([['LEADER', 'TERM', 'FROM', 'TO', 'LED FOR', 'NOBODY BEFORE', 'CLUSTER'], ...rows])];
}
