/** Finds the processes that events name by the ids of their members. Pure. */
import type { Observation } from './model.ts';

/** Returns the name of the process that an event means by a member id or a name. */
export type NameOf = (name: string) => string;

/** Until it is known which process a member is, events may name it by its id. */
export function namesIn({ processes, formerMembers = [] }: Pick<Observation, 'processes' | 'formerMembers'>): NameOf {
  const names = new Map([
    ...formerMembers.map(({ name, memberId }) => [memberId, name] as const),
    ...processes.flatMap(({ name, member }) => (member?.memberId ? [[member.memberId, name] as const] : [])),
  ]);
  return (name) => names.get(name) ?? name;
}
