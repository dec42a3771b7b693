/** Generates the help of `clusterctl fault` from the declarations of the fault kinds. Pure. */

import type { Flag } from '../../faults/model/words.ts';
import { flagsOf } from '../../faults/planning/parse.ts';
import { faultKinds, verbCalled, verbs } from '../../faults/table.ts';
import type { HelpSection } from './command.ts';
import { helpPage } from './help.ts';

const families = [
  ['process', 'Faults on processes'],
  ['link', 'Faults on links (start --links, except between etcd members)'],
  ['etcd', 'Faults on etcd (move-leader, replace and remove also on declared clusters)'],
  [undefined, 'Healing'],
] as const;

export const faultSections: readonly HelpSection[] = families.map(([family, title]) => ({
  title,
  rows: verbs
    .filter(({ type }) => faultKinds.find((kind) => kind.type === type)?.family === family)
    .map(({ usage, summary }) => [usage, summary]),
}));

/** Returns null if `word` is not a verb. */
export function verbHelp(word: string): string | null {
  const verb = verbCalled(word);
  if (verb === undefined) return null;
  const rows = Object.entries(flagsOf(verb)).map(([name, flag]) => flagRow(name, flag));
  const example = `Example: clusterctl fault ${verb.example ?? verb.usage.replace(/\[?NAME\]?/, 'etcd1')}`;
  return helpPage(`fault ${verb.usage}`, [`${verb.summary}.`, example], [{ title: 'Flags', rows }]);
}

function flagRow(name: string, { takes, valueName = 'VALUE', summary, values }: Flag): readonly [string, string] {
  const operand = { none: '', value: ` ${valueName}`, optional: ` [${valueName}]` }[takes ?? 'none'];
  return [`--${name}${operand}`, typeof values === 'object' ? `${summary} (${values.join(', ')})` : summary];
}
