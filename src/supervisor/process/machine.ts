/**
 * The lifecycle of one supervised process as a pure state machine: inputs in, effects out. The shell (process.ts)
 * executes the effects in order and feeds back the results.
 *
 * Invariant: while any part of the process is alive, the machine waits for an input that is sure to come: the exit of
 * the leader, a timeout, or a survey result. So every living process has an owner. While the machine waits to start,
 * nothing is alive. The exception is a process that survives SIGKILL because it belongs to another user, is traced, or
 * sleeps in the kernel. It is reported and abandoned, because a supervisor that waited for it would never exit.
 *
 * The leader is the shell that the supervisor spawned. Leftovers are the processes of the instance that still run once
 * the leader is gone: the rest of its process group, and strays that left the group but carry the instance's tag.
 * During a stop, the leader's exit is reported only after the programs behind it have exited (stop-group.ts).
 */
import { unreachable } from '../../base/assert.ts';

export type Signal = 'SIGINT' | 'SIGTERM' | 'SIGHUP' | 'SIGQUIT' | 'SIGUSR1' | 'SIGUSR2' | 'SIGKILL';

/** How a leader exited: by code or by signal. A spawn failure has code 126, or 127 if a file is missing. */
export interface Exit {
  readonly code: number | null;
  readonly signal: string | null;
  /** Why it could not be spawned. Absent if it has run. */
  readonly failure?: string;
}

/** Describes an exit in foreman's words. */
export function describeExit(exit: Exit): string {
  if (exit.failure !== undefined) return `cannot start: ${exit.failure}`;
  return exit.signal === null ? `exited with code ${exit.code}` : `terminated by ${exit.signal}`;
}

/** What follows when an instance is over: the process stays down, starts again, or waits for its dependencies. */
type Next = 'rest' | 'start' | 'wait';

export type State =
  /**
   * Nothing is alive. `retry`: the process exited by itself and has not been stopped since, so its restart policy may
   * act. `isStoppedAfterExit`: it exited by itself, and has been stopped since.
   */
  | { readonly type: 'idle'; readonly retry: boolean; readonly isStoppedAfterExit?: true }
  /** Nothing is alive. The process starts when its dependencies are ready, or after its restart delay. */
  | { readonly type: 'waiting'; readonly for: 'dependencies' | 'delay' }
  | { readonly type: 'running' }
  /** The leader is alive and being stopped. `isQueued`: the signal waits for a `turn`, after its dependents exit. */
  | { readonly type: 'stopping'; readonly sent: Signal; readonly next: Next; readonly isQueued?: true }
  /** The leader has exited. Its leftovers are being found and terminated. */
  | {
      readonly type: 'sweeping';
      readonly exit: Exit;
      readonly next: Next;
      /** A stop has been requested. */
      readonly told: boolean;
      /** The last signal that the group and the strays got, or null if none. */
      readonly group: Signal | null;
      readonly strays: Signal | null;
      /** The grace period is running or over. */
      readonly graced: boolean;
      readonly surveysAfterKill: number;
    };

export type Input =
  | { readonly type: 'start' }
  /** The process is to start once its dependencies are ready. A `start` follows, or a `stop` if they never will be. */
  | { readonly type: 'hold' }
  /** The restart policy starts the process again after this delay. */
  | { readonly type: 'retry'; readonly delayMs: number }
  | { readonly type: 'delayElapsed' }
  /** Sends `signal`, and SIGKILL after the grace period. With `isQueued`, both wait for a `turn`, which must follow. */
  | { readonly type: 'stop'; readonly signal: Signal; readonly isQueued?: boolean }
  | { readonly type: 'restart'; readonly signal: Signal; readonly isQueued?: boolean }
  | { readonly type: 'turn' }
  /** Kills without a grace period. */
  | { readonly type: 'kill' }
  | { readonly type: 'exited'; readonly exit: Exit }
  | { readonly type: 'graceElapsed' }
  /** The result of a `survey`. `group`: the process group has a live member; `strays`: tagged processes outside it. */
  | { readonly type: 'surveyed'; readonly group: boolean; readonly strays: boolean };

export type Effect =
  /** Answered by exactly one `exited`, at once if the command cannot be spawned. */
  | { readonly type: 'spawn' }
  | { readonly type: 'signal'; readonly target: 'group' | 'strays'; readonly signal: Signal }
  /** Answered by `graceElapsed` unless disarmed first. Arming again restarts the period. */
  | { readonly type: 'armGrace' }
  /** The same after SIGKILL, with a period of its own. */
  | { readonly type: 'armLast' }
  | { readonly type: 'disarmGrace' }
  /** Answered by `delayElapsed` unless disarmed first. */
  | { readonly type: 'armDelay'; readonly delayMs: number }
  | { readonly type: 'disarmDelay' }
  /** Answered by exactly one `surveyed`: at once, or after a short delay. */
  | { readonly type: 'survey'; readonly delayed: boolean }
  /** The leader and all leftovers have exited. */
  | { readonly type: 'ended'; readonly exit: Exit }
  /** The leader has survived SIGKILL for a whole period. It may never report an exit. */
  | { readonly type: 'disown' }
  /** Leftovers have survived SIGKILL for `surveysAfterKillMax` surveys. They are reported and given up. */
  | { readonly type: 'abandoned' };

export interface Transition {
  readonly state: State;
  readonly effects: readonly Effect[];
}

/** Leftovers that survive SIGKILL for this many surveys are given up. That takes about two seconds. */
export const surveysAfterKillMax = 100;

export const idle: State = { type: 'idle', retry: false };

/** Makes one transition. An input that means nothing in a state changes nothing. */
export function step(state: State, input: Input): Transition {
  switch (state.type) {
    case 'idle':
      return stepIdle(state, input);
    case 'waiting':
      return stepWaiting(state, input);
    case 'running':
      return stepRunning(state, input);
    case 'stopping':
      return stepStopping(state, input);
    case 'sweeping':
      return stepSweeping(state, input);
    default:
      return unreachable(state);
  }
}

type StateOf<T extends State['type']> = Extract<State, { type: T }>;

function same(state: State): Transition {
  return { state, effects: [] };
}

function started(before: readonly Effect[]): Transition {
  return { state: { type: 'running' }, effects: [...before, { type: 'spawn' }] };
}

function stepIdle(state: StateOf<'idle'>, input: Input): Transition {
  switch (input.type) {
    case 'start':
    case 'restart':
      return started([]);
    case 'hold':
      return same({ type: 'waiting', for: 'dependencies' });
    case 'retry':
      if (!state.retry) return same(state);
      return { state: { type: 'waiting', for: 'delay' }, effects: [{ type: 'armDelay', delayMs: input.delayMs }] };
    case 'stop':
    case 'kill':
      return same(state.retry ? { type: 'idle', retry: false, isStoppedAfterExit: true } : state);
    case 'exited':
    case 'turn':
    case 'graceElapsed':
    case 'surveyed':
    case 'delayElapsed':
      return same(state);
    default:
      return unreachable(input);
  }
}

function stepWaiting(state: StateOf<'waiting'>, input: Input): Transition {
  const disarm: readonly Effect[] = state.for === 'delay' ? [{ type: 'disarmDelay' }] : [];
  switch (input.type) {
    case 'start':
      return started(disarm);
    case 'restart':
    case 'delayElapsed':
      // A process that waits for its dependencies keeps waiting.
      return state.for === 'delay' ? started(disarm) : same(state);
    case 'stop':
    case 'kill':
      return { state: idle, effects: disarm };
    case 'hold':
      return { state: { type: 'waiting', for: 'dependencies' }, effects: disarm };
    case 'retry':
    case 'exited':
    case 'turn':
    case 'graceElapsed':
    case 'surveyed':
      return same(state);
    default:
      return unreachable(input);
  }
}

function stepRunning(state: StateOf<'running'>, input: Input): Transition {
  switch (input.type) {
    case 'stop':
    case 'restart': {
      const next = input.type === 'restart' ? 'start' : 'rest';
      if (input.isQueued === true) return same({ type: 'stopping', sent: input.signal, next, isQueued: true });
      return asked(input.signal, next);
    }
    case 'kill':
      return {
        state: { type: 'stopping', sent: 'SIGKILL', next: 'rest' },
        effects: [{ type: 'signal', target: 'group', signal: 'SIGKILL' }, { type: 'armLast' }],
      };
    case 'exited':
      return leaderGone(input.exit, null, 'rest');
    case 'start':
    case 'hold':
    case 'retry':
    case 'delayElapsed':
    case 'turn':
    case 'graceElapsed':
    case 'surveyed':
      return same(state);
    default:
      return unreachable(input);
  }
}

function asked(signal: Signal, next: Next): Transition {
  return {
    state: { type: 'stopping', sent: signal, next },
    effects: [{ type: 'signal', target: 'group', signal }, { type: 'armGrace' }],
  };
}

function stepStopping(state: StateOf<'stopping'>, input: Input): Transition {
  switch (input.type) {
    case 'turn':
      return state.isQueued ? asked(state.sent, state.next) : same(state);
    case 'kill':
    case 'graceElapsed': {
      if (state.sent === 'SIGKILL') return input.type === 'kill' ? same({ ...state, next: 'rest' }) : survivedKill();
      return {
        state: { type: 'stopping', sent: 'SIGKILL', next: input.type === 'kill' ? 'rest' : state.next },
        effects: [{ type: 'signal', target: 'group', signal: 'SIGKILL' }, { type: 'armLast' }],
      };
    }
    case 'start':
    case 'hold':
    case 'restart':
      return same({ ...state, next: nextAfter(input, state.next) });
    case 'stop':
      return same({ ...state, next: 'rest' });
    case 'exited':
      return leaderGone(input.exit, state.isQueued ? null : state.sent, state.next, true);
    case 'surveyed':
    case 'retry':
    case 'delayElapsed':
      return same(state);
    default:
      return unreachable(input);
  }
}

/** Returns what follows if a stopping process gets this input. A pending wait for dependencies is kept. */
function nextAfter({ type }: Extract<Input, { type: 'start' | 'hold' | 'restart' }>, next: Next): Next {
  if (type === 'hold') return 'wait';
  return type === 'restart' && next === 'wait' ? 'wait' : 'start';
}

/** Treats a leader that survives SIGKILL as a leftover. It still has its ports and files, so it is not replaced. */
function survivedKill(): Transition {
  const { state, effects } = leaderGone({ code: null, signal: 'SIGKILL' }, 'SIGKILL', 'rest');
  return { state, effects: [{ type: 'disown' }, ...effects] };
}

function stepSweeping(state: StateOf<'sweeping'>, input: Input): Transition {
  switch (input.type) {
    case 'surveyed':
      return surveyed(state, input);
    case 'kill':
    case 'graceElapsed':
      return {
        state: {
          ...state,
          group: 'SIGKILL',
          strays: 'SIGKILL',
          graced: true,
          next: input.type === 'kill' ? 'rest' : state.next,
          told: state.told || input.type === 'kill',
        },
        effects: [
          { type: 'disarmGrace' },
          { type: 'signal', target: 'group', signal: 'SIGKILL' },
          { type: 'signal', target: 'strays', signal: 'SIGKILL' },
        ],
      };
    case 'start':
    case 'hold':
    case 'restart':
      return same({ ...state, next: nextAfter(input, state.next) });
    case 'stop':
      return same({ ...state, next: 'rest', told: true });
    case 'turn':
    case 'exited':
    case 'retry':
    case 'delayElapsed':
      return same(state);
    default:
      return unreachable(input);
  }
}

function leaderGone(exit: Exit, sent: Signal | null, next: Next, told = sent !== null): Transition {
  const strays = sent === 'SIGKILL' ? 'SIGKILL' : null;
  return {
    state: {
      type: 'sweeping',
      exit,
      next,
      told,
      group: sent,
      strays,
      graced: sent !== null,
      surveysAfterKill: 0,
    },
    effects: [{ type: 'survey', delayed: false }],
  };
}

function surveyed(state: StateOf<'sweeping'>, found: Extract<Input, { type: 'surveyed' }>): Transition {
  if (!found.group && !found.strays) return over(state, []);
  const killing = state.group === 'SIGKILL';
  if (killing && state.surveysAfterKill >= surveysAfterKillMax) return over(state, [{ type: 'abandoned' }]);

  const effects: Effect[] = [];
  const signal = killing ? 'SIGKILL' : 'SIGTERM';
  // A group that was already signalled keeps its grace period, because a second signal could interrupt a clean
  // shutdown. If that signal was not SIGTERM, the group is signalled again: a shell's background jobs ignore SIGINT,
  // for example. SIGKILL is repeated, because it misses processes forked in the meantime.
  const tellGroup = found.group && (killing || state.group !== 'SIGTERM');
  const tellStrays = found.strays && (killing || state.strays !== 'SIGTERM');
  if (tellGroup) effects.push({ type: 'signal', target: 'group', signal });
  if (tellStrays) effects.push({ type: 'signal', target: 'strays', signal });
  if (!state.graced) effects.push({ type: 'armGrace' });
  effects.push({ type: 'survey', delayed: true });
  return {
    state: {
      ...state,
      group: tellGroup ? signal : state.group,
      strays: tellStrays ? signal : state.strays,
      graced: true,
      surveysAfterKill: killing ? state.surveysAfterKill + 1 : 0,
    },
    effects,
  };
}

function over(state: StateOf<'sweeping'>, before: readonly Effect[]): Transition {
  const effects: readonly Effect[] = [...before, { type: 'disarmGrace' }, { type: 'ended', exit: state.exit }];
  switch (state.next) {
    case 'rest':
      return { state: { type: 'idle', retry: !state.told }, effects };
    case 'start':
      return started(effects);
    case 'wait':
      return { state: { type: 'waiting', for: 'dependencies' }, effects };
    default:
      return unreachable(state.next);
  }
}
