/**
 * Completes the facts that an earlier release has written, in a recording or as a supervisor that still runs. Some of them were only part of
 * a text then. Those texts never change again, so this is the one place that takes them apart. Pure.
 */
import { parseDuration } from '../../base/duration.ts';
import type { Exit } from '../process/machine.ts';
import type { FaultFacts, FaultLink, Observation, RunEvent } from './model.ts';

type Lacking<T, Names extends keyof T> = Omit<T, Names> & { readonly [Name in Names]?: T[Name] | undefined };

type WrittenFault = Lacking<Omit<FaultFacts, 'links'>, 'type' | 'delayMs' | 'effectiveMs' | 'bitMs'> & {
  readonly links: readonly Lacking<FaultLink, 'cut' | 'loss' | 'delayMs'>[];
};

/** Returns the fields that say when a fault took effect. Programs that were written for 0.1.0 read the second one. */
export function effectiveAt(ms: number | null): Required<Pick<FaultFacts, 'effectiveMs' | 'bitMs'>> {
  return { effectiveMs: ms, bitMs: ms };
}

export function upgradeFault(fault: WrittenFault): FaultFacts {
  const [verb = '', amount = ''] = fault.command.split(/[ \u00b1]/, 2);
  const delay = verb === 'delay' ? parseDuration(amount) : null;
  const messages = / --messages (\S+)/.exec(fault.command)?.[1]?.split(',');
  const rule = {
    cut: verb === 'partition',
    loss: verb === 'loss' ? Number.parseFloat(amount) / 100 : 0,
    delayMs: delay?.ok === true ? Number(delay.value) / 1e6 : 0,
    ...(messages !== undefined && { messages }),
  };
  return {
    ...fault,
    type: fault.type ?? verb,
    delayMs: fault.delayMs ?? (rule.delayMs || null),
    links: fault.links.map(({ cut, loss = 0, delayMs = 0, ...link }) =>
      cut === undefined ? { ...link, ...rule } : { ...link, cut, loss, delayMs },
    ),
    ...effectiveAt(fault.effectiveMs ?? fault.bitMs ?? null),
  };
}

export function upgradeEvent(event: RunEvent): RunEvent {
  return event.type === 'fault-injected' ? { ...event, fault: upgradeFault(event.fault) } : event;
}

export function upgradeObservation(observation: Observation): Observation {
  const { processes, faults, events } = observation;
  return {
    ...observation,
    processes: processes.map((process) => ({ ...process, exit: process.exit ?? exitIn(process.ended) })),
    faults: faults.map(upgradeFault),
    events: events.map(upgradeEvent),
  };
}

/** Returns the exit that the field `ended` describes. */
export function exitIn(ended: string | null): Exit | null {
  if (ended === null) return null;
  const last = ended.slice(ended.lastIndexOf(' ') + 1);
  return ended.startsWith('exited') ? { code: Number(last), signal: null } : { code: null, signal: last };
}
