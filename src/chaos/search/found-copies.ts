/** Puts the scenarios that a search has found into its evidence, so that a downloaded folder runs in any checkout. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { tryOr } from '../../base/try-or.ts';
import { portableCopy } from '../scenario-file.ts';
import type { Finding } from './result.ts';

const folderName = 'found';
/** Lists the copies in its folder, one a line. No other file there is replaced or deleted. */
const markName = '.clusterctl-copies';

/** Whether the search writes its scenarios straight into its evidence. */
export function isInEvidence(out: string, evidence: string): boolean {
  return resolve(out) === resolve(evidence, folderName);
}

/** Replaces the copies of an earlier search. Returns the path of each copy by that of its original. Throws file system errors. */
export function copyFound(findings: readonly Finding[], out: string, evidence: string): ReadonlyMap<string, string> {
  if (isInEvidence(out, evidence)) return new Map();
  const folder = join(evidence, folderName);
  const mark = join(folder, markName);
  const earlier = tryOr(() => readFileSync(mark, 'utf8').split('\n'), []).filter((name) => name.endsWith('.yaml'));
  for (const name of earlier) rmSync(join(folder, basename(name)), { force: true });
  rmSync(mark, { force: true });

  const pairs = findings.map(({ file }) => [file, join(folder, basename(file))] as const);
  const copies = new Map(pairs.filter(([, copy]) => !existsSync(copy)));
  if (copies.size === 0) return copies;
  mkdirSync(folder, { recursive: true });
  writeFileSync(mark, [...copies.values()].map((copy) => `${basename(copy)}\n`).join(''));
  for (const [file, copy] of copies) writeFileSync(copy, portableCopy(file, copy));
  return copies;
}
