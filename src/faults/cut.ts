/** Decides which links a partition cuts. Pure. */
import { unreachable } from '../base/assert.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { Partition, Target } from './command.ts';
import { between, type Link, meshOf, namesOf, noLinks, othersThan, specifiedLinks } from './links.ts';
import type { TargetResolver } from './target-resolver.ts';

export interface Cut {
  readonly links: readonly Link[];
  readonly flags: string;
  readonly text: string;
  readonly targets: readonly string[];
}

export function cutOf(partition: Partition, resolver: TargetResolver): Result<Cut, string> {
  switch (partition.type) {
    case 'isolate': {
      const found = resolver.member(partition.target);
      if (!found.ok) return found;
      const { name } = found.value;
      const others = othersThan([name], namesOf(resolver.clusterOf(name)));
      if (others.length === 0) return noLinks;
      return ok({
        links: between([name], others),
        flags: `--isolate ${name}`,
        text: `${name} is cut off from ${others.join(', ')}`,
        targets: [name],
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
      const { links, flags, where } = chosen.value;
      const targets = [...new Set(links.flatMap(({ from, to }) => [from, to]))];
      return ok({ links, flags: flags.trim(), text: `cut: ${where}`, targets });
    }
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

function cutHalves(group: readonly Target[] | null, resolver: TargetResolver): Result<Cut, string> {
  if (group === null) {
    const cluster = resolver.cluster();
    if (!cluster.ok) return cluster;
    const names = namesOf(cluster.value);
    return halves(names.slice(0, Math.ceil(names.length / 2)), names);
  }
  const chosen: string[] = [];
  for (const target of group) {
    const found = resolver.member(target);
    if (!found.ok) return found;
    chosen.push(found.value.name);
  }
  const names = namesOf(resolver.clusterOf(chosen[0] ?? ''));
  const stranger = chosen.find((name) => !names.includes(name));
  if (stranger !== undefined) return err(`${chosen[0]} and ${stranger} are members of two clusters`);
  return halves(
    names.filter((name) => chosen.includes(name)),
    names,
  );
}

function halves(group: readonly string[], names: readonly string[]): Result<Cut, string> {
  const rest = othersThan(group, names);
  if (rest.length === 0 || group.length === 0) return err('both halves need a member');
  return ok({
    links: between(group, rest),
    flags: `--halves ${group.join(',')}`,
    text: `{${group.join(', ')}} against {${rest.join(', ')}}`,
    targets: names,
  });
}

function cutBridge(target: Target, resolver: TargetResolver): Result<Cut, string> {
  const found = resolver.member(target);
  if (!found.ok) return found;
  const { name } = found.value;
  const names = namesOf(resolver.clusterOf(name));
  const others = othersThan([name], names);
  if (others.length < 2) return err('a bridge needs three members or more');
  const left = others.slice(0, Math.ceil(others.length / 2));
  const right = othersThan(left, others);
  return ok({
    links: between(left, right),
    flags: `--bridge ${name}`,
    text: `${left.join(', ')} and ${right.join(', ')} hear each other only through ${name}`,
    targets: names,
  });
}

function cutRing(resolver: TargetResolver): Result<Cut, string> {
  const cluster = resolver.cluster();
  if (!cluster.ok) return cluster;
  const names = namesOf(cluster.value);
  const size = names.length;
  if (size < 4) return err('a ring needs four members or more: in a smaller one everybody is a neighbour');
  const links = meshOf(names).filter(({ from, to }) => {
    const distance = Math.abs(names.indexOf(from) - names.indexOf(to));
    return distance !== 1 && distance !== size - 1;
  });
  return ok({ links, flags: '--ring', text: `ring: ${[...names, names[0]].join(' – ')}`, targets: names });
}

function cutLeader(type: 'leader-outbound' | 'leader-inbound', resolver: TargetResolver): Result<Cut, string> {
  const leader = resolver.process('leader');
  if (!leader.ok) return leader;
  const { name } = leader.value;
  const others = othersThan([name], namesOf(resolver.clusterOf(name)));
  if (others.length === 0) return noLinks;
  const isOut = type === 'leader-outbound';
  const links = others.map((other) => (isOut ? { from: name, to: other } : { from: other, to: name }));
  // Another member may lead when these words are used again, so they name the links.
  const flags = `--link '${links.map(({ from, to }) => `${from}>${to}`).join(',')}'`;
  const text = isOut ? `${name} is not heard by ${others.join(', ')}` : `${name} does not hear ${others.join(', ')}`;
  return ok({ links, flags, text, targets: [name] });
}

/** Leaves the leader in the smallest majority, or in the minority beside one. The others are chosen in the order of the processes. */
function cutAround(type: 'majority' | 'minority', resolver: TargetResolver): Result<Cut, string> {
  const leader = resolver.process('leader');
  if (!leader.ok) return leader;
  const { name } = leader.value;
  const names = namesOf(resolver.clusterOf(name));
  if (names.length < 3) return err(`--${type} needs three members or more`);
  const quorum = Math.floor(names.length / 2) + 1;
  const company = othersThan([name], names).slice(0, (type === 'majority' ? quorum : names.length - quorum) - 1);
  const group = names.filter((one) => one === name || company.includes(one));
  return halves(group, names);
}
