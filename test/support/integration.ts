/** Tells integration tests from unit tests. Both lie in the folders that mirror `src`. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** Real processes, threads, sockets and clocks. With these, a busy machine can change the result of a test. */
const realIo =
  /^import (?!type )[^;]* from '(?:execa|node:(?:child_process|worker_threads|net|tls|https?|http2))';|\b(?:setTimeout|systemClock|performance\.now)\b|\bexpect\s*\.poll\(/m;

/** Returns the test files that use real I/O, by themselves or through their helpers, apart from those in the `others` folders. */
export function integrationTests(others: readonly string[]): string[] {
  const known = new Map<string, boolean>();
  const usesRealIo = (file: string): boolean => {
    if (!known.has(file)) {
      const text = readFileSync(join(root, file), 'utf8');
      const helpers = [...text.matchAll(/^import (?!type )[^;]* from '(\.[^']+\.ts)';/gm)]
        .map(([, path = '']) => posix.join(file, '..', path))
        .filter((path) => path.startsWith('test/'));
      known.set(file, realIo.test(text) || helpers.some(usesRealIo));
    }
    return known.get(file) === true;
  };
  return readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .map((file) => `test/${file}`)
    .filter((file) => file.endsWith('.test.ts') && !others.some((folder) => file.startsWith(`${folder}/`)))
    .filter(usesRealIo);
}
