/**
 * Lets a reference follow the file that overrides its variable. With `NAME=dev` and `URL=db/$NAME` in `.env`, and `NAME=mine` in
 * `.env.local`, URL is `db/mine`. Either file may refer to the other, so they are parsed again until no value changes. Pure.
 */
import type { EnvFile, Surroundings } from './model.ts';

/** Each pass follows one more reference from file to file. */
const passesMax = 100;

/**
 * `files` are in the order of reading, and `ranks` has their indexes, with the winner last. `parse` parses the file with an index again.
 * In a cycle, as with `NAME=$URL` in `.env.local`, the reference keeps the value of its own file.
 */
export function withOverrides(
  files: readonly EnvFile[],
  ranks: readonly number[],
  parse: (index: number, around: Pick<Surroundings, 'earlier' | 'overrideOf'>) => EnvFile,
): readonly EnvFile[] {
  const cyclic = new Set<string>();
  let last = files;
  for (let pass = 0; pass < passesMax; pass++) {
    const winners = new Map(
      ranks.flatMap((index) => (last[index]?.assignments ?? []).map((one) => [one.key, { index, one }] as const)),
    );
    const next: EnvFile[] = [];
    for (const index of files.keys()) {
      const overrideOf = (name: string, key: string) => {
        const winner = winners.get(name);
        if (winner === undefined || winner.index === index) return undefined;
        if (winner.one.builtFrom?.includes(key)) cyclic.add(`${key} ${name}`);
        return cyclic.has(`${key} ${name}`) ? undefined : winner.one;
      };
      next.push(parse(index, { earlier: ranks.flatMap((rank) => next[rank] ?? []), overrideOf }));
    }
    if (JSON.stringify(next) === JSON.stringify(last)) break;
    last = next;
  }
  return last;
}
