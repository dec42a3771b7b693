/** Decides which problems of env files count, once it is known which values are used. Pure. */

import type { Problem } from '../../base/files/problem.ts';
import { firstOf } from '../../base/text/english.ts';
import type { Variable } from './merge.ts';
import type { EnvFile } from './model.ts';

/** The warnings that say that a value has lost a part, or that a line is no assignment. */
const mistakeCodes = ['vanished', 'not-an-assignment'];
const keysShownMax = 10;

/**
 * Returns each problem once, and the errors first, so that many warnings do not push them off the screen. Nobody reads the
 * warnings of a test that has passed, so in a test a mistake is an error.
 */
export function problemsOf(files: readonly EnvFile[], used: readonly Variable[], isTest: boolean): readonly Problem[] {
  const usedLines = new Set(used.map(({ file, line }) => `${file}:${line}`));
  const ofFiles = files.flatMap(({ file, assignments, problems }) => {
    const unused = new Set(assignments.map(({ line }) => line).filter((line) => !usedLines.has(`${file}:${line}`)));
    return problems.filter(({ severity, line }) => severity === 'error' || !unused.has(line));
  });
  const all = [...ofFiles, ...new Set(used.flatMap(({ errorIfUsed }) => errorIfUsed ?? []))].map(
    (problem): Problem => (isTest && mistakeCodes.includes(problem.code) ? { ...problem, severity: 'error' } : problem),
  );
  return [...all.filter(({ severity }) => severity === 'error'), ...all.filter(({ severity }) => severity !== 'error')];
}

/**
 * Returns an error for each file such as `.env.local` that is listed before `.env`, and disagrees with it. Up to 0.11.0
 * the first file of such a list won. `place` is the file that has the list.
 */
export function reversedOrderErrors(files: readonly EnvFile[], place: string): readonly Problem[] {
  const pathOf = ({ file }: EnvFile) => file.replace(/^\.\//, '');
  const valuesOf = ({ assignments }: EnvFile) =>
    new Map(assignments.map(({ key, value, template }) => [key, template ?? value]));
  return files.flatMap((specific, at) =>
    files.slice(at + 1).flatMap((general): Problem[] => {
      const [path, stem] = [pathOf(specific), `${pathOf(general)}.`];
      if (!path.startsWith(stem) || path.includes('/', stem.length)) return [];
      const later = valuesOf(general);
      const keys = [...valuesOf(specific)].flatMap(([key, value]) => ((later.get(key) ?? value) === value ? [] : key));
      if (keys.length === 0) return [];
      const message = `${specific.file} is listed before ${general.file}, which would override its ${firstOf(keys, keysShownMax)}`;
      const hint = `the later file wins: swap them, or remove from ${specific.file} what is not meant to win`;
      return [{ file: place, line: 0, column: 0, severity: 'error', code: 'reversed-order', message, hint }];
    }),
  );
}
