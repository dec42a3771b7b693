/** `clusterctl timeline` shows who led when, and what happened in the meantime. */

import { pause } from '../../base/async/pause.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { exactTimeOfDay } from '../../base/text/time-of-day.ts';
import type { Run } from '../../run/run.ts';
import { atLeast, durationText, eventText } from '../../supervisor/observe/event-text.ts';
import { type LeaderPeriod, timelineOf } from '../../supervisor/observe/leader-timeline.ts';
import { eventsMax, type RunEvent } from '../../supervisor/observe/model.ts';
import { defineCommand } from '../command-line/command.ts';
import { durationFlag } from '../command-line/flags.ts';
import { reachFlags } from '../command-line/remote-flags.ts';
import { outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { eventsGone, observedCluster } from '../control/observed-run.ts';
import { complain } from '../output/complain.ts';
import { printResult, wantsJson } from '../output/output.ts';
import { tableLines } from '../output/table.ts';
import { warn } from '../output/warn.ts';

/** The longest time that a timer can wait: 24 days. */
const timerMaxMs = 2 ** 31 - 1;

export const command = defineCommand({
  summary: 'Show who led when, with elections and faults',
  example: 'clusterctl timeline',
  flags: {
    ...targetFlags,
    ...reachFlags,
    duration: durationFlag('With --endpoints: stop after this time, instead of at Ctrl-C'),
    ...outputFlags,
  },
  ignores: (_, { endpoints }) =>
    endpoints === null ? { form: 'timeline without --endpoints', flags: ['duration'] } : null,
  async run({ flags }) {
    const isLive = flags.endpoints !== null && !wantsJson(flags);
    const print = (event: RunEvent) => isLive && process.stdout.write(`${plainText(lineOf(event))}\n`);
    const run = await observedCluster(flags, (watched) => watch(watched, flags.duration, print));
    if (!run.ok) return run.error;
    const { version, pid, source } = run.value.status;
    const { startedMs, atMs, events } = run.value.observation;
    const [first] = events;
    if (first !== undefined && events.length >= eventsMax) warn(eventsGone(first.atMs));
    const leaders = timelineOf(events).periods;
    const happened = isLive ? [] : events.map(lineOf);
    const lines = [...happened, ...leaderTable(leaders, Date.now())];
    return printResult(flags, { version, pid, source, startedMs, atMs, leaders, events }, lines.map(plainText));
  },
});

/**
 * A cluster keeps no record of its elections, so the cluster has to be watched. Resolves after `durationMs`, or at
 * Ctrl-C.
 */
async function watch({ observer }: Run, durationMs: number | null, onEvent: (event: RunEvent) => void): Promise<void> {
  const over = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => over.abort());
  if (durationMs === null) complain('watching until Ctrl-C');
  for (const event of observer.observation().events) onEvent(event);
  observer.follow(onEvent);
  await pause(durationMs ?? timerMaxMs, over.signal);
}

function lineOf(event: RunEvent): string {
  return `${exactTimeOfDay(event.atMs)}  ${eventText(event)}`;
}

/** Returns an empty line and who led when, or nothing if nobody did. The last leader has led until `nowMs`. */
export function leaderTable(periods: readonly LeaderPeriod[], nowMs: number): string[] {
  if (periods.length === 0) return [];
  const rows = periods.map(({ cluster, leader, term, fromMs, toMs, downtimeMs, ...gap }) => [
    leader,
    String(term ?? '-'),
    exactTimeOfDay(fromMs),
    toMs === null ? '-' : exactTimeOfDay(toMs),
    durationText((toMs ?? nowMs) - fromMs),
    downtimeMs === null ? '-' : atLeast(gap) + durationText(downtimeMs),
    cluster,
  ]);
  return ['', ...tableLines([['LEADER', 'TERM', 'FROM', 'TO', 'LED FOR', 'NOBODY BEFORE', 'CLUSTER'], ...rows])];
}
