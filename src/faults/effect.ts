/** Observes whether a fault has taken effect. */

import { unreachable } from '../base/assert.ts';
import { pause } from '../base/pause.ts';
import type { AdminClockRule } from '../etcd/admin-protocol.ts';
import { type FaultEffect, processOf } from './effects.ts';
import type { LinkBackend, LinkRule } from './link-backend.ts';
import type { MemberBackend } from './member-backend.ts';
import type { FaultProcess, FaultProcesses } from './processes.ts';

export interface EffectSources {
  readonly processes: FaultProcesses;
  readonly links: LinkBackend;
  readonly members: Pick<MemberBackend, 'syncsHit' | 'clockAheadMs'>;
}

/** What was counted before the fault. */
export interface Baseline {
  /** The number of messages hit, keyed by `from>to`. */
  readonly links: ReadonlyMap<string, number>;
  readonly syncs: number;
  /** How far the clock of the member was ahead. */
  readonly aheadMs: number;
  /** How often the process that the fault is about had been started. */
  readonly starts: number;
  readonly running: boolean;
}

/**
 * The delays between two polls: short at first, because most faults show within some milliseconds, then longer, for as long as it takes.
 */
const firstLookMs = 2;
const earlyLookMs = 10;
const earlyMs = 500;
const pollMs = 250;

export async function baselineOf(effect: FaultEffect, sources: EffectSources): Promise<Baseline> {
  const links = new Map<string, number>();
  if (effect.type === 'links') {
    for (const { from, to, hit } of await sources.links.observed(endsOf(effect.rules))) links.set(`${from}>${to}`, hit);
  }
  const { members } = sources;
  const syncs = effect.type === 'disk' ? ((await members.syncsHit(effect.name)) ?? 0) : 0;
  const aheadMs = effect.type === 'clock' ? ((await members.clockAheadMs(effect.name)) ?? 0) : 0;
  const process = find(processOf(effect), sources);
  return { links, syncs, aheadMs, starts: process?.starts ?? 0, running: process?.state === 'running' };
}

/** Resolves to true as soon as the effect of the fault has been observed, or to false if the fault ends first. */
export async function seeEffect(
  effect: FaultEffect,
  before: Baseline,
  sources: EffectSources,
  over: AbortSignal,
): Promise<boolean> {
  const startMs = performance.now();
  for (let waitMs = firstLookMs; !over.aborted; waitMs = Math.min(2 * waitMs, earlyLookMs)) {
    if (await isSeen(effect, before, sources)) return true;
    await pause(performance.now() - startMs < earlyMs ? waitMs : pollMs, over);
  }
  return false;
}

async function isSeen(effect: FaultEffect, before: Baseline, sources: EffectSources): Promise<boolean> {
  switch (effect.type) {
    case 'kill':
    case 'stop': {
      const process = find(effect.name, sources);
      return process === undefined || process.state === 'stopped' || process.starts > before.starts;
    }
    case 'restart':
      return (find(effect.name, sources)?.starts ?? 0) > before.starts;
    case 'pause':
      return find(effect.name, sources)?.isSuspended() !== false;
    case 'move-leader':
      return true; // whoever orders it waits until it is done
    case 'links':
      return linksHit(effect.rules, before, sources);
    case 'disk': {
      const process = find(effect.name, sources);
      // A member ends when it cannot write or sync.
      if ((effect.rule.error !== null || effect.rule.isFull) && process?.state !== 'running') return true;
      return ((await sources.members.syncsHit(effect.name)) ?? 0) > before.syncs;
    }
    case 'clock': {
      const aheadMs = await sources.members.clockAheadMs(effect.name);
      return aheadMs !== null && hasMoved(effect.rule, aheadMs - before.aheadMs);
    }
    case 'procedure':
      return true; // it observes its effect itself
    default:
      return unreachable(effect);
  }
}

/** Whether a clock that has gained this much follows the rule. */
function hasMoved({ jumpMs, strobeMs, rate }: AdminClockRule, gainedMs: number): boolean {
  const wantedMs = jumpMs + strobeMs;
  if (wantedMs === 0) return Math.sign(gainedMs) === Math.sign(rate - 1);
  return Math.sign(gainedMs) === Math.sign(wantedMs) && Math.abs(gainedMs) >= Math.abs(wantedMs) / 2;
}

/** Whether every link that can be probed has lost or delayed a message. One link is enough if losses are rare or nothing can be sent. */
async function linksHit(
  rules: readonly LinkRule[],
  before: Baseline,
  { processes, links }: EffectSources,
): Promise<boolean> {
  const awake = new Set(
    processes.all().flatMap(({ name, state, paused }) => (state === 'running' && !paused ? [name] : [])),
  );
  const live = rules.filter(({ from, to }) => awake.has(from) && awake.has(to));
  await links.probe?.(live);
  const now = new Map((await links.observed(endsOf(rules))).map(({ from, to, hit }) => [`${from}>${to}`, hit]));
  const isHit = ({ from, to }: LinkRule) => (now.get(`${from}>${to}`) ?? 0) > (before.links.get(`${from}>${to}`) ?? 0);
  const isRare = live.some(({ cut, delayMs }) => !cut && delayMs === 0);
  const probed = links.probe === undefined ? [] : live.filter(({ from }) => links.probesFrom?.(from) ?? true);
  return isRare || probed.length === 0 ? live.some(isHit) : probed.every(isHit);
}

function endsOf(rules: readonly LinkRule[]): ReadonlySet<string> {
  return new Set(rules.flatMap(({ from, to }) => [from, to]));
}

function find(name: string | null, { processes }: EffectSources): FaultProcess | undefined {
  return processes.all().find((process) => process.name === name);
}
