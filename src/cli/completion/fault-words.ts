/** Finds out what comes next in the words of a fault, which have flags of their own. Pure. */

import { groupTargets } from '../../faults/model/target-resolver.ts';
import type { Flag } from '../../faults/model/words.ts';
import { flagsOf } from '../../faults/planning/parse.ts';
import { verbCalled } from '../../faults/table.ts';
import type { Wanted } from './wanted.ts';

/** `operands` are the words after `fault`. Null means to offer what every command takes, including its general flags. */
export function wantedOfFault(operands: readonly string[], current: string): Wanted | null {
  const verb = verbCalled(operands[0]);
  if (verb === undefined) return null;
  const flags = new Map(Object.entries(flagsOf(verb)));
  const before = flags.get(/^--?([a-z-]+)$/.exec(operands.at(-1) ?? '')?.[1] ?? '');
  if (before?.takes !== undefined && !current.startsWith('-')) return valueFor(before, '');
  const [prefix = '', name = ''] = /^--?([a-z-]+)=/.exec(current) ?? [];
  const typed = flags.get(name);
  if (typed?.takes !== undefined) return valueFor(typed, prefix);
  if (current.startsWith('-') || verb.operands === 'flags') {
    const own = [...flags].map(([name, { summary }]) => ({ word: `--${name}`, summary }));
    return { type: 'candidates', candidates: [...own, { word: '--json', summary: 'Print JSON' }] };
  }
  if (verb.takesAll) return { type: 'kind', kind: { type: 'targets', more: groupTargets }, prefix: '', used: operands };
  return { type: 'kind', kind: { type: verb.operands ?? 'anything' }, prefix: '', used: operands };
}

function valueFor({ values = [] }: Flag, prefix: string): Wanted {
  return {
    type: 'kind',
    kind: values === 'targets' ? { type: values } : { type: 'words', words: values },
    prefix,
    used: [],
  };
}
