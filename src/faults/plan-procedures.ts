/** Plans the faults that take several steps. Pure. */
import { unreachable } from '../base/assert.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { Damage, FaultCommand, ResourceLimit, Target } from './command.ts';
import type { Procedure, UntimedPlan } from './effects.ts';
import { namesOf } from './links.ts';
import type { TargetResolver } from './target-resolver.ts';
import { formatMs, formatShare } from './words.ts';

/** The commands whose faults are procedures. */
export type ProcedureCommand = Extract<FaultCommand, { type: Procedure['type'] }>;

export function planProcedure(command: ProcedureCommand, resolver: TargetResolver): Result<UntimedPlan, string> {
  switch (command.type) {
    case 'damage':
    case 'replace':
    case 'outdate':
    case 'remove':
      return planLoss(command, resolver);
    case 'compact':
      return planCluster({ type: command.type }, '', 'forgets all earlier revisions', resolver);
    case 'rolling-restart':
      return planCluster({ type: command.type }, '', 'is restarted, one member after the other', resolver);
    case 'elections': {
      const every = formatMs(command.everyMs);
      const { type, everyMs } = command;
      return planCluster({ type, everyMs }, ` --every ${every}`, `gets another leader every ${every}`, resolver);
    }
    case 'defrag':
    case 'alarm': {
      const found = running(command.target, resolver);
      if (!found.ok) return found;
      const name = found.value;
      return command.type === 'defrag'
        ? ok(planOne({ type: 'defrag', name }, '', 'defragments its database, and answers nobody meanwhile'))
        : ok(planOne({ type: 'alarm', name, alarm: command.alarm }, ` --${command.alarm}`, alarmTexts[command.alarm]));
    }
    case 'throttle':
    case 'limit': {
      const found = resolver.process(command.target);
      if (!found.ok) return found;
      const { name, state, paused } = found.value;
      if (state !== 'running') return err(`${name} does not run`);
      if (command.type === 'throttle') {
        // Throttling resumes the process many times a second.
        if (paused) return err(`${name} is paused: resume it first`);
        const share = formatShare(command.share);
        return ok(
          planOne({ type: 'throttle', name, share: command.share }, ` ${share}`, `runs for ${share} of the time`),
        );
      }
      const { limit } = command;
      return ok(planOne({ type: 'limit', name, limit }, ` ${limitFlag(limit)}`, limitText(limit)));
    }
    default:
      return unreachable(command);
  }
}

const alarmTexts = {
  nospace: 'has no space left by its quota (NOSPACE), so that the cluster refuses writes',
  corrupt: 'counts as corrupt (CORRUPT), so that the cluster refuses writes',
} as const;

function limitFlag({ resource, more }: ResourceLimit): string {
  return resource === 'files' ? `--files=${more}` : `--memory=${more / 1024}K`;
}

function limitText({ resource, more }: ResourceLimit): string {
  if (resource === 'files') return `can open ${more === 0 ? 'no' : more} more files or connections`;
  return `gets ${more / 1024 ** 2} MiB more memory at most`;
}

const damageTexts: Readonly<Record<Damage, string>> = {
  wal: 'finds a damaged record in its log',
  database: 'finds its database damaged',
  snapshot: 'lacks its newest snapshot file',
  wipe: 'has lost all of its data',
};

/** Plans a fault that takes a member away. The other members must still be a quorum. */
function planLoss(
  command: Extract<ProcedureCommand, { type: 'damage' | 'replace' | 'outdate' | 'remove' }>,
  resolver: TargetResolver,
): Result<UntimedPlan, string> {
  const isForced = 'isForced' in command && command.isForced;
  const found = expendable(command.target, isForced, resolver);
  if (!found.ok) return found;
  const name = found.value;
  const isAboutMembers = command.type === 'replace' || command.type === 'remove';
  if (isAboutMembers && !isForced && !canAgreeWithout(name, resolver)) {
    return err(`without ${name}, no member reaches a quorum: heal the links between the others first`);
  }
  const force = isForced ? ' --force' : '';
  switch (command.type) {
    case 'damage': {
      const { type, what } = command;
      return ok(planOne({ type, name, what }, ` --${what}${force}`, damageTexts[what]));
    }
    case 'replace': {
      const { type, isLearnerFirst } = command;
      const [flag, learns] = isLearnerFirst ? [' --learner', ', which learns before it votes'] : ['', ''];
      const text = `is replaced by a new member without data${learns}`;
      return ok(planOne({ type, name, isLearnerFirst }, `${flag}${force}`, text));
    }
    case 'outdate':
      return ok(planOne({ type: 'outdate', name }, '', 'is down, and can catch up only by a snapshot'));
    case 'remove':
      return ok(planOne({ type: 'remove', name }, force, 'is removed from its cluster'));
    default:
      return unreachable(command);
  }
}

/** Returns the name of a member without which the others still are a quorum. */
function expendable(target: Target, isForced: boolean, resolver: TargetResolver): Result<string, string> {
  const found = resolver.member(target);
  if (!found.ok) return found;
  const { name } = found.value;
  const cluster = resolver.clusterOf(name);
  const left = cluster.filter((one) => one.name !== name && one.state === 'running' && !one.paused).length;
  const quorum = Math.floor(cluster.length / 2) + 1;
  if (isForced || left >= quorum) return ok(name);
  return err(
    `without ${name}, ${left} of ${cluster.length} members run, but a quorum is ${quorum}: start the others first`,
  );
}

/** Whether a member other than this one reaches a quorum, which is needed to change who belongs to the cluster. */
function canAgreeWithout(name: string, resolver: TargetResolver): boolean {
  const cluster = resolver.clusterOf(name);
  const others = cluster.filter((one) => one.name !== name && one.state === 'running' && !one.paused);
  const quorum = Math.floor(cluster.length / 2) + 1;
  return others.some(({ cutFrom }) => others.filter((one) => cutFrom?.has(one.name) !== true).length >= quorum);
}

function running(target: Target, resolver: TargetResolver): Result<string, string> {
  const found = resolver.member(target);
  if (!found.ok) return found;
  const { name, state, paused } = found.value;
  return state === 'running' && !paused ? ok(name) : err(`${name} does not run`);
}

function planOne(procedure: Extract<Procedure, { name: string }>, flags: string, text: string): UntimedPlan {
  const { type, name } = procedure;
  const effect = { type: 'procedure', procedure } as const;
  return { command: `${type} ${name}${flags}`, text: `${name} ${text}`, targets: [name], effect };
}

type WithoutNames<P> = P extends { readonly names: unknown } ? Omit<P, 'names'> : never;

function planCluster(
  what: WithoutNames<Procedure>,
  flags: string,
  text: string,
  resolver: TargetResolver,
): Result<UntimedPlan, string> {
  const cluster = resolver.cluster();
  if (!cluster.ok) return cluster;
  const names = namesOf(cluster.value);
  const effect = { type: 'procedure', procedure: { ...what, names } } as const;
  return ok({ command: `${what.type}${flags}`, text: `the cluster ${text}`, targets: names, effect });
}
