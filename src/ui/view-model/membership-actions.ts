/** Adding and removing the members of generated clusters, as `clusterctl scale` does. Pure. */
import { membersMax } from '../../supervisor/formation.ts';
import type { Observation } from '../../supervisor/observe/model.ts';
import type { Choice } from './actions.ts';
import { printable } from './line.ts';

export function membershipChoices({ processes }: Observation): readonly Choice[] {
  const generated = processes.flatMap(({ name, generated }) => (generated ? { name, ...generated } : []));
  return [...Map.groupBy(generated, ({ entry }) => entry)].flatMap(([entry, members]) => {
    const scale = (size: number, label: string, question: string): Choice => ({
      label,
      action: { words: ['scale', `${entry}=${size}`] },
      question: printable(
        `${question} The next start needs --members ${size}, or with a Procfile -m ${entry}=${size}.`,
      ),
    });
    const { length } = members;
    const added = `${entry}${length + 1}`;
    const last = members.at(-1);
    return [
      ...(length < membersMax ? [scale(length + 1, `Add a member: ${added}`, `Add ${added} to the cluster?`)] : []),
      ...(length > 1 && last !== undefined
        ? [
            scale(
              length - 1,
              `Remove a member: ${last.name}`,
              `Remove ${last.name}, and delete its data in ${last.dataDir}?`,
            ),
          ]
        : []),
    ];
  });
}
