/** Tells the calls of two overlapping executions apart, and picks those that explain a race. Pure. */
import type { TracedCall } from '../../faults/model/call.ts';
import { phaseOf } from '../../faults/model/call.ts';
import type { Trace } from '../call-sites.ts';
import type { RaceCall } from '../result/race.ts';

/** The calls of both executions, in the three periods of an overlap. */
export interface Periods {
  /** Until the first execution was held. */
  readonly before: Trace;
  readonly during: Trace;
  /** After its release. */
  readonly after: Trace;
}

const callsMax = 5;

/** `target` is the first table or key that differs. */
export function interleavingOf({ before, during, after }: Periods, target: string | undefined): readonly RaceCall[] {
  const held = before.find(({ effect }) => effect !== undefined);
  if (held?.effect === undefined) return [];
  const isRequestHeld = phaseOf(held.effect) === 'request';
  const touches = ({ label, executed = [], committed = [] }: TracedCall): boolean =>
    [...label.split(' '), ...[...executed, ...committed].map((write) => write.target)].some((name) => name === target);
  const earlier = before.slice(0, before.indexOf(held) + Number(!isRequestHeld));
  const server = [...before, ...during, ...after].find(touches)?.server ?? held.server;
  const reads = earlier.filter((call) => call.server === server && !call.executed && !call.committed);
  const stale = reads.findLast(touches) ?? reads.findLast(({ label }) => label.includes(' ')) ?? reads.at(-1);
  const isShown = (call: TracedCall): boolean =>
    call.label === stale?.label || call.label === held.label || (touches(call) && call.access !== 'read');
  const rowOf = (execution: RaceCall['run'], call: TracedCall, remark = ''): RaceCall => ({
    run: execution,
    text: `${call.server} "${call.label}"${remark}`,
  });
  const ownerOf = ({ connection }: TracedCall): RaceCall['run'] =>
    connection !== held.connection && during.some((call) => call.connection === connection) ? 'second' : 'first';
  // On a shared connection, the calls after the release are taken to keep the order of the executions.
  const isShared = during.some(({ connection }) => connection === held.connection);
  const writes = during.filter((call) => call.executed ?? call.committed);
  const staling = writes.some(isShown) ? undefined : writes[0];
  return [
    ...earlier
      .slice(stale ? earlier.indexOf(stale) : 0)
      .filter(isShown)
      .slice(0, callsMax)
      .map((call) => rowOf('first', call, call === stale ? '  ← becomes stale' : '')),
    { run: 'first', text: '… held' },
    ...withoutRepetitions(during.filter((call) => isShown(call) || call === staling))
      .slice(0, callsMax)
      .map((call) => rowOf('second', call)),
    ...(isRequestHeld ? [rowOf('first', held)] : []),
    ...after
      .filter((call) => call.committed && touches(call))
      .slice(0, callsMax)
      .map((call, at) => rowOf(isShared && at > 0 ? 'second' : ownerOf(call), call)),
  ];
}

function withoutRepetitions(calls: Trace): Trace {
  return calls.filter(({ label }, at) => label !== calls[at - 1]?.label);
}
