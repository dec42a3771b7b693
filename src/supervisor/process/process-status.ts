/** Describes a process for the control protocol. Pure. */
import type { Outcome, ProcessStatus } from '../control/protocol.ts';
import type { Exit, State } from './machine.ts';
import type { ProcessSpec } from './spec.ts';
import type { Wish } from './wish.ts';

/** What the status of a process is made of. */
export interface Described {
  readonly spec: ProcessSpec;
  readonly state: State;
  readonly wish: Wish | null;
  /** Nothing is alive or about to start, and all output has been read. */
  readonly isDown: boolean;
  readonly ready: boolean;
  readonly dormant?: boolean;
  readonly paused: boolean;
  readonly terminal: { readonly isOpen: boolean };
  /** 0 if the newest instance could not be started, and before the first start. */
  readonly programPid: number;
  readonly starts: number;
  /** When it was last started, and how it last ended. Null if it never was, or never has. */
  readonly startedAt: Date | null;
  readonly exit: Exit | null;
}

export function statusOf(process: Described, now: Date): ProcessStatus {
  const { spec, isDown, ready, paused, terminal, starts, startedAt, exit } = process;
  const { type } = process.state;
  const state = type === 'running' || type === 'waiting' ? type : isDown ? 'stopped' : 'stopping';
  const isUp = state === 'running' || state === 'stopping';
  return {
    name: spec.name,
    entry: spec.entry,
    state,
    ready,
    paused,
    tty: terminal.isOpen,
    pid: isUp && process.programPid !== 0 ? process.programPid : null,
    port: spec.port,
    ...(spec.ports !== undefined && { ports: spec.ports }),
    clientUrl: spec.endpoint?.url ?? null,
    endpoint: spec.endpoint,
    ...(spec.etcdName !== undefined && { etcdName: spec.etcdName }),
    startedAt: startedAt?.toISOString() ?? null,
    uptimeMs: !isUp || startedAt === null ? null : now.getTime() - startedAt.getTime(),
    restarts: Math.max(0, starts - 1),
    exit,
    outcome: outcomeOf(process),
    ...(process.dormant === true && { dormant: true }),
  };
}

/** Classifies the process's own exit. Null if it is alive, will restart, or was stopped without being done. */
export function outcomeOf({ spec, state, isDown, exit, wish }: Described): Outcome | null {
  if (!isDown || state.type !== 'idle' || exit === null) return null;
  if (state.retry) return isDone(spec, exit) ? 'done' : 'failed';
  return state.isStoppedAfterExit && wish?.type !== 'run' && isDone(spec, exit) ? 'done' : null;
}

/** Whether the process is meant to run: it has not been stopped, and is not a finished task. */
export function isWanted({ spec, state, exit }: Pick<Described, 'spec' | 'state' | 'exit'>): boolean {
  switch (state.type) {
    case 'idle':
      return state.retry && !isDone(spec, exit);
    case 'stopping':
      return state.next !== 'rest';
    case 'sweeping':
      return state.next !== 'rest' || (!state.told && !isDone(spec, state.exit));
    default:
      return true;
  }
}

/** Whether this exit means that a task has succeeded. */
export function isDone({ ready }: ProcessSpec, exit: Exit | null): boolean {
  const isTask = ready.type === 'started' || ready.type === 'finished';
  return isTask && exit?.code === 0;
}
