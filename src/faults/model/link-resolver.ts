/** Finds the links that are meant: certain ones, those of a process, or all links of the cluster. Pure. */
import { unreachable } from '../../base/assert.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { isEtcd, testCaller } from '../../supervisor/participant.ts';
import type { Command, Plan } from './kind.ts';
import type { Link, LinkRule } from './link-backend.ts';
import type { LinkChoice, LinkScope, LinkSpec } from './link-words.ts';
import type { LiveParticipant } from './live-state.ts';
import { needsRelay, type Target, type TargetResolver } from './target-resolver.ts';

interface ChosenLinks<Choice = LinkChoice> {
  readonly links: readonly Link[];
  /** Chooses the same links by the names of their ends. */
  readonly choice: Choice;
  /** A description such as "etcd1 and etcd2". */
  readonly where: string;
}

/** Plans a fault that puts the same rule on all links in its scope. `effect` says what the rule does to messages. */
export function planInScope<C extends Command & LinkScope>(
  command: C,
  resolver: TargetResolver,
  rule: Partial<LinkRule>,
  effect: string,
): Result<Plan<C>, string> {
  const chosen = chosenLinks(command.links, resolver);
  if (!chosen.ok) return chosen;
  const { links, choice, where } = chosen.value;
  const { messages } = command;
  const text = `${where}: ${effect}${messages === null ? '' : ` (${messages.join(', ')})`}`;
  return ok({
    command: { ...command, links: choice },
    text,
    targets: hitBy(links, resolver),
    links: rulesOn(links, rule, messages),
  });
}

export function rulesOn(
  links: readonly Link[],
  rule: Partial<LinkRule>,
  messages: readonly string[] | null,
): LinkRule[] {
  const whole = { cut: false, mode: 'hold', delayMs: 0, jitterMs: 0, loss: 0 } as const;
  return links.map((link) => ({ ...link, ...whole, ...rule, ...(messages !== null && { messages }) }));
}

function chosenLinks(choice: LinkChoice, resolver: TargetResolver): Result<ChosenLinks, string> {
  switch (choice.type) {
    case 'all': {
      const names = allPeers(resolver);
      if (!names.ok) return names;
      return names.value.length < 2 ? noLinks : ok({ links: meshOf(names.value), choice, where: 'all links' });
    }
    case 'member': {
      const around = linksAround(choice.target, resolver);
      if (!around.ok) return around;
      const { links, name } = around.value;
      return ok({ links, choice: { ...choice, target: name }, where: `all links of ${name}` });
    }
    case 'links':
      return specifiedLinks(choice.links, resolver);
    default:
      return unreachable(choice);
  }
}

/** Returns the scope of a fault without targets: the main cluster, or without one all participants. */
export function allPeers(resolver: TargetResolver): Result<readonly string[], string> {
  if (!resolver.hasCluster) return peersOf(resolver.everybody, resolver);
  const cluster = resolver.mainCluster();
  return cluster.ok ? ok(namesOf(cluster.value)) : cluster;
}

/** Returns the scope of a fault on this group: the cluster that contains it, or else all participants. */
export function peersOf(
  group: readonly LiveParticipant[],
  resolver: TargetResolver,
): Result<readonly string[], string> {
  const [first] = group;
  const everybody = othersThan([testCaller], namesOf(resolver.everybody));
  const stranger = group.find(({ cluster }) => cluster === undefined);
  if (stranger !== undefined) return stranger.relay === undefined ? withoutRelay(stranger.name) : ok(everybody);
  const cluster = resolver.clusterOf(first?.name ?? '');
  const other = group.find((participant) => !cluster.includes(participant));
  if (other === undefined) return ok(namesOf(cluster));
  return group.some(isTapped)
    ? ok(everybody)
    : err(`${first?.name} and ${other.name} are members of different clusters: name members of the same cluster`);
}

/** Returns the rules of existing links, and marks relayed ones. Links between tapped members are always relayed. */
export function routed(rules: readonly LinkRule[], resolver: TargetResolver): LinkRule[] {
  const views = new Map(resolver.everybody.map((view) => [view.name, view]));
  return rules.flatMap((rule) => {
    const [a, b] = [views.get(rule.from), views.get(rule.to)];
    if (a === undefined || b === undefined) return [];
    if (isTapped(a) && isTapped(b)) return [{ ...rule, isRelayed: true }];
    const link = linkBetween(a, b, resolver);
    return link.ok ? [{ ...rule, ...link.value }] : [];
  });
}

function isTapped({ relay }: LiveParticipant): boolean {
  return relay?.isTapped === true;
}

export const noLinks = err('a cluster of one member has no links: start it with --members 3');

export function specifiedLinks(
  specs: readonly LinkSpec[],
  resolver: TargetResolver,
): Result<ChosenLinks<Extract<LinkChoice, { type: 'links' }>>, string> {
  const links: Link[] = [];
  const named: LinkSpec[] = [];
  for (const spec of specs) {
    const from = resolver.ends(spec.from);
    if (!from.ok) return from;
    const to = resolver.ends(spec.to);
    if (!to.ok) return to;
    for (const [a, b] of from.value.flatMap((source) => to.value.map((other) => [source, other] as const))) {
      if (a === b) return err(`${spec.from} and ${spec.to} are both ${a.name}: a link needs two different ends`);
      const link = linkBetween(a, b, resolver);
      if (!link.ok) return link;
      links.push(link.value, ...(spec.bothWays ? [reversed(link.value)] : []));
      named.push({ from: a.name, to: b.name, bothWays: spec.bothWays });
    }
  }
  const where = named.map(({ from, to, bothWays }) => `${from} ${bothWays ? 'and' : 'to'} ${to}`).join(', ');
  return ok({ links, choice: { type: 'links', links: named }, where });
}

function linkBetween(a: LiveParticipant, b: LiveParticipant, resolver: TargetResolver): Result<Link, string> {
  const [from, to] = [a.name, b.name];
  if (isEtcd(a) && isEtcd(b)) {
    if (resolver.clusterOf(from).includes(b)) return ok({ from, to });
    if (!areRelayed(a, b))
      return err(`${from} and ${to} are members of different clusters: name members of the same cluster`);
  }
  if (a.isService && b.isService) return err(`${from} and ${to} both run outside the run: name a process at one end`);
  if (a.relay === undefined) return withoutRelay(isEtcd(a) ? to : from);
  return areRelayed(a, b)
    ? ok({ from, to, isRelayed: true })
    : err(
        `${from} and ${to} have no link through the relay: without the tap, one must connect to the other through CLUSTERCTL_PORT_NAME`,
      );
}

/** All links of a resolved target. */
interface LinksAround {
  readonly links: readonly Link[];
  /** The name of the process, or that of the entry if it has several. */
  readonly name: string;
  readonly others: readonly string[];
}

/** Returns the links of an etcd to its peers, or those of other processes to everybody else. */
export function linksAround(target: Target, resolver: TargetResolver): Result<LinksAround, string> {
  const found = resolver.ends(target);
  if (!found.ok) return found;
  const group = found.value;
  const name = group.length === 1 ? namesOf(group).join() : target;
  if (group.some(isEtcd)) {
    if (group.length > 1) return err(`${target} means several members: name one of ${namesOf(group).join(', ')}`);
    const others = othersThan([name], namesOf(resolver.clusterOf(name)));
    return others.length === 0 ? noLinks : ok({ links: between([name], others), name, others });
  }
  if (group.some(({ relay }) => relay === undefined)) return withoutRelay(name);
  const outward = group.flatMap((source) =>
    resolver.everybody
      .filter((other) => !group.includes(other) && areRelayed(source, other))
      .map((other): Link => ({ from: source.name, to: other.name, isRelayed: true })),
  );
  if (outward.length === 0)
    return err(`${name} has no links: without the tap, only addresses in variables pass the relay`);
  const others = [...new Set(outward.map(({ to }) => to))];
  return ok({ links: [...outward, ...outward.map(reversed)], name, others });
}

function withoutRelay(name: string): Result<never, string> {
  return err(`${name} is not an etcd member, so faults on its links need the relay: ${needsRelay}`);
}

function areRelayed(a: LiveParticipant, b: LiveParticipant): boolean {
  return a.relay?.servers.includes(b.name) === true || b.relay?.servers.includes(a.name) === true;
}

function reversed(link: Link): Link {
  return { ...link, from: link.to, to: link.from };
}

/** Returns whom a fault on these links hits. A member that only loses a client is not among them. */
export function hitBy(links: readonly Link[], resolver: TargetResolver): string[] {
  const spared = othersThan(endsOf(links.filter(({ isRelayed }) => !isRelayed)), namesOf(resolver.members()));
  return othersThan(spared, endsOf(links));
}

export function endsOf(links: readonly Link[]): string[] {
  return [...new Set(links.flatMap(({ from, to }) => [from, to]))];
}

export function namesOf(processes: readonly { readonly name: string }[]): string[] {
  return processes.map(({ name }) => name);
}

export function othersThan(some: readonly string[], all: readonly string[]): string[] {
  return all.filter((name) => !some.includes(name));
}

export function hasLink(links: readonly Link[], { from, to }: Link): boolean {
  return links.some((link) => link.from === from && link.to === to);
}

/** Returns the links of `all` that are not among `some`. */
export function without<L extends Link>(some: readonly Link[], all: readonly L[]): L[] {
  return all.filter((link) => !hasLink(some, link));
}

/** Returns both directions of every link between the two groups. */
export function between(group: readonly string[], others: readonly string[]): Link[] {
  return group.flatMap((a) =>
    others.flatMap((b) => [
      { from: a, to: b },
      { from: b, to: a },
    ]),
  );
}

/** Returns every possible link, in both directions. */
export function meshOf(names: readonly string[]): Link[] {
  return names.flatMap((from) => othersThan([from], names).map((to) => ({ from, to })));
}
