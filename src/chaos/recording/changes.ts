/** Turns observations and Raft messages into the records of a recording. Pure. */
import type { AdminMessage } from '../../etcd/admin-protocol.ts';
import type { MemberFacts, Observation, ProcessFacts } from '../../supervisor/observe/model.ts';
import type { MemberRecord, MessageRecord, ProcessRecord, RecordingRecord } from './format.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Memory is recorded in steps of this size, because it changes a little all the time. */
const rssStep = 1024 * 1024;

/** Returns a record with the timestamp `at` for each difference, except events. Null is an empty observation. */
export function changesBetween(before: Observation | null, now: Observation, at: number): RecordingRecord[] {
  const changes: RecordingRecord[] = [];
  for (const { name } of before?.processes ?? [])
    if (!now.processes.some((process) => process.name === name)) changes.push({ type: 'removed', at, name });
  for (const { name } of before?.services ?? [])
    if (!now.services?.some((service) => service.name === name)) changes.push({ type: 'removed', at, name });
  for (const process of now.processes) {
    const known = before?.processes.find((earlier) => earlier.name === process.name);
    if (known === process) continue;
    const { name } = process;
    const facts = difference(known === undefined ? {} : processFields(known), processFields(process));
    if (facts !== null) changes.push({ type: 'process', at, name, ...facts });
    if (process.member === null || process.member === known?.member) continue;
    const member = difference(known?.member == null ? {} : memberFields(known.member), memberFields(process.member));
    if (member !== null) changes.push({ type: 'member', at, name, ...member });
  }
  for (const { from, to, up, rttMs } of now.links) {
    const known = before?.links.find((earlier) => earlier.from === from && earlier.to === to);
    const rounded = rounded1(rttMs);
    if (known === undefined || known.up !== up || rounded1(known.rttMs) !== rounded)
      changes.push({ type: 'link', at, from, to, up, rttMs: rounded });
  }
  for (const cluster of now.clusters ?? [])
    if (before?.clusters?.includes(cluster) !== true) changes.push({ type: 'cluster', at, ...cluster });
  for (const call of now.calls ?? [])
    if (before?.calls?.includes(call) !== true) changes.push({ type: 'call', at, ...call });
  for (const service of now.services ?? [])
    if (before?.services?.includes(service) !== true) changes.push({ type: 'service', at, ...service });
  return changes;
}

function processFields({
  name: _,
  member: __,
  listening: ___,
  generated: ____,
  changesMembers: _____,
  movesLeader: ______,
  cpu,
  rssBytes,
  ...facts
}: ProcessFacts): Omit<ProcessRecord, 'type' | 'at' | 'name'> {
  return {
    ...facts,
    cpu: cpu === null ? null : Math.round(cpu * 100) / 100,
    rssBytes: rssBytes === null ? null : Math.round(rssBytes / rssStep) * rssStep,
  };
}

/** The timers of elections change all the time, and follow from the messages. Raft logs are known only while a dashboard shows them. */
function memberFields({
  lag,
  updatedMs: _,
  heardMs: __,
  campaignInMs: ___,
  log: ____,
  indexAskedMs: _____,
  ...facts
}: MemberFacts): Omit<MemberRecord, 'type' | 'at' | 'name'> {
  const { commitsPerSecond, syncP99Ms } = facts;
  return {
    ...facts,
    lag: lag.at(-1) ?? null,
    commitsPerSecond: rounded1(commitsPerSecond),
    syncP99Ms: rounded1(syncP99Ms),
  };
}

/** Returns the record of a message. `nameOf` returns the name of a member's process by the member's id. */
export function messageRecord(message: AdminMessage, nameOf: (id: string) => string): Partial<MessageRecord> {
  const { at, type, seen, fate, from, to, term, silentMs, ...rest } = message;
  const present = Object.entries(rest).filter(([, value]) => value !== 0 && value !== false);
  return {
    type: 'message',
    at: roundedMs(at),
    seen,
    message: type,
    from: nameOf(from),
    to: nameOf(to),
    term,
    ...Object.fromEntries(present),
    ...(fate !== null && { fate }),
    ...(silentMs !== null && { silentMs: roundedMs(silentMs) }),
  };
}

/** Rounds to whole microseconds. */
export function roundedMs(ms: number): number {
  return Math.round(ms * 1_000) / 1_000;
}

/** Returns the fields that differ, or null if none does. */
function difference<T extends Fields>(before: Fields, now: T): Partial<T> | null {
  const changed = Object.entries(now).filter(([name, value]) => value !== before[name]);
  return changed.length === 0 ? null : (Object.fromEntries(changed) as Partial<T>);
}

function rounded1(value: number | null): number | null {
  return value === null ? null : Math.round(value * 10) / 10;
}
