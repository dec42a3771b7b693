/** The shell commands that inject faults into a remote cluster, and the faults that they support. Pure. */
import { requirementsOf } from '../model/requirements.ts';
import { faultKinds, type Injection, kindOf } from '../table.ts';

/** Lines for the shell. A restart needs no healing. */
export interface FaultLines {
  readonly run: string;
  readonly heal?: string | undefined;
}

export interface FaultCommands {
  readonly kinds: ReadonlyMap<string, FaultLines>;
  /** Why a ready-made set lacks a kind, and what to do instead. */
  readonly whyMissing?: Readonly<Record<string, string>>;
  /** How long each of these may take: a command, its effect, and the return of a member. */
  readonly withinMs: number;
}

/** Long enough for a pod to be scheduled again. */
export const withinDefaultMs = 60_000;

export const noCommands: FaultCommands = { kinds: new Map(), withinMs: withinDefaultMs };

/** Returns why these commands cannot carry out a fault, or null if they can. */
export function remoteProblem(command: Injection, { kinds, whyMissing }: FaultCommands): string | null {
  const { type } = command;
  const remoteKinds = faultKinds.flatMap((kind) => (kind.worksRemotely ? kind.type : []));
  if (!remoteKinds.includes(type))
    return `a cluster that runs elsewhere takes only ${remoteKinds.join(', ')}, not ${type}`;
  const flag = flagBeyondCommands(command);
  if (flag !== null) return `${type} on a cluster that runs elsewhere does not support this flag: leave out ${flag}`;
  const advice = whyMissing?.[type] ?? 'name one with --faults or cluster.faults';
  if (!kinds.has(type)) return `there is no command for ${type} on a cluster that runs elsewhere: ${advice}`;
  return command.type === 'partition' && command.partition.type !== 'isolate'
    ? 'the command for partition cuts off one member: use --isolate NAME'
    : null;
}

function flagBeyondCommands(command: Injection): string | null {
  if (command.flapMs !== undefined) return '--flap';
  if ('mode' in command && (command.mode ?? 'hold') !== 'hold') return '--mode';
  return requirementsOf(kindOf(command).requires, command).find(({ flag }) => flag !== undefined)?.flag ?? null;
}
