/** The names that a step gives to whoever has a role at that moment. Pure. */
import { err, ok, type Result } from '../../base/result.ts';
import { namesOf } from '../../faults/model/link-resolver.ts';
import type { LinkSpec } from '../../faults/model/link-words.ts';
import { retarget, targetsOf } from '../../faults/planning/plan.ts';
import type { FaultCommand } from '../../faults/table.ts';
import { variablePart } from '../../supervisor/config/ports.ts';
import { canLead, isVoter, type Participant } from '../../supervisor/participant.ts';
import { addressVariables } from '../../supervisor/process/address-variables.ts';

/** `voters` are as many followers as a candidate needs for a majority: one of three members, or two of five. */
export const namedRoles = ['leader', 'follower', 'voters'] as const;
export type NamedRoles = ReadonlyMap<string, (typeof namedRoles)[number]>;

/** The members that each name stands for. */
export type Names = ReadonlyMap<string, readonly string[]>;

/** Returns the names in a healthy cluster of these members, whose first one leads. Witnesses get their names last. */
export function plannedNames(roles: NamedRoles, members: readonly Participant[]): Result<Names, string> {
  const voters = members.filter(isVoter);
  const [leader, ...followers] = namesOf([...voters.filter(canLead), ...voters.filter((one) => !canLead(one))]);
  return assignNames(roles, voters.length, leader, followers);
}

/** Gives each member at most one name. `size` is the number of voting members. The error says what is missing. */
export function assignNames(
  roles: NamedRoles,
  size: number,
  leader: string | undefined,
  followers: readonly string[],
): Result<Names, string> {
  const free = { leader: leader === undefined ? [] : [leader], follower: [...followers] };
  const names = new Map<string, readonly string[]>();
  for (const [name, role] of roles) {
    const count = role === 'voters' ? Math.floor(size / 2) : 1;
    const members = free[role === 'leader' ? role : 'follower'].splice(0, count);
    if (members.length < count) return err(`no ${role === 'leader' ? role : 'follower'} is left for ${name}`);
    names.set(name, members);
  }
  return ok(names);
}

/** Returns CLUSTERCTL_MEMBER_A for the name `a`, with its host and ports. The values of several members are separated by spaces. */
export function nameVariables(
  names: Names,
  specs: readonly Parameters<typeof addressVariables>[1][],
): Readonly<Record<string, string>> {
  const variables: Record<string, string> = {};
  for (const [name, members] of names)
    for (const spec of members.flatMap((member) => specs.filter((one) => one.name === member)))
      for (const [key, value] of Object.entries(addressVariables(`CLUSTERCTL_MEMBER_${variablePart(name)}`, spec)))
        variables[key] = key in variables ? `${variables[key]} ${value}` : value;
  return variables;
}

/**
 * Replaces the names in a command. A name of several members gives a link, a voter or a command for each. They act as
 * one member: `--only` keeps them connected, and if one is the candidate, the others vote too.
 */
export function withNames(command: FaultCommand, names: Names): readonly FaultCommand[] {
  const membersOf = (target: string) => names.get(target) ?? [target];
  const firstOf = (target: string) => membersOf(target)[0] ?? target;
  const linksOf = (specs: readonly LinkSpec[]) =>
    specs.flatMap((spec) =>
      membersOf(spec.from).flatMap((from) => membersOf(spec.to).map((to) => ({ ...spec, from, to }))),
    );
  if (command.type === 'elect') {
    const voters = command.voters?.flatMap(membersOf).concat(membersOf(command.target).slice(1));
    return [{ ...command, target: firstOf(command.target), ...(voters && { voters }) }];
  }
  if (command.type === 'partition' && 'links' in command.partition) {
    const { type, links } = command.partition;
    const ends = type === 'only' ? new Set(links.flatMap(({ from, to }) => [from, to])) : [];
    const inner = [...ends]
      .map(membersOf)
      .flatMap((group) => group.flatMap((from, at) => group.slice(at + 1).map((to) => ({ from, to, bothWays: true }))));
    return [{ ...command, partition: { ...command.partition, links: [...linksOf(links), ...inner] } }];
  }
  if (command.type === 'partition' && command.partition.type === 'halves')
    return [{ ...command, partition: { type: 'halves', group: command.partition.group?.flatMap(membersOf) ?? null } }];
  if (command.type === 'offline') return [{ ...command, targets: command.targets.flatMap(membersOf) }];
  const groups = [...new Set(targetsOf(command))].filter((target) => membersOf(target).length > 1);
  const choices = groups.reduce<readonly ReadonlyMap<string, string>[]>(
    (all, group) => all.flatMap((chosen) => membersOf(group).map((member) => new Map([...chosen, [group, member]]))),
    [new Map()],
  );
  return choices.map((chosen) => retarget(command, (target) => chosen.get(target) ?? firstOf(target)));
}
