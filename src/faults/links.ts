/** Finds the links of a cluster that are meant: certain ones, those of a member, or all. Pure. */
import { unreachable } from '../base/assert.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { Command, Plan } from './kind.ts';
import type { LinkRule } from './link-backend.ts';
import type { LinkChoice, LinkScope, LinkSpec } from './link-words.ts';
import type { TargetResolver } from './target-resolver.ts';

/** One direction of a link. */
export interface Link {
  readonly from: string;
  readonly to: string;
}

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
    targets: endsOf(links),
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
      const cluster = resolver.cluster();
      if (!cluster.ok) return cluster;
      const names = namesOf(cluster.value);
      return names.length < 2 ? noLinks : ok({ links: meshOf(names), choice, where: 'all links' });
    }
    case 'member': {
      const found = resolver.member(choice.target);
      if (!found.ok) return found;
      const { name } = found.value;
      const links = between([name], othersThan([name], namesOf(resolver.clusterOf(name))));
      return links.length === 0
        ? noLinks
        : ok({ links, choice: { ...choice, target: name }, where: `all links of ${name}` });
    }
    case 'links':
      return specifiedLinks(choice.links, resolver);
    default:
      return unreachable(choice);
  }
}

export const noLinks = err('a cluster of one member has no links');

export function specifiedLinks(
  specs: readonly LinkSpec[],
  resolver: TargetResolver,
): Result<ChosenLinks<Extract<LinkChoice, { type: 'links' }>>, string> {
  const links: Link[] = [];
  const named: LinkSpec[] = [];
  for (const { from: a, to: b, bothWays } of specs) {
    const from = resolver.member(a);
    if (!from.ok) return from;
    const to = resolver.member(b);
    if (!to.ok) return to;
    const [x, y] = [from.value.name, to.value.name];
    if (x === y) return err(`${a} and ${b} are both ${x}: a member has no link to itself`);
    if (!resolver.clusterOf(x).includes(to.value)) return err(`${x} and ${y} are members of two clusters`);
    links.push({ from: x, to: y }, ...(bothWays ? [{ from: y, to: x }] : []));
    named.push({ from: x, to: y, bothWays });
  }
  const where = named.map(({ from, to, bothWays }) => `${from} ${bothWays ? 'and' : 'to'} ${to}`).join(', ');
  return ok({ links, choice: { type: 'links', links: named }, where });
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
