/** Finds out which processes the words of a fault mean at the moment when it is injected. Pure. */

import { unreachable } from '../base/assert.ts';
import type { Random } from '../base/ports.ts';
import { quorumOf } from '../base/quorum.ts';
import { err, ok, type Result } from '../base/result.ts';
import { etcdCluster } from '../supervisor/config/clusters.ts';
import { isAwake, isEtcd, type ProcessView } from './view.ts';

/** The name of a process, or one of the `roleTargets`, or `leader:CLUSTER`, `follower:CLUSTER` or `used-by:NAME`. */
export type Target = string;

/**
 * Words that stand for a member of the main cluster: the one that `clusterctl.yaml` declares, or else that of the etcds. Without a cluster,
 * `random` is any process. A process with such a name has priority.
 */
export const roleTargets = ['leader', 'follower', 'random'] as const;

export interface RoleTarget {
  readonly role: (typeof roleTargets)[number];
  /** The name of a declared cluster, or `etcd`. Null for the main cluster. */
  readonly cluster: string | null;
}

/** Returns what a target such as `leader` or `follower:db` stands for, or null if it is none of these. */
export function roleIn(target: Target): RoleTarget | null {
  const [, word = target, cluster = null] = /^(leader|follower):(.+)$/.exec(target) ?? [];
  const role = roleTargets.find((one) => one === word);
  return role === undefined ? null : { role, cluster };
}

/** Returns NAME if the target is `used-by:NAME`, which stands for the member that this process uses. Otherwise null. */
export function userIn(target: Target): string | null {
  return /^used-by:(.+)$/.exec(target)?.[1] ?? null;
}

export const needsRelay = 'start the run with --links, or startCluster({ links: true })';

export class TargetResolver {
  readonly #processes: readonly ProcessView[];
  /** The processes, and the clients beside the run. */
  readonly everybody: readonly ProcessView[];
  readonly #random: Random;

  constructor(processes: readonly ProcessView[], random: Random) {
    this.#processes = processes.filter(({ isClient }) => !isClient);
    this.everybody = processes;
    this.#random = random;
  }

  /** Returns the process that is meant, whatever it is. */
  process(target: Target): Result<ProcessView, string> {
    const named = this.#processes.find(({ name }) => name === target);
    if (named !== undefined) return ok(named);
    const role = roleIn(target);
    if (role !== null) return this.#byRole(role);
    const user = userIn(target);
    if (user !== null) return this.#usedBy(user);
    const [member, other] = this.#processes.filter(({ etcdName }) => etcdName === target);
    if (member !== undefined)
      return other === undefined
        ? ok(member)
        : err(`${member.name} and ${other.name} are both called ${target}: name one of them`);
    const names = this.#processes.map(({ name }) => name).join(', ');
    return err(`there is no process ${target} (processes: ${names}; or leader, follower, random)`);
  }

  /** Returns who is meant at one end of a link: a process, a client, all instances of an entry, or for `etcd` all members. */
  ends(target: Target): Result<readonly ProcessView[], string> {
    const named = this.everybody.filter(({ name }) => name === target);
    if (named.length > 0) return ok(named);
    const instances = this.#processes.filter(({ entry }) => entry === target);
    if (instances.length > 0) return ok(instances);
    if (target === 'etcd' && this.members().length > 0) return ok(this.members());
    const found = this.process(target);
    return found.ok ? ok([found.value]) : found;
  }

  /** Returns the etcd that is meant, whether it runs or not. */
  member(target: Target): Result<ProcessView, string> {
    const found = this.process(target);
    if (!found.ok || isEtcd(found.value)) return found;
    const names = this.members().map(({ name }) => name);
    const others = [...names, ...(found.value.member === null ? [] : [`or leader:${etcdCluster}`])].join(', ');
    return err(
      `${found.value.name} is no etcd${names.length === 0 ? ', nor is any other process' : ` (etcds: ${others})`}`,
    );
  }

  /** Returns the process that is meant, if it runs. It may be paused. */
  running(target: Target): Result<ProcessView, string> {
    const found = this.process(target);
    return !found.ok || found.value.state === 'running' ? found : err(`${found.value.name} does not run`);
  }

  /** Returns the name of the etcd that is meant, if it can answer. */
  awakeMember(target: Target): Result<string, string> {
    const found = this.member(target);
    if (!found.ok) return found;
    return isAwake(found.value) ? ok(found.value.name) : err(`${found.value.name} does not run`);
  }

  /** Returns the name of the etcd that is meant, if the others are a quorum without it, or the fault is forced. */
  expendable(target: Target, isForced: boolean): Result<string, string> {
    const found = this.member(target);
    if (!found.ok) return found;
    const { name } = found.value;
    const { size, quorum, others } = this.#without(name);
    return isForced || others.length >= quorum
      ? ok(name)
      : err(
          `without ${name}, ${others.length} of ${size} members run, but a quorum is ${quorum}: start the others first`,
        );
  }

  /** Like `expendable`, but one of the others must also reach a quorum, which is needed to change who belongs to the cluster. */
  removable(target: Target, isForced: boolean): Result<string, string> {
    const found = this.expendable(target, isForced);
    if (!found.ok || isForced) return found;
    const { quorum, others } = this.#without(found.value);
    return others.some(({ cutFrom }) => others.filter((one) => cutFrom?.has(one.name) !== true).length >= quorum)
      ? found
      : err(`without ${found.value}, no member reaches a quorum: heal the links between the others first`);
  }

  #without(name: string) {
    const cluster = this.clusterOf(name);
    const others = cluster.filter((one) => one.name !== name && isAwake(one));
    return { size: cluster.length, quorum: quorumOf(cluster.length), others };
  }

  /** Returns the etcds. */
  members(): readonly ProcessView[] {
    return this.#processes.filter(isEtcd);
  }

  /** Returns the processes that run and are not paused, whatever they are. */
  awake(): readonly ProcessView[] {
    return this.#processes.filter(isAwake);
  }

  /** Returns all members of the cluster that this one belongs to, in the order of the processes. */
  clusterOf(name: string): readonly ProcessView[] {
    const own = this.#processes.find((one) => one.name === name)?.member;
    if (own?.declared !== undefined) return this.#processes.filter(({ member }) => member?.cluster === own.cluster);
    const known = new Set(this.members().flatMap(({ member }) => (member?.cluster == null ? [] : [member.cluster])));
    // Members that do not name their cluster belong to the only one there is.
    if (known.size < 2) return this.members();
    const cluster = own?.cluster ?? null;
    return this.members().filter((one) => one.name === name || (cluster !== null && one.member?.cluster === cluster));
  }

  /** Returns the members of the only etcd cluster. */
  cluster(): Result<readonly ProcessView[], string> {
    const [first] = this.members();
    if (first === undefined) return err('no process is an etcd');
    const clusters = new Set(this.members().flatMap(({ member }) => (member?.cluster == null ? [] : [member.cluster])));
    return clusters.size < 2 ? ok(this.members()) : err(`there are ${clusters.size} clusters: name the members`);
  }

  /** Returns the members of the cluster that the `roleTargets` are about. */
  mainCluster(): Result<readonly ProcessView[], string> {
    const names = this.#declaredNames();
    const [only = etcdCluster] = names;
    if (names.length < 2) return this.#clusterCalled(only);
    return err(`there are the clusters ${names.join(', ')}: name a member, or say which one, as in leader:${only}`);
  }

  /** Whether any process is a member of a cluster. */
  get hasCluster(): boolean {
    return this.#processes.some(({ member }) => member !== null);
  }

  #declaredNames(): readonly string[] {
    return [
      ...new Set(
        this.#processes.flatMap(({ member }) => (member?.declared === undefined ? [] : (member.cluster ?? []))),
      ),
    ];
  }

  #clusterCalled(name: string): Result<readonly ProcessView[], string> {
    if (name === etcdCluster) return this.cluster();
    const declared = this.#declaredNames();
    if (declared.includes(name)) return ok(this.#processes.filter(({ member }) => member?.cluster === name));
    const known = [...declared, ...(this.members().length > 0 ? [etcdCluster] : [])];
    return err(
      `there is no cluster ${name} (${known.length === 0 ? 'clusterctl.yaml can declare one' : `clusters: ${known.join(', ')}`})`,
    );
  }

  /** Says so if the target is `used-by:NAME`, and that process uses several members. Otherwise returns null. */
  doubtAbout(target: Target): string | null {
    const user = this.everybody.find(({ name }) => name === userIn(target));
    const names = user === undefined ? [] : this.#membersUsedBy(user).map(({ name }) => name);
    if (names.length < 2) return null;
    return `${user?.name} uses several members (${names.join(', ')}), and ${target} is only the busiest: name each member in a fault of its own`;
  }

  #membersUsedBy({ relay }: ProcessView): readonly ProcessView[] {
    return relay?.used.flatMap((server) => this.members().filter(({ name }) => name === server)) ?? [];
  }

  #usedBy(name: string): Result<ProcessView, string> {
    const user = this.everybody.find((one) => one.name === name);
    if (user === undefined) return err(`used-by:${name}: there is no process ${name}`);
    if (user.relay === undefined) return err(`used-by:${name} needs the relay: ${needsRelay}`);
    const [member] = this.#membersUsedBy(user);
    return member === undefined
      ? err(`${name} has no open connection to a member at the addresses in its CLUSTERCTL_ENDPOINTS`)
      : ok(member);
  }

  #byRole({ role, cluster: name }: RoleTarget): Result<ProcessView, string> {
    if (role === 'random' && !this.hasCluster) return this.#anyOf(this.awake(), 'no process runs');
    const cluster = name === null ? this.mainCluster() : this.#clusterCalled(name);
    if (!cluster.ok) return cluster;
    const running = cluster.value.filter(isAwake);
    switch (role) {
      case 'leader': {
        const leader = running.find(({ member }) => member?.leads === true);
        return leader === undefined ? err('no member leads now: wait for an election, or name a member') : ok(leader);
      }
      case 'follower': {
        const follower = running.find(
          ({ member }) =>
            member?.leads === false && (member.declared === undefined || member.declared.role === 'follower'),
        );
        return follower === undefined ? err('no follower runs') : ok(follower);
      }
      case 'random':
        return this.#anyOf(running, 'no member runs');
      default:
        return unreachable(role);
    }
  }

  #anyOf(processes: readonly ProcessView[], ifNone: string): Result<ProcessView, string> {
    const chosen = processes.length === 0 ? undefined : processes[this.#random.below(processes.length)];
    return chosen === undefined ? err(ifNone) : ok(chosen);
  }
}
