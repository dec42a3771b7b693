/**
 * Runs short scenarios on members with planted bugs. Each must fail for the right reason, and pass on the member without the bug. Each bug
 * takes up to a minute; PLANTED_BUGS=2 tries only that many, from all over the list.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { checkHistory } from '../../src/chaos/history/etcd/check.ts';
import { HistoryParser } from '../../src/chaos/history/etcd/parse.ts';
import type { FailureCode } from '../../src/chaos/history/verdict.ts';
import { finds } from '../chaos/planted/finds.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'clusterctl-planted-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** The longest that a bug may take to be found. */
const limitMs = 120_000;

interface Found {
  readonly exitCode: number | undefined;
  readonly output: string;
  /** The kinds of failures that the checkers have found. */
  readonly codes: readonly FailureCode[];
}

async function run(scenario: string, etcd: string): Promise<Found> {
  const report = join(folder, 'report');
  const file = join(root, 'test/chaos/planted', `${scenario}.yaml`);
  const words = ['chaos', 'run', file, '--seed', '1', '--etcd', etcd, '--report', report];
  const { exitCode, all } = await execa(join(root, 'bin/clusterctl'), words, {
    all: true,
    reject: false,
    timeout: limitMs,
  });
  return { exitCode, output: all, codes: codesIn(join(report, 'history.jsonl')) };
}

function codesIn(file: string): FailureCode[] {
  const parser = new HistoryParser(file);
  for (const line of readFileSync(file, 'utf8').split('\n')) parser.push(line);
  const history = parser.finish();
  if (!history.ok) throw new Error(history.error.map(({ line, message }) => `${file}:${line}: ${message}`).join('\n'));
  const verdicts = checkHistory(history.value, { writeGapMs: null }).map(({ verdict }) => verdict);
  return verdicts.flatMap((verdict) => (verdict.type === 'failed' ? [verdict.code] : []));
}

const count = Math.min(finds.length, Number(process.env['PLANTED_BUGS'] ?? finds.length));
const step = count > 1 ? (finds.length - 1) / (count - 1) : finds.length;
const tried = finds.filter((_, at) => Math.floor(at / step) > Math.floor((at - 1) / step));

it.each([...new Set(tried.map(([, scenario]) => scenario))])('%s passes on the real member', async (scenario) => {
  const { exitCode, output } = await run(scenario, 'bundled');
  expect(exitCode, output).toBe(0);
});

it.each(tried)('%s is found by %s as %j', async (bug, scenario, expected) => {
  const member = join(folder, bug);
  await execa(process.execPath, [join(root, 'scripts/plant-bug.mjs'), bug, member]);
  const { exitCode, output, codes } = await run(scenario, join(member, 'shims'));
  expect(
    codes.filter((code) => expected.includes(code)),
    output,
  ).not.toEqual([]);
  expect(exitCode, output).toBe(1);
});
