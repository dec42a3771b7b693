/** A declared cluster without processes. A test sets its faults and roles, and advances its clock. */

import type { ObservedRun } from '../../../../src/chaos/runner/faults/observed-run.ts';
import { groupIn } from '../../../../src/faults/model/target-resolver.ts';
import { planFaults } from '../../../../src/faults/planning/all-target.ts';
import { healthyRun } from '../../../../src/faults/planning/dry-run.ts';
import { targetsOf } from '../../../../src/faults/planning/plan.ts';
import { isInjection } from '../../../../src/faults/table.ts';
import type { ClusterTraits } from '../../../../src/supervisor/config/clusters.ts';
import type {
  FaultFacts,
  MemberFacts,
  Observation,
  ProcessFacts,
  RunEvent,
} from '../../../../src/supervisor/observe/model.ts';
import type { Observer, RoleListener } from '../../../../src/supervisor/observe/observer.ts';
import type { Participant } from '../../../../src/supervisor/participant.ts';
import { faultOf } from '../../../support/faults/fault-words.ts';
import { liveProcess } from '../../../support/faults/participants.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { facts, member } from '../../../ui/observations.ts';

/** A member whose name begins with `learner` or `witness` is one. */
export function membersOf(
  cluster: string,
  names: readonly string[],
  traits: Partial<ClusterTraits> = {},
): Participant[] {
  const declared = { mayBeRaft: true, hasCommit: false, isPersistent: true, ...traits };
  return names.map((name) => {
    const memberKind = (['learner', 'witness'] as const).find((kind) => name.startsWith(kind));
    return liveProcess(name, { cluster, declared, ...(memberKind && { memberKind }) });
  });
}

/** Plans a fault as a run would. Returns one fault for each process of a group. */
export function faultsOf(words: string, participants: readonly Participant[], injectedMs = 0): readonly FaultFacts[] {
  const command = faultOf(words);
  const live = healthyRun(participants, () => participants.map(({ name }) => name));
  const plans = isInjection(command) ? planFaults(command, live, { below: () => 0 }) : null;
  if (!plans?.ok) throw new Error(`cannot plan ${words}: ${plans?.error}`);
  const [group] = targetsOf(command).flatMap((target) => groupIn(target) ?? []);
  return plans.value.map(({ command: injection, targets, links = [], text }) => ({
    id: `${words} ${targets} ${injectedMs}`,
    type: injection.type,
    command: words,
    injection,
    text,
    targets,
    links: links.map(({ from, to, cut = false }) => ({ from, to, cut, loss: 0, delayMs: 0 })),
    ...(injection.flapMs !== undefined && { isFlapping: true }),
    delayMs: null,
    injectedMs,
    effectiveMs: injectedMs,
    healsMs: injection.forMs === undefined ? null : injectedMs + injection.forMs,
    ...(group && { share: group.share }),
  }));
}

/** Its cluster is called kv, and its first member leads in term 1. */
export class FakeCluster {
  readonly clock = new ManualClock();
  readonly participants: readonly Participant[];
  /** The connections that have passed the relay. */
  calls = [{ caller: 'a', server: 'b', connections: 1 }];
  #processes: readonly ProcessFacts[];
  #faults: readonly FaultFacts[] = [];
  #events: readonly RunEvent[] = [];
  #leader: string | null = null;
  #term = 0;
  readonly #followers = new Set<(event: RunEvent) => void>();
  readonly #subscribers = new Set<() => void>();
  readonly #roleListeners = new Set<RoleListener>();

  constructor(names: readonly string[] = ['a', 'b', 'c'], traits: Partial<ClusterTraits> = {}) {
    this.participants = membersOf('kv', names, traits);
    const reported = { clusterId: 'kv', source: 'http', role: 'follower', term: 1 } as const;
    this.#processes = names.map((name, at) => facts(at, { name, member: member(at, { ...reported, memberId: name }) }));
  }

  /** The parts of a run that the checks of clusters use. */
  get run(): ObservedRun & { readonly observer: Observer } {
    const listen =
      <Listener>(listeners: Set<Listener>) =>
      (listener: Listener) => {
        listeners.add(listener);
        return () => void listeners.delete(listener);
      };
    const observer = {
      observation: () => this.#observation,
      poll: async () => this.#observation,
      pollRoles: async () => this.#observation,
      follow: listen(this.#followers),
      subscribe: listen(this.#subscribers),
      followRoles: listen(this.#roleListeners),
    } as unknown as Observer;
    const { participants } = this;
    return { participants, observer, supervisor: { processes: [] }, faults: { faults: () => this.#faults } };
  }

  get #observation(): Observation {
    const clusters = [{ name: 'kv', leader: this.#leader, rivals: [] }];
    const rest = { atMs: this.clock.now(), startedMs: 0, links: [], events: this.#events, messages: [] };
    return { ...rest, clusters, calls: this.calls, processes: this.#processes, faults: this.#faults };
  }

  /** A killed member stays down after the heal, until `set` says otherwise. */
  inject(words: string): void {
    for (const fault of faultsOf(words, this.participants, this.clock.now())) {
      this.#faults = [...this.#faults, fault];
      this.emit({ type: 'fault-injected', atMs: this.clock.now(), fault });
      if (fault.type !== 'kill') continue;
      for (const name of fault.targets) this.set(name, { role: null }, { state: 'stopped', ready: false });
      if (fault.targets.includes(this.#leader ?? '')) this.loseLeader();
    }
  }

  heal(): void {
    const faults = this.#faults;
    this.#faults = [];
    for (const { id, command } of faults) this.emit({ type: 'fault-healed', atMs: this.clock.now(), id, command });
  }

  elect(to: string): void {
    const [from, term] = [this.#leader, ++this.#term];
    this.#leader = to;
    this.set(to, { role: 'leader', term });
    this.emit({ type: 'leader-changed', atMs: this.clock.now(), cluster: 'kv', from, to, term, downtimeMs: null });
  }

  loseLeader(): void {
    const from = this.#leader ?? '';
    this.#leader = null;
    this.emit({ type: 'leader-lost', atMs: this.clock.now(), cluster: 'kv', from, term: this.#term });
  }

  /** Changes what a member reports. It runs and is ready, unless `process` says otherwise. */
  set(name: string, reported: Partial<MemberFacts>, process: Partial<ProcessFacts> = {}): void {
    this.#processes = this.#processes.map((one) =>
      one.name !== name || one.member === null
        ? one
        : { ...one, state: 'running', ready: true, ...process, member: { ...one.member, ...reported } },
    );
    const { role = null, term = null } = this.#processes.find((one) => one.name === name)?.member ?? {};
    const times = {
      askedMs: this.clock.now() - performance.timeOrigin,
      heardMs: this.clock.now() - performance.timeOrigin,
    };
    const sample = {
      process: name,
      cluster: 'kv',
      leads: role === 'leader',
      campaigns: role === 'candidate',
      term,
      ...times,
    };
    if (role !== null) for (const listener of this.#roleListeners) listener.onSample(sample);
    for (const subscriber of this.#subscribers) subscriber();
  }

  emit(event: RunEvent): void {
    this.#events = [...this.#events, event];
    for (const follower of this.#followers) follower(event);
    for (const subscriber of this.#subscribers) subscriber();
  }
}
