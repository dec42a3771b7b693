/** What a fault kind can require of its targets and links, and the refusal if that is missing. Pure. */
import { isWithin } from '../../base/paths.ts';
import { hasContainers, hasDataFolder, type Participant } from '../../supervisor/participant.ts';
import type { Link } from './link-backend.ts';

interface TargetRequirement {
  isMet(target: Participant, all: readonly Participant[]): boolean;
  /** Completes a sentence that begins with the verb or the flag. */
  refusal(name: string, all: readonly Participant[]): string;
}

interface LinkRequirement {
  isMet(link: Link, ends: readonly Participant[]): boolean;
  /** `link` is a phrase such as "the link of web and db". */
  refusal(link: string): string;
}

export const inProcessRefusal = 'needs a process for each member, but they share one: leave out processes: false';

const targetRules = {
  supervised: {
    isMet: ({ process }) => process !== undefined,
    refusal: (name) => `works only on processes of the run, and ${name} runs outside it`,
  },
  process: {
    isMet: ({ process }) => process?.runtime !== 'in-process',
    refusal: () => inProcessRefusal,
  },
  uncontained: {
    isMet: (target) => !hasContainers(target),
    refusal: (name) =>
      `would hit only Docker's client, because ${name} runs a container: use kill, pause, stop, restart or a fault on its links`,
  },
  linux: {
    isMet: ({ process }) => process?.runtime === 'linux',
    refusal: () => 'works only on Linux: use another fault',
  },
  etcd: {
    isMet: ({ etcd }) => etcd !== undefined,
    refusal: (name) => `works only on etcd members, and ${name} is not one`,
  },
  bundled: {
    isMet: ({ etcd }) => etcd?.isBundled === true,
    refusal: (name) =>
      `works only on bundled etcd members, and ${name} is not a bundled member: name one, or start etcd with --etcd bundled`,
  },
  generated: {
    isMet: ({ etcd }) => etcd?.isGenerated === true,
    refusal: notGenerated,
  },
  removable: {
    isMet: ({ etcd, declared }) => etcd?.isGenerated === true || declared?.changesMembers === true,
    refusal: (name, all) => missingCommands('the commands remove and add', name, all) ?? notGenerated(name),
  },
  transferable: {
    isMet: ({ etcd, declared }) => etcd !== undefined || declared?.movesLeader === true,
    refusal: (name, all) =>
      missingCommands('the command moveLeader', name, all) ?? `works only on members, and ${name} is not one`,
  },
  data: {
    isMet: (target) => hasDataFolder(target) || target.etcd?.isBundled === true,
    refusal: (name) =>
      `needs the data folder of ${name}, which is not a bundled member: set \`data\` in clusterctl.yaml, as in data: $CLUSTERCTL_STATE_DIR/${name}`,
  },
  traceable: {
    isMet: ({ process, etcd }) => process?.runtime === 'linux' || etcd?.isBundled === true,
    refusal: (name) => `needs Linux to see the writes and syncs of ${name}: here it works only on bundled etcd members`,
  },
  unshared: {
    isMet: ({ name }, all) => sharersOf(name, all).length === 0,
    refusal: (name, all) =>
      `cannot see every sync, because ${name} shares its data folder with ${sharersOf(name, all).join(', ')}: give each process its own`,
  },
  disposable: {
    isMet: ({ process }) => process?.data?.isInStateDir !== false,
    refusal: (name) =>
      `can destroy data, and the data folder of ${name} is outside the run's state folder: move it below $CLUSTERCTL_STATE_DIR, or add --force`,
  },
  fsync: {
    isMet: (target) => target.etcd?.hasFsync !== false || hasDataFolder(target),
    refusal: (name) => `could lose all data, because ${name} makes no syncs: turn fsync on`,
  },
  tls: {
    isMet: ({ etcd }) => etcd?.hasTls === true,
    refusal: (name) => `needs certificates, and ${name} has none: start the cluster with tls`,
  },
} satisfies Record<string, TargetRequirement>;

function notGenerated(name: string): string {
  return `works only on the data of generated clusters, and ${name} is not a member of one: use clusterctl start --members 3`;
}

/** Returns null unless the process is a member of a declared cluster. */
function missingCommands(commands: string, name: string, all: readonly Participant[]): string | null {
  const { cluster, declared } = all.find((participant) => participant.name === name) ?? {};
  return declared === undefined ? null : `of ${name} needs ${commands} under clusters.${cluster} in clusterctl.yaml`;
}

/** Returns the other processes whose data folders overlap with that of this one. */
function sharersOf(name: string, all: readonly Participant[]): readonly string[] {
  const own = all.find((participant) => participant.name === name)?.process?.data?.realPath;
  return all.flatMap((other) => {
    const folder = other.process?.data?.realPath;
    if (own === undefined || folder === undefined || other.name === name) return [];
    return isWithin(own, folder) || isWithin(folder, own) ? other.name : [];
  });
}

const linkRules = {
  'raft-link': {
    isMet: ({ isRelayed }) => !isRelayed,
    refusal: (link) => `needs Raft messages, but ${link} is a plain TCP link: use a plain partition or delay`,
  },
  'bundled-link': {
    isMet: ({ isRelayed }, ends) => isRelayed || ends.some(({ etcd }) => etcd?.isBundled),
    refusal: (link) => `needs a bundled member at one end of ${link}: leave out the flag, or use --etcd bundled`,
  },
  'readable-link': {
    isMet: (_, ends) => ends.some(({ etcd }) => etcd?.isBundled) || !ends.some(({ etcd }) => etcd?.hasPeerTls),
    refusal: (link) =>
      `does not work on ${link}, because TLS hides the Raft messages: use delay or partition, --etcd bundled, or peers without TLS`,
  },
  'relayed-link': {
    isMet: ({ isRelayed }) => isRelayed === true,
    refusal: (link) =>
      `works only on links through the relay, and ${link} carries Raft messages: name another process, or use partition --mode reset`,
  },
} satisfies Record<string, LinkRequirement>;

export type Requirement = keyof typeof targetRules | keyof typeof linkRules;

/** Requirements that apply only to commands with a certain flag. */
export interface FlagRequirement<C> {
  /** As users write it, such as `--tear-wal`. */
  readonly flag: string;
  isSet(command: C): boolean;
  readonly requires: readonly Requirement[];
}

/** Checked in this order. */
export type Requires<C> = readonly (Requirement | FlagRequirement<C>)[];

/** Returns the requirements that apply to a command, each with the flag that causes it, if any. */
export function requirementsOf<C>(
  requires: Requires<C>,
  command: C,
): readonly { readonly requirement: Requirement; readonly flag?: string }[] {
  return requires.flatMap((entry) => {
    if (typeof entry === 'string') return [{ requirement: entry }];
    return entry.isSet(command) ? entry.requires.map((requirement) => ({ requirement, flag: entry.flag })) : [];
  });
}

/** Returns the refusal for the first target or link that does not meet the requirement, or null if all do. */
export function refusalOf(
  requirement: Requirement,
  { targets, links = [] }: { readonly targets: readonly string[]; readonly links?: readonly Link[] },
  participants: readonly Participant[],
): string | null {
  const named = (names: readonly string[]) => participants.filter(({ name }) => names.includes(name));
  if (isAboutLinks(requirement)) {
    const rule: LinkRequirement = linkRules[requirement];
    const link = links.find((link) => !rule.isMet(link, named([link.from, link.to])));
    return link === undefined ? null : rule.refusal(`the link of ${link.from} and ${link.to}`);
  }
  const rule: TargetRequirement = targetRules[requirement];
  const target = named(targets).find((target) => !rule.isMet(target, participants));
  return target === undefined ? null : rule.refusal(target.name, participants);
}

function isAboutLinks(requirement: Requirement): requirement is keyof typeof linkRules {
  return requirement in linkRules;
}
