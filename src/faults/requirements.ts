/** What a fault kind can require of its targets and links, and the refusal if that is missing. Pure. */
import type { Participant } from '../supervisor/participant.ts';
import type { Link } from './link-backend.ts';

interface TargetRequirement {
  isMet(target: Participant): boolean;
  /** Completes a sentence that begins with the verb or the flag. */
  refusal(name: string): string;
}

interface LinkRequirement {
  isMet(link: Link, ends: readonly Participant[]): boolean;
  /** `link` is a phrase such as "the link of web and db". */
  refusal(link: string): string;
}

export const inProcessRefusal =
  'needs a process, but the members are objects of one process: leave out processes: false';

const targetRules = {
  supervised: {
    isMet: ({ process }) => process !== undefined,
    refusal: (name) => `works only on processes of the run, and ${name} runs outside it`,
  },
  process: {
    isMet: ({ process }) => process?.runtime !== 'in-process',
    refusal: () => inProcessRefusal,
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
    refusal: (name) => `works only on bundled etcd members, and ${name} is not a bundled member`,
  },
  generated: {
    isMet: ({ etcd }) => etcd?.isGenerated === true,
    refusal: (name) =>
      `works only on the data of generated clusters, and ${name} is not a member of one: use clusterctl start --members 3`,
  },
  fsync: {
    isMet: ({ etcd }) => etcd?.hasFsync !== false,
    refusal: (name) => `could lose all data, because ${name} makes no syncs: turn fsync on`,
  },
  tls: {
    isMet: ({ etcd }) => etcd?.hasTls === true,
    refusal: (name) => `needs certificates, and ${name} has none: start the cluster with tls`,
  },
} satisfies Record<string, TargetRequirement>;

const linkRules = {
  'raft-link': {
    isMet: ({ isRelayed }) => !isRelayed,
    refusal: (link) => `needs Raft messages, but ${link} carries bytes: use a plain partition or delay`,
  },
  'bundled-link': {
    isMet: ({ isRelayed }, ends) => isRelayed || ends.some(({ etcd }) => etcd?.isBundled),
    refusal: (link) => `needs a bundled member at one end of ${link}: leave out the flag, or use --etcd bundled`,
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
  const target = named(targets).find((target) => !rule.isMet(target));
  return target === undefined ? null : rule.refusal(target.name);
}

function isAboutLinks(requirement: Requirement): requirement is keyof typeof linkRules {
  return requirement in linkRules;
}
