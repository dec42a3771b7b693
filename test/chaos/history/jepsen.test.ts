/**
 * Compares the search with porcupine on histories that Jepsen recorded of etcd. They come from porcupine's Go module, which
 * `go mod download github.com/anishathalye/porcupine@latest` puts into Go's cache.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkWorkload } from '../../../src/chaos/history/workloads/check.ts';
import { parsed } from './workloads/histories.ts';

const module = findModule();

function findModule(): string | null {
  const goPath = process.env['GOPATH']?.split(':')[0] ?? join(homedir(), 'go');
  const owner = join(process.env['GOMODCACHE'] ?? join(goPath, 'pkg', 'mod'), 'github.com', 'anishathalye');
  const names = existsSync(owner) ? readdirSync(owner).filter((name) => name.startsWith('porcupine@')) : [];
  const newest = names.sort((a, b) => a.localeCompare(b, undefined, { numeric: true })).at(-1);
  return newest === undefined ? null : join(owner, newest);
}

/** Returns the numbers of the logs, and whether each is linearizable. */
function expectedResults(folder: string): [number, boolean][] {
  const text = readFileSync(join(folder, 'porcupine_test.go'), 'utf8');
  return [...text.matchAll(/checkJepsen\(t, (\d+), (true|false)\)/g)].map((match) => [
    Number(match[1]),
    match[2] === 'true',
  ]);
}

describe.skipIf(module === null)(
  'histories that Jepsen recorded (skipped without porcupine in the cache of Go modules)',
  () => {
    const folder = module ?? '';

    it('are judged as porcupine judges them', () => {
      const expected = module === null ? [] : expectedResults(folder);
      expect(expected.length).toBe(102);
      const found = expected.map(([number]) => {
        const log = readFileSync(join(folder, `test_data/jepsen/etcd_${String(number).padStart(3, '0')}.log`), 'utf8');
        return [number, checkWorkload(parsed(log), { writeGapMs: null })[0]?.verdict.type];
      });
      expect(found).toEqual(expected.map(([number, isLegal]) => [number, isLegal ? 'passed' : 'failed']));
    });
  },
);
