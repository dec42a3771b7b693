/** Finds the answer to a shell that asks for completions. Pure. */
import { unreachable } from '../../base/assert.ts';
import type { Completions } from '../../base/cobra/completions.ts';
import { roleTargets } from '../../faults/model/target-resolver.ts';
import type { Candidate, Wanted } from './wanted.ts';

/** Names that are found out only by looking at the machine. */
export interface Names {
  entries(): Promise<readonly string[]>;
  processes(): Promise<readonly string[]>;
  /** Returns the ids of active faults. */
  faults(): Promise<readonly string[]>;
}

/** The lines are whole words: a prefix such as `--env=` is part of them. */
export async function answer(wanted: Wanted, current: string, names: Names): Promise<Completions> {
  if (wanted.type === 'candidates') return list('words', wanted.candidates, current);
  const { kind, prefix, used } = wanted;
  const fresh = (all: readonly string[]) =>
    all.filter((word) => !used.includes(word)).map((word) => ({ word: prefix + word, summary: '' }));
  switch (kind.type) {
    case 'words':
      return list('words', fresh(kind.words), current);
    case 'wordsOrFiles':
      return /[/.~]/.test(current) ? list('files', [], current) : list('words', fresh(kind.words), current);
    case 'entries':
      return list('words', fresh(await names.entries()), current);
    case 'processes':
      return list('words', fresh(await names.processes()), current);
    case 'targets':
      return list('words', fresh([...(await names.processes()), ...roleTargets, ...(kind.more ?? [])]), current);
    case 'faults':
      return list('words', fresh(await names.faults()), current);
    case 'counts':
    case 'formation': {
      // `web=2,` stays, and the names in it are not offered again.
      const done = current.slice(prefix.length, current.lastIndexOf(',') + 1);
      const have = done.split(',').map((part) => part.split('=')[0] ?? '');
      const others = [...(kind.type === 'formation' ? ['all'] : []), ...(await names.entries())].filter(
        (name) => !have.includes(name),
      );
      return list(
        'open',
        others.map((name) => ({ word: `${prefix}${done}${name}=`, summary: '' })),
        current,
      );
    }
    case 'files':
    case 'folders':
      return list(kind.type, [], current);
    case 'anything':
      return list('words', [], current);
    default:
      return unreachable(kind);
  }
}

function list(directive: Completions['directive'], all: readonly Candidate[], current: string): Completions {
  const matching = all.filter(({ word }) => word.startsWith(current));
  return { directive, lines: matching.map(({ word, summary }) => (summary === '' ? word : `${word}\t${summary}`)) };
}
