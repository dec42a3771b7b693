/**
 * Derives starts and stops from the desired state, which is all that commands, reloads and file watches change. Pure.
 */
import { type DependencyState, decideStart, withDependencies } from './dependency-order.ts';
import type { Signal, State } from './process/machine.ts';
import type { Wish } from './process/wish.ts';

/** What the decision needs to know about a process. */
export interface Facts {
  readonly name: string;
  readonly dependsOn: readonly string[];
  readonly ports: readonly number[];
  readonly state: State;
  /** Its state as a dependency. */
  readonly asDependency: DependencyState;
  /** It is no longer in the files. */
  readonly isLeaving: boolean;
  readonly wish: Wish | null;
}

export type Action =
  | { readonly type: 'start' }
  /** The signal is sent when the processes in `after` have exited. After `restart`, the wish to run remains. */
  | { readonly type: 'stop' | 'restart'; readonly signal: Signal; readonly after: readonly string[] }
  | { readonly type: 'hold'; readonly for: readonly string[] }
  /** The process stays down, but its wish remains: it is held again when those in `because` come back. */
  | { readonly type: 'give-up'; readonly because: readonly string[] };

/** Returns the next action for each process that needs one, by name. Apply them and repeat until none is left. */
export function reconcile(
  processes: readonly Facts[],
  downServices: readonly string[] = [],
): ReadonlyMap<string, Action> {
  const states = new Map(processes.map((process) => [process.name, process.asDependency]));
  for (const name of downServices) states.set(name, 'coming');
  const leaving = processes.filter((process) => process.isLeaving && isAlive(process.state));
  const endsAfter = endOrder(processes);

  const actionOf = ({ name, state, wish, dependsOn, ports }: Facts): Action | null => {
    if (wish === null) return null;
    if (wish.type === 'stop') return { type: 'stop', signal: wish.signal, after: endsAfter(name) };
    if (state.type === 'running') return { type: 'restart', signal: wish.signal, after: endsAfter(name) };
    const needed = [...dependsOn, ...wish.also].filter((other) => !wish.without.includes(other));
    // A dependency outside the run blocks nothing.
    const decision = decideStart(needed, (other) => states.get(other) ?? 'ready');
    if (decision.type === 'never' && !isAlive(state))
      return wish.isGivenUp ? null : { type: 'give-up', because: decision.because };
    const inTheWay = leaving.filter((other) => other.ports.some((port) => ports.includes(port)));
    const awaited = [...(decision.type === 'wait' ? decision.for : []), ...inTheWay.map((other) => other.name)];
    if (awaited.length === 0 && !isAlive(state)) return { type: 'start' };
    return isHeld(state) ? null : { type: 'hold', for: awaited };
  };

  const actions = processes.flatMap((process) => {
    const action = actionOf(process);
    return action === null ? [] : [[process.name, action] as const];
  });
  // Giving up comes last, because another action may bring a dependency back.
  const others = actions.filter(([, { type }]) => type !== 'give-up');
  return new Map(others.length > 0 ? others : actions);
}

/** Returns a function that lists what must exit before a process is stopped: its stopping transitive dependents. */
function endOrder(processes: readonly Facts[]): (name: string) => readonly string[] {
  const dependencies = new Map(processes.map((process) => [process.name, process.dependsOn]));
  const needs = new Map(
    processes
      .filter(
        ({ dependsOn, state, wish }) =>
          dependsOn.length > 0 && isAlive(state) && (wish !== null || state.type !== 'running'),
      )
      .map(({ name, dependsOn }) => [name, withDependencies(dependencies, dependsOn)]),
  );
  // Two processes can need each other if they have their settings from different versions of the file.
  return (name) =>
    [...needs].flatMap(([other, needed]) => (needed.has(name) && !needs.get(name)?.has(other) ? other : []));
}

export function isAlive({ type }: State): boolean {
  return type !== 'idle' && type !== 'waiting';
}

/** Whether the process waits for its dependencies, or will once it has exited. */
function isHeld(state: State): boolean {
  return state.type === 'waiting' ? state.for === 'dependencies' : 'next' in state && state.next === 'wait';
}
