/**
 * Completes the facts in the recordings of earlier releases. Some of them were only part of a text then. Those texts never
 * change again, so this is the one place that takes them apart. Pure.
 */
import { parseDuration } from '../../base/text/duration.ts';
import type { FaultFacts, FaultLink } from '../../supervisor/observe/model.ts';
import type { Exit } from '../../supervisor/process/machine.ts';

type Lacking<T, Names extends keyof T> = Omit<T, Names> & { readonly [Name in Names]?: T[Name] | undefined };

type WrittenFault = Lacking<Omit<FaultFacts, 'links'>, 'type' | 'delayMs' | 'effectiveMs'> & {
  /** The former name of `effectiveMs`. */
  readonly bitMs?: number | null | undefined;
  readonly links: readonly Lacking<FaultLink, 'cut' | 'loss' | 'delayMs'>[];
};

export function upgradeFault({ bitMs, ...fault }: WrittenFault): FaultFacts {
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
    effectiveMs: fault.effectiveMs ?? bitMs ?? null,
  };
}

/** Returns the exit that the field `ended` describes. */
export function exitIn(ended: string | null): Exit | null {
  if (ended === null) return null;
  const last = ended.slice(ended.lastIndexOf(' ') + 1);
  return ended.startsWith('exited') ? { code: Number(last), signal: null } : { code: null, signal: last };
}
