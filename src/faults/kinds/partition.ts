/** Cuts links, in one of several shapes. */

import { unreachable } from '../../base/assert.ts';
import { listOf, oneOf, orElse, orNull, variants } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { cutModes } from '../../etcd/admin-protocol.ts';
import { canLead, electorateAmong } from '../../supervisor/participant.ts';
import { defineLinkFault, whyUnreached } from '../links/on-links.ts';
import type { Command, FaultKind, Plan } from '../model/kind.ts';
import type { Link, LinkRule } from '../model/link-backend.ts';
import {
  allPeers,
  between,
  endsOf,
  hitBy,
  linksAround,
  meshOf,
  namesOf,
  noLinks,
  othersThan,
  peersOf,
  routed,
  rulesOn,
  specifiedLinks,
  without,
} from '../model/link-resolver.ts';
import {
  formatLinks,
  type LinkSpec,
  linksField,
  messagesRequirement,
  parseLinks,
  parseMessages,
  retargetLinks,
  scopeFields,
  scopeFlags,
} from '../model/link-words.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import type { Target, TargetResolver } from '../model/target-resolver.ts';
import type { LinkTools } from '../model/tools.ts';
import { type Flags, flagValue, flagWords, targetField } from '../model/words.ts';

type Shape =
  | { readonly type: 'isolate' | 'bridge'; readonly target: Target }
  /** Null takes the first half of the members and the rest, in their order. */
  | { readonly type: 'halves'; readonly group: readonly Target[] | null }
  | { readonly type: 'links'; readonly links: readonly LinkSpec[] }
  /** Cuts all other links between the members of a cluster. */
  | { readonly type: 'only'; readonly links: readonly LinkSpec[] }
  | { readonly type: 'ring' | (typeof aroundLeader)[number] };

const modes = [...cutModes, 'refuse'] as const;
const aroundLeader = ['leader-outbound', 'leader-inbound', 'majority', 'minority'] as const;

interface PartitionCommand {
  readonly type: 'partition';
  readonly partition: Shape;
  /** Null imitates a firewall: `drop` in the relay, and `hold` for Raft messages, which TCP would retransmit. */
  readonly mode: (typeof modes)[number] | null;
  readonly messages: readonly string[] | null;
}

interface Cut {
  readonly links: readonly Link[];
  /** Cuts the same links, whoever leads by then. */
  readonly shape: Shape;
  readonly text: string;
  readonly targets: readonly string[];
}

const shapeFlags: Flags = {
  isolate: {
    takes: 'value',
    valueName: 'NAME',
    summary: 'Cut a member off from its peers, not its clients; any other process from all',
    values: 'targets',
  },
  halves: { takes: 'optional', valueName: 'NAMES', summary: 'Cut these processes off from the rest' },
  bridge: {
    takes: 'value',
    valueName: 'NAME',
    summary: 'Two halves, connected only through this member',
    values: 'targets',
  },
  ring: { summary: 'Connect each member only to two neighbours' },
  link: scopeFlags.link,
  only: {
    takes: 'value',
    isRepeatable: true,
    valueName: 'LINKS',
    summary: 'Keep only these links of a cluster open, or none; replaces the last --only',
  },
  'leader-outbound': { summary: 'Nobody hears the leader' },
  'leader-inbound': { summary: 'The leader hears nobody' },
  majority: { summary: 'Two parts, with the leader in the larger one' },
  minority: { summary: 'Two parts, with the leader in the smaller one' },
};

const noLink = 'none';

const common = defineLinkFault<PartitionCommand>({
  type: 'partition',
  usage: 'partition FLAG',
  summary: 'Cut links',
  example: 'partition --isolate leader --for 5s',
  operands: 'flags',
  flags: {
    ...shapeFlags,
    mode: { takes: 'value', valueName: 'MODE', summary: 'What happens to messages on a cut link', values: modes },
    messages: scopeFlags.messages,
  },
  fields: {
    partition: variants<Shape>({
      isolate: { target: targetField },
      halves: { group: orNull(listOf(targetField)) },
      bridge: { target: targetField },
      ring: {},
      links: { links: linksField },
      only: { links: (value, at) => (Array.isArray(value) && value.length === 0 ? ok([]) : linksField(value, at)) },
      'leader-outbound': {},
      'leader-inbound': {},
      majority: {},
      minority: {},
    }),
    mode: orElse(oneOf(modes), null),
    messages: scopeFields.messages,
  },
  parse(words) {
    const { operands, flags } = words;
    if (operands.length > 0)
      return err(`unexpected argument ${operands.join(' ')}: use a flag, as in --isolate ${operands[0]}`);
    const [name, another] = [...flags.keys()].filter((flag) => flag in shapeFlags);
    if (name === undefined) return err(`missing partition type; ${words.possible}`);
    if (another !== undefined) return err(`--${name} and --${another} are two partitions: inject one after the other`);
    const shape = parseShape(name, flags.get(name) ?? []);
    if (!shape.ok) return shape;
    const word = flagValue(words, 'mode');
    const mode = word === null ? null : modes.find((candidate) => candidate === word);
    if (mode === undefined) return err(`invalid --mode ${word}: expected hold, drop, reset or refuse`);
    const messages = parseMessages(words);
    return messages.ok ? ok({ type: 'partition', partition: shape.value, mode, messages: messages.value }) : messages;
  },
  format: ({ partition, mode, messages }) =>
    flagWords({ ...flagOf(partition), mode, messages: messages?.join(',') ?? null }),
  retarget: (command, replace) => ({ ...command, partition: retargetShape(command.partition, replace) }),
  needsLeader: ({ partition }) => aroundLeader.some((type) => type === partition.type),
  samples: [
    [1, '--link CALLER=SERVER', "CALLER's link to SERVER is cut"],
    [1, '--isolate MEMBER', 'MEMBER is cut off'],
    [2, '--link CALLER=SERVER --mode refuse', "CALLER's link to SERVER is closed"],
    [2, '--link SERVER>CALLER', 'CALLER does not hear SERVER'],
    [3, '--leader-inbound', 'the leader hears nobody'],
    [3, '--leader-outbound', 'nobody hears the leader'],
    [3, '--bridge MEMBER', 'the others are connected only through MEMBER'],
    [3, '--ring', 'each member reaches only two others'],
    [3, '--isolate MEMBER --flap 1s', 'MEMBER is cut off every other second'],
  ],
  requires: [
    messagesRequirement,
    { flag: '--mode drop', isSet: ({ mode }) => mode === 'drop', requires: ['bundled-link'] },
    { flag: '--mode refuse', isSet: ({ mode }) => mode === 'refuse', requires: ['relayed-link'] },
  ],
  worksRemotely: true,
  leaves: ({ partition }) =>
    partition.type === 'isolate' ? { processes: [partition.target], adjective: 'cut off' } : null,
  plan(command, resolver) {
    const { mode, messages } = command;
    const cut = cutOf(command.partition, resolver);
    if (!cut.ok) return cut;
    const { links, shape, text, targets } = cut.value;
    if (links.length === 0)
      return err('this partition would not cut any link: name processes that are connected to each other');
    return ok({
      command: { ...command, partition: shape },
      text: messages === null ? text : `${text} (${messages.join(', ')} only)`,
      targets,
      links: routed(rulesOn(links, { cut: true }, messages), resolver).map((rule) =>
        inMode(rule, mode ?? (shape.type === 'only' ? 'hold' : null)),
      ),
    });
  },
});

/**
 * A sequence changes the open links faster than traffic could show the effect. So the effect counts as observed once the
 * rules apply, unless the members are known to connect past the rules. Only the first of several changes looks for such connections,
 * and before the cut: beside many other stacks the check takes a second or more, in which a leader would step down.
 */
const onlyLinks: FaultKind<PartitionCommand> = {
  ...common,
  keepsOnlyLinks: true,
  async watch(plan, tools) {
    const isReached = tools.hasOnlyLinks() || unreachedBy(plan, tools) === null;
    return () => isReached || unreachedBy(plan, tools) === null;
  },
  gaps: async (plan, tools) => (tools.hasOnlyLinks() ? [] : (common.gaps?.(plan, tools) ?? [])),
  hint: unreachedBy,
};

export const partition: FaultKind<PartitionCommand> = {
  ...common,
  variantFor: (command) => (keepsOnlyLinks(command) ? onlyLinks : undefined),
};

export function keepsOnlyLinks({
  type,
  partition: shape,
}: Command & Partial<Pick<PartitionCommand, 'partition'>>): boolean {
  return type === 'partition' && shape?.type === 'only';
}

/** Followers may never have called each other, so all links of the cluster count. */
function unreachedBy({ targets, links: rules = [] }: Plan, { links }: LinkTools): string | null {
  const relayed = meshOf(targets).map((link): Link => ({ ...link, isRelayed: true }));
  return rules.some(({ isRelayed }) => isRelayed) ? whyUnreached(relayed, links) : null;
}

export function inMode(rule: LinkRule, mode: PartitionCommand['mode']): LinkRule {
  if (mode === 'refuse') return { ...rule, mode: 'reset', refuses: true };
  return { ...rule, mode: mode ?? (rule.isRelayed ? 'drop' : 'hold') };
}

function parseShape(flag: string, values: readonly string[]): Result<Shape, string> {
  if (flag === 'link' || flag === 'only') {
    const links = flag === 'only' && values.join() === noLink ? ok([]) : parseLinks(values);
    return links.ok ? ok({ type: flag === 'link' ? 'links' : flag, links: links.value }) : links;
  }
  const [value = '', second] = values;
  if (second !== undefined) return err(`--${flag} is given twice`);
  if (flag === 'isolate' || flag === 'bridge') return ok({ type: flag, target: value });
  if (flag !== 'halves') return ok({ type: aroundLeader.find((type) => type === flag) ?? 'ring' });
  const group = value.split(',').filter((name) => name !== '');
  return ok({ type: 'halves', group: group.length === 0 ? null : group });
}

function flagOf(shape: Shape): Readonly<Record<string, string | true>> {
  if (shape.type === 'links') return { link: formatLinks(shape.links) };
  if (shape.type === 'only') return { only: formatLinks(shape.links) || noLink };
  if (shape.type === 'halves') return { halves: shape.group?.join(',') ?? true };
  return { [shape.type]: 'target' in shape ? shape.target : true };
}

function retargetShape(shape: Shape, replace: (target: Target) => Target): Shape {
  if ('links' in shape) return { ...shape, links: retargetLinks(shape.links, replace) };
  if (shape.type === 'halves') return { ...shape, group: shape.group?.map(replace) ?? null };
  return 'target' in shape ? { ...shape, target: replace(shape.target) } : shape;
}

function cutOf(partition: Shape, resolver: TargetResolver): Result<Cut, string> {
  switch (partition.type) {
    case 'isolate': {
      const around = linksAround(partition.target, resolver);
      if (!around.ok) return around;
      const { links, name, others } = around.value;
      return ok({
        links,
        shape: { type: 'isolate', target: name },
        text: `${name} is cut off from ${others.join(', ')}`,
        targets: othersThan(others, endsOf(links)),
      });
    }
    case 'halves':
      return cutHalves(partition.group, resolver);
    case 'bridge':
      return cutBridge(partition.target, resolver);
    case 'ring':
      return cutRing(resolver);
    case 'links': {
      const chosen = specifiedLinks(partition.links, resolver);
      if (!chosen.ok) return chosen;
      const { links, choice, where } = chosen.value;
      return ok({ links, shape: choice, text: `cut: ${where}`, targets: hitBy(links, resolver) });
    }
    case 'only':
      return cutOthers(partition.links, resolver);
    case 'leader-outbound':
    case 'leader-inbound':
      return cutLeader(partition.type, resolver);
    case 'majority':
    case 'minority':
      return cutAround(partition.type, resolver);
    default:
      return unreachable(partition);
  }
}

function cutOthers(specs: readonly LinkSpec[], resolver: TargetResolver): Result<Cut, string> {
  const open = specifiedLinks(specs, resolver);
  if (!open.ok) return open;
  const { links, choice, where } = open.value;
  const ends = endsOf(links);
  const cluster = ends[0] === undefined ? resolver.mainCluster() : ok(resolver.clusterOf(ends[0]));
  if (!cluster.ok) return cluster;
  const names = namesOf(cluster.value);
  const [stranger] = othersThan(names, ends);
  if (stranger !== undefined)
    return err(`--only takes the links of one cluster, and ${stranger} is not a member of it: use --link`);
  return ok({
    links: without(links, meshOf(names)),
    shape: { type: 'only', links: choice.links },
    text: where === '' ? `all links between ${names.join(', ')} are cut` : `only these links are open: ${where}`,
    targets: names,
  });
}

function cutHalves(group: readonly Target[] | null, resolver: TargetResolver): Result<Cut, string> {
  if (group === null) {
    const names = allPeers(resolver);
    return names.ok ? halves(names.value.slice(0, Math.ceil(names.value.length / 2)), names.value) : names;
  }
  const chosen: LiveParticipant[] = [];
  for (const target of group) {
    const found = resolver.ends(target);
    if (!found.ok) return found;
    chosen.push(...found.value);
  }
  const names = peersOf(chosen, resolver);
  if (!names.ok) return names;
  return halves(
    names.value.filter((name) => namesOf(chosen).includes(name)),
    names.value,
  );
}

function halves(group: readonly string[], names: readonly string[]): Result<Cut, string> {
  const rest = othersThan(group, names);
  if (rest.length === 0 || group.length === 0)
    return err('one half of the partition is empty: name some of the members, but not all');
  return ok({
    links: between(group, rest),
    shape: { type: 'halves', group },
    text: `{${group.join(', ')}} against {${rest.join(', ')}}`,
    targets: names,
  });
}

function cutBridge(target: Target, resolver: TargetResolver): Result<Cut, string> {
  const found = resolver.process(target);
  if (!found.ok) return found;
  const { name } = found.value;
  const peers = peersOf([found.value], resolver);
  if (!peers.ok) return peers;
  const names = peers.value;
  const others = othersThan([name], names);
  if (others.length < 2) return err('a bridge needs three members or more');
  const left = others.slice(0, Math.ceil(others.length / 2));
  const right = othersThan(left, others);
  return ok({
    links: between(left, right),
    shape: { type: 'bridge', target: name },
    text: `${left.join(', ')} and ${right.join(', ')} hear each other only through ${name}`,
    targets: names,
  });
}

function cutRing(resolver: TargetResolver): Result<Cut, string> {
  const peers = allPeers(resolver);
  if (!peers.ok) return peers;
  const names = peers.value;
  const size = names.length;
  if (size < 4) return err('a ring needs four members or more: a smaller ring would not cut any link');
  const links = meshOf(names).filter(({ from, to }) => {
    const distance = Math.abs(names.indexOf(from) - names.indexOf(to));
    return distance !== 1 && distance !== size - 1;
  });
  return ok({ links, shape: { type: 'ring' }, text: `ring: ${[...names, names[0]].join(' – ')}`, targets: names });
}

function cutLeader(type: 'leader-outbound' | 'leader-inbound', resolver: TargetResolver): Result<Cut, string> {
  const leader = resolver.process('leader');
  if (!leader.ok) return leader;
  const { name } = leader.value;
  const others = othersThan([name], namesOf(resolver.clusterOf(name)));
  if (others.length === 0) return noLinks;
  const isOut = type === 'leader-outbound';
  const links = others.map((other) => (isOut ? { from: name, to: other } : { from: other, to: name }));
  const shape = { type: 'links', links: links.map((link) => ({ ...link, bothWays: false })) } as const;
  const text = isOut ? `${name} is not heard by ${others.join(', ')}` : `${name} does not hear ${others.join(', ')}`;
  return ok({ links, shape, text, targets: [name] });
}

/** Puts the leader into the smallest majority or the largest minority. Witnesses join the leader first, then other members in process order. */
function cutAround(type: 'majority' | 'minority', resolver: TargetResolver): Result<Cut, string> {
  const leader = resolver.process('leader');
  if (!leader.ok) return leader;
  const { name } = leader.value;
  const names = namesOf(resolver.clusterOf(name));
  const { voters, outside, unstarted, quorum } = electorateAmong(resolver.clusterOf(name));
  if (voters.length + outside < 3) return err(`--${type} needs three members or more`);
  if (outside > unstarted)
    return err(`--${type} cannot place the voters outside this run: name the sides with --halves`);
  // The other side needs a member that can lead.
  const ranked = voters.toSorted((a, b) => Number(canLead(a)) - Number(canLead(b)));
  const company = othersThan([name], namesOf(ranked)).slice(
    0,
    (type === 'majority' ? quorum : voters.length + outside - quorum) - 1,
  );
  const group = names.filter((member) => member === name || company.includes(member));
  return halves(group, names);
}
