/** The table of all faults, from which their types, parser, help, completion and palette follow. */

import { alarm } from './kinds/alarm.ts';
import { call } from './kinds/call.ts';
import { clock } from './kinds/clock.ts';
import { compact } from './kinds/compact.ts';
import { cutAfter } from './kinds/cut-after.ts';
import { damage } from './kinds/damage.ts';
import { defrag } from './kinds/defrag.ts';
import { delay } from './kinds/delay.ts';
import { disk } from './kinds/disk.ts';
import { elect } from './kinds/elect.ts';
import { elections } from './kinds/elections.ts';
import { heal, list, resume } from './kinds/healing-verbs.ts';
import { kill } from './kinds/kill.ts';
import { limit } from './kinds/limit.ts';
import { loss } from './kinds/loss.ts';
import { moveLeader } from './kinds/move-leader.ts';
import { offline } from './kinds/offline.ts';
import { outdate } from './kinds/outdate.ts';
import { partition } from './kinds/partition.ts';
import { pause } from './kinds/pause.ts';
import { rate } from './kinds/rate.ts';
import { remove } from './kinds/remove.ts';
import { replace } from './kinds/replace.ts';
import { restart } from './kinds/restart.ts';
import { restore, snapshot } from './kinds/restore.ts';
import { rollingRestart } from './kinds/rolling-restart.ts';
import { rotateCertificates } from './kinds/rotate-certificates.ts';
import { silence } from './kinds/silence.ts';
import { stalePrimary } from './kinds/stale-primary.ts';
import { stop } from './kinds/stop.ts';
import { throttle } from './kinds/throttle.ts';
import type { FaultKind, Plan, Timed, Verb } from './model/kind.ts';

/** In the order of the help. */
const table = [
  kill,
  stop,
  restart,
  pause,
  resume,
  moveLeader,
  elect,
  partition,
  offline,
  delay,
  loss,
  rate,
  cutAfter,
  silence,
  stalePrimary,
  call,
  disk,
  clock,
  damage,
  replace,
  outdate,
  remove,
  alarm,
  compact,
  defrag,
  snapshot,
  restore,
  rollingRestart,
  rotateCertificates,
  elections,
  throttle,
  limit,
  heal,
  list,
] as const;

type Entry = (typeof table)[number];
type Parsed<E extends Entry> = Extract<ReturnType<E['parse']>, { readonly ok: true }>['value'];

/** A command that injects, heals or lists faults. Targets such as `leader` are resolved at injection. */
export type FaultCommand = Timed & Parsed<Entry>;
export type CommandOf<Type extends FaultCommand['type']> = Extract<FaultCommand, { readonly type: Type }>;
/** A command that injects a fault. */
export type Injection = Timed & Parsed<Extract<Entry, { readonly plan: unknown }>>;

export const verbs: readonly Verb<FaultCommand>[] = table;
export const faultKinds: readonly FaultKind<Injection>[] = table.filter((entry) => 'plan' in entry);
export const faultVerbs: readonly string[] = verbs.map(({ type }) => type);

export function verbCalled(word: unknown): Verb<FaultCommand> | undefined {
  return verbs.find(({ type }) => type === word);
}

export function verbOf(command: FaultCommand): Verb<FaultCommand> {
  const verb = entryOf(command, verbs);
  return verb.variantFor?.(command) ?? verb;
}

export function kindOf(command: Injection): FaultKind<Injection> {
  const kind = entryOf(command, faultKinds);
  return kind.variantFor?.(command) ?? kind;
}

/**
 * Returns the kind that carries out a plan. If commands of the user carry out the plan, only the words of the usual
 * kind apply.
 */
export function carrierOf({ command, isRemote, isDeclared }: Plan<Injection>): FaultKind<Injection> {
  const kind = kindOf(command);
  if (isRemote !== true && isDeclared !== true) return kind;
  const { type, usage, summary, fields, parse, format, plan, family, requires, lasts } = kind;
  const words = { type, usage, summary, fields, parse, format, plan, family, requires };
  return {
    ...words,
    ...(lasts && { lasts }),
    // Other faults come and go while a member takes its time to come back.
    needsQuorum: true,
    ...(isDeclared && kind.admit && { admit: kind.admit }),
    ...(isDeclared && kind.lastsUntilUndone && { lastsUntilUndone: true }),
    steps(planned, { remote, declared }) {
      const steps = isDeclared ? declared && kind.declaredSteps?.(planned, declared) : remote?.steps(planned);
      if (steps === undefined) throw new Error(`the run has no command for ${type}`);
      return steps;
    },
  };
}

export function isInjection(command: FaultCommand): command is Injection {
  return 'plan' in verbOf(command);
}

function entryOf<E extends { readonly type: string }>({ type }: FaultCommand, entries: readonly E[]): E {
  const entry = entries.find((candidate) => candidate.type === type);
  if (entry === undefined) throw new Error(`the table of faults lacks ${type}`);
  return entry;
}
