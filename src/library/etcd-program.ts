/** Checks the names of etcds in options. */

import { resolve } from 'node:path';
import { parseRecovery, type Recovery } from '../etcd/recovery.ts';
import { parseReleaseName, type ReleaseName } from '../etcd/releases.ts';

const expected = "expected 'bundled', 'system' or the path of a program";

/** Returns the program with an absolute path. Throws a TypeError that names the option. */
export function etcdProgram(program: unknown, option: string): string {
  if (typeof program !== 'string' || program === '')
    throw new TypeError(`${option}: ${expected}, not ${shown(program)}`);
  return program === 'bundled' || program === 'system' ? program : resolve(program);
}

/** Does the same for a list with one program for each member. */
export function etcdPrograms(programs: unknown): readonly string[] {
  if (!Array.isArray(programs) || programs.length === 0)
    throw new TypeError(`etcd: ${expected}, or a list with one for each member, not ${shown(programs)}`);
  return programs.map((program, at) => etcdProgram(program, `etcd[${at}]`));
}

function shown(value: unknown): string {
  return JSON.stringify(value) ?? String(value);
}

/** Checks the option `recovery`. */
export function recoveryName(wanted: string): Recovery {
  const name = parseRecovery(wanted);
  if (!name.ok) throw new TypeError(`recovery: ${name.error}, not ${shown(wanted)}`);
  return name.value;
}

/** Checks the option `etcdVersion`. */
export function releaseName(wanted: string): ReleaseName {
  const name = parseReleaseName(String(wanted));
  if (!name.ok) throw new TypeError(`etcdVersion: ${name.error}, not ${wanted}`);
  return name.value;
}
