/** Resolves the targets of a fault to processes at injection time. Pure. */

import type { Random } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { etcdCluster } from '../../supervisor/config/clusters.ts';
import {
  canLead,
  clusterNames,
  declaredClusters,
  electorateAmong,
  isClient,
  isEtcd,
  isInCluster,
  isVoter,
} from '../../supervisor/participant.ts';
import { isAwake, type LiveParticipant } from './live-state.ts';
import { parseUse, type Use, usedMember } from './used-member.ts';

/** The name of a process, or one of the `roleTargets`, or `leader:CLUSTER`, `follower:CLUSTER` or `used-by:NAME`. */
export type Target = string;

/**
 * Words that stand for a member of the main cluster: the one that `clusterctl.yaml` declares, or else that of the
 * etcds. Without a cluster, `random` is any process. A process with such a name has priority.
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
  const role = roleTargets.find((candidate) => candidate === word);
  return role === undefined ? null : { role, cluster };
}

/** Words that stand for several members of the main cluster, or with `:NAME` of that cluster. A process with such a name has priority. */
export const groupTargets = ['all', 'majority', 'minority'] as const;

export interface GroupTarget extends Pick<RoleTarget, 'cluster'> {
  readonly share: (typeof groupTargets)[number];
}

/** Returns what a target such as `all` or `minority:etcd` stands for, or null if it is none of these. */
export function groupIn(target: Target): GroupTarget | null {
  const [, word = target, cluster = null] = /^(\w+):(.+)$/.exec(target) ?? [];
  const share = groupTargets.find((candidate) => candidate === word);
  return share === undefined ? null : { share, cluster };
}

export const needsRelay = 'start the run with --links, or startCluster({ links: true })';

export class TargetResolver {
  /** All participants but clients, which only faults on links can name. */
  readonly #targets: readonly LiveParticipant[];
  readonly everybody: readonly LiveParticipant[];
  readonly #random: Random;

  constructor(participants: readonly LiveParticipant[], random: Random) {
    this.#targets = participants.filter((participant) => !isClient(participant));
    this.everybody = participants;
    this.#random = random;
  }

  /** Returns the process that is meant, whatever it is. */
  process(target: Target): Result<LiveParticipant, string> {
    const named = this.#targets.find(({ name }) => name === target);
    if (named !== undefined) return ok(named);
    const role = roleIn(target);
    if (role !== null) return this.#byRole(role);
    const use = parseUse(target);
    if (use !== null) return this.#usedBy(use);
    if (this.groupOf(target) !== null) return err(`${target} stands for several processes: name one`);
    const [member, other] = this.#targets.filter(({ etcd }) => etcd?.name === target);
    if (member !== undefined)
      return other === undefined
        ? ok(member)
        : err(`${member.name} and ${other.name} are both called ${target}: name one of them`);
    const processes = this.#targets.flatMap(({ name, isService }) => (isService ? [] : name));
    const services = this.#targets.flatMap(({ name, isService }) => (isService ? name : []));
    const known = `processes: ${processes.join(', ')}${services.length === 0 ? '' : `; services: ${services.join(', ')}`}`;
    return err(`there is no process ${target} (${known}; or leader, follower, random)`);
  }

  /** Resolves one end of a link: a process, a client, all instances of an entry, for `etcd` all members, or one of the `groupTargets`. */
  ends(target: Target): Result<readonly LiveParticipant[], string> {
    const named = this.everybody.filter(({ name }) => name === target);
    if (named.length > 0) return ok(named);
    const instances = this.#targets.filter(({ entry }) => entry === target);
    if (instances.length > 0) return ok(instances);
    if (target === 'etcd' && this.members().length > 0) return ok(this.members());
    const group = this.groupOf(target);
    if (group !== null) return this.group(group);
    const found = this.process(target);
    return found.ok ? ok([found.value]) : found;
  }

  /** Like `groupIn`, but null if a participant or an entry has this name. */
  groupOf(target: Target): GroupTarget | null {
    const isTaken = this.everybody.some(({ name, entry, etcd }) => [name, entry, etcd?.name].includes(target));
    return isTaken ? null : groupIn(target);
  }

  /**
   * Returns the members that are meant, whether they run or not. The minority is the most that the cluster can lose. It takes
   * members that are down first, then witnesses, and the leader last. The majority is a quorum of the others. Neither has learners or removed members.
   */
  group({ share, cluster: name }: GroupTarget): Result<readonly LiveParticipant[], string> {
    if (name === null && !this.hasCluster)
      return err(
        `there is no ${share}, because the run has no cluster: write ${share}:ENTRY, or declare clusters in clusterctl.yaml`,
      );
    const cluster = name === null ? this.mainCluster() : this.clusterOrEntry(name);
    if (!cluster.ok || share === 'all') return cluster;
    const { voters, outside, unstarted, quorum } = electorateAmong(cluster.value);
    const size = voters.length + outside;
    const rankOf = (member: LiveParticipant) =>
      isAwake(member) ? (member.role === 'leader' ? 3 : canLead(member) ? 2 : 1) : 0;
    const ranked = voters.toReversed().sort((a, b) => rankOf(a) - rankOf(b));
    if (share === 'minority' && size === quorum)
      return err(
        `a cluster of ${size} has no minority, because it needs every member: use 3 or more, or name a member`,
      );
    const spare = size - quorum - unstarted;
    if (share === 'minority' && spare <= 0)
      return err(
        `${unstarted} of the ${size} voters ${unstarted === 1 ? 'was' : 'were'} not started, so the quorum needs all others: start more, or name a member`,
      );
    if (share === 'majority' && voters.length < quorum)
      return err(
        `only ${voters.length} of the ${size} voters belong to this run, but a majority is ${quorum}: name the members`,
      );
    const chosen = share === 'minority' ? ranked.slice(0, spare) : ranked.slice(-quorum);
    return ok(voters.filter((member) => chosen.includes(member)));
  }

  /** Returns the members of the cluster with this name, or else the instances of the entry. */
  clusterOrEntry(name: string): Result<readonly LiveParticipant[], string> {
    const instances = this.#targets.filter(({ entry, process }) => entry === name && process !== undefined);
    if (instances.length > 0 && !clusterNames(this.#targets).includes(name)) return ok(instances);
    const cluster = this.#clusterCalled(name);
    if (cluster.ok || name === etcdCluster) return cluster;
    const entries = this.#targets.flatMap(({ entry, process }) => (process === undefined ? [] : entry));
    const known = new Set([...clusterNames(this.#targets), ...entries]);
    return err(`there is no cluster or entry ${name} (there are: ${[...known].join(', ')})`);
  }

  /** Returns the etcd that is meant, whether it runs or not. */
  member(target: Target): Result<LiveParticipant, string> {
    const found = this.process(target);
    if (!found.ok || isEtcd(found.value)) return found;
    const names = this.members().map(({ name }) => name);
    const others = [...names, ...(found.value.cluster === undefined ? [] : [`or leader:${etcdCluster}`])].join(', ');
    return err(
      `${found.value.name} is not an etcd member${names.length === 0 ? ', and the run has none' : ` (members: ${others})`}`,
    );
  }

  /** Like `member`, but it may also belong to a declared cluster. */
  anyMember(target: Target): Result<LiveParticipant, string> {
    const found = this.process(target);
    return found.ok && isInCluster(found.value) ? found : this.member(target);
  }

  /** Returns the name of the member that `--ask` names, if it can respond and is in the cluster of `name`. */
  asked(target: Target, name: string): Result<string, string> {
    const found = this.anyMember(target);
    if (!found.ok) return found;
    const asked = found.value.name;
    if (!this.clusterOf(name).includes(found.value)) return err(`--ask: ${asked} is not in the cluster of ${name}`);
    return isAwake(found.value) ? ok(asked) : err(`--ask: ${asked} is not running`);
  }

  /** Returns the process that is meant, if it runs. It may be paused. */
  running(target: Target): Result<LiveParticipant, string> {
    const found = this.process(target);
    return !found.ok || found.value.state === 'running' ? found : err(`${found.value.name} is not running`);
  }

  /** Returns the name of the target etcd, if it can respond. */
  awakeMember(target: Target): Result<string, string> {
    const found = this.member(target);
    if (!found.ok) return found;
    return isAwake(found.value) ? ok(found.value.name) : err(`${found.value.name} is not running`);
  }

  /** Returns the name of the etcd that is meant, if the others are a quorum without it, or the fault is forced. */
  expendable(target: Target, isForced: boolean): Result<string, string> {
    const found = this.member(target);
    return found.ok ? this.#unlessNeeded(found.value.name, isForced) : found;
  }

  #unlessNeeded(name: string, isForced: boolean): Result<string, string> {
    const { size, quorum, others, elsewhere } = this.#without(name);
    return isForced || others.length + elsewhere >= quorum
      ? ok(name)
      : err(
          `without ${name}, ${others.length + elsewhere} of ${size} members run, but a quorum is ${quorum}: start the others first`,
        );
  }

  /** Like `expendable` for a member of any cluster, but another member must also reach a quorum, which a membership change needs. */
  removable(target: Target, isForced: boolean): Result<string, string> {
    const member = this.anyMember(target);
    const found = member.ok ? this.#unlessNeeded(member.value.name, isForced) : member;
    if (!found.ok || isForced) return found;
    const { quorum, others, elsewhere } = this.#without(found.value);
    return others.some(
      ({ cutFrom }) => others.filter((other) => cutFrom?.has(other.name) !== true).length + elsewhere >= quorum,
    )
      ? found
      : err(`without ${found.value}, no member reaches a quorum: heal the links between the others first`);
  }

  /** `elsewhere` is the number of voters outside the run that have started, and so count as running. */
  #without(name: string) {
    const { voters, outside, unstarted, quorum } = electorateAmong(this.clusterOf(name));
    const others = voters.filter((member) => member.name !== name && isAwake(member));
    return { size: voters.length + outside, quorum, others, elsewhere: outside - unstarted };
  }

  /** Returns the etcds. */
  members(): readonly LiveParticipant[] {
    return this.#targets.filter(isEtcd);
  }

  /** Returns the processes that run and are not paused, whatever they are. */
  awake(): readonly LiveParticipant[] {
    return this.#targets.filter((participant) => participant.process !== undefined && isAwake(participant));
  }

  /** Returns all members of the cluster that this one belongs to, in the order of the processes. */
  clusterOf(name: string): readonly LiveParticipant[] {
    const own = this.#targets.find((participant) => participant.name === name);
    if (own?.cluster !== undefined && !isEtcd(own)) return this.#membersOf(own.cluster);
    // Members that have not reported a cluster id belong to the only cluster there is.
    if (this.#etcdClusterCount() < 2) return this.members();
    return this.members().filter(
      (member) => member === own || (member.clusterId !== undefined && member.clusterId === own?.clusterId),
    );
  }

  /** Returns the members of the only etcd cluster. */
  cluster(): Result<readonly LiveParticipant[], string> {
    if (this.members().length === 0)
      return err('the run has no etcd cluster: start it with --members 3, or add etcd to the Procfile');
    const count = this.#etcdClusterCount();
    return count < 2 ? ok(this.members()) : err(`there are ${count} clusters: name the members`);
  }

  #etcdClusterCount(): number {
    return new Set(this.members().flatMap(({ clusterId }) => clusterId ?? [])).size;
  }

  /** Returns the members of the cluster that the `roleTargets` are about. */
  mainCluster(): Result<readonly LiveParticipant[], string> {
    const names = declaredClusters(this.#targets);
    const [only = etcdCluster] = names;
    if (names.length < 2) return this.#clusterCalled(only);
    return err(
      `the run has several clusters (${names.join(', ')}): name a member or a cluster, as in leader:${only} or all:${only}`,
    );
  }

  /** Whether any process is a member of a cluster. */
  get hasCluster(): boolean {
    return this.#targets.some(isInCluster);
  }

  #membersOf(name: string): readonly LiveParticipant[] {
    return this.#targets.filter(({ cluster }) => cluster === name);
  }

  #clusterCalled(name: string): Result<readonly LiveParticipant[], string> {
    if (name === etcdCluster) return this.cluster();
    const known = clusterNames(this.#targets);
    if (known.includes(name)) return ok(this.#membersOf(name));
    return err(
      `there is no cluster ${name} (${known.length === 0 ? 'clusterctl.yaml can declare one' : `clusters: ${known.join(', ')}`})`,
    );
  }

  /** Returns a warning if the target is `used-by:NAME`, and several members fit it. Otherwise returns null. */
  doubtAbout(target: Target): string | null {
    const use = parseUse(target);
    const used = use === null ? null : usedMember(use, this.everybody);
    return used?.ok ? used.value.doubt : null;
  }

  #usedBy(use: Use): Result<LiveParticipant, string> {
    if (this.everybody.some(({ name, relay }) => name === use.user && relay === undefined))
      return err(`${use.target} needs the relay: ${needsRelay}`);
    const used = usedMember(use, this.everybody);
    return used.ok ? ok(used.value.member) : used;
  }

  #byRole({ role, cluster: name }: RoleTarget): Result<LiveParticipant, string> {
    if (role === 'random' && !this.hasCluster)
      return this.#anyOf(this.awake(), 'no process is running: start one, or heal the active faults');
    if (name === null && !this.hasCluster)
      return err(
        `there is no ${role}, because the run has no cluster: name a process, or declare clusters in clusterctl.yaml`,
      );
    const cluster = name === null ? this.mainCluster() : this.#clusterCalled(name);
    if (!cluster.ok) return cluster;
    const running = cluster.value.filter(isAwake);
    if (role === 'random') return this.#anyOf(running, 'no member is running: start one, or heal the active faults');
    const voters = running.filter((candidate) => isVoter(candidate) && candidate.role === role);
    const member = voters.find(canLead) ?? voters[0];
    if (member !== undefined) return ok(member);
    return err(
      role === 'leader'
        ? 'the cluster has no leader: wait for an election, or name a member'
        : 'no follower is running: name a member instead',
    );
  }

  #anyOf(processes: readonly LiveParticipant[], ifNone: string): Result<LiveParticipant, string> {
    const chosen = processes.length === 0 ? undefined : processes[this.#random.below(processes.length)];
    return chosen === undefined ? err(ifNone) : ok(chosen);
  }
}
