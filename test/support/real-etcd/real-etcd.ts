/** Finds and runs the programs of real etcd, if the machine has them. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';

const folder = process.env['REAL_ETCD_DIR'] ?? '';

/** Returns the path of a program in REAL_ETCD_DIR (etcd, etcdctl, etcdutl, etcd-last-release…), or null. */
export function realProgram(name: string): string | null {
  const path = join(folder, name);
  return folder !== '' && existsSync(path) ? path : null;
}

/** Returns the path of Debian's etcdctl 3.4.23, or null. */
export function debianEtcdctl(): string | null {
  return existsSync('/usr/bin/etcdctl') ? '/usr/bin/etcdctl' : null;
}

/** Returns the path of Debian's etcd 3.4.23, or null. */
export function debianEtcd(): string | null {
  return existsSync('/usr/bin/etcd') ? '/usr/bin/etcd' : null;
}

/** Returns the path of a program on the PATH, or null. */
export function programOnPath(name: string): string | null {
  const paths = (process.env['PATH'] ?? '').split(':').map((one) => join(one, name));
  return paths.find((path) => existsSync(path)) ?? null;
}

export interface Run {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program until it exits. After 50 s, before the test's own timeout, kills it and returns the code -1. Never rejects. */
export async function run(
  program: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  { cwd = process.cwd(), input = '' }: { readonly cwd?: string; readonly input?: string } = {},
): Promise<Run> {
  const { exitCode, stdout, stderr } = await execa(program, args, {
    cwd,
    env: { PATH: process.env['PATH'], ...env },
    extendEnv: false,
    input,
    reject: false,
    stripFinalNewline: false,
    timeout: 50_000,
  });
  return { code: exitCode ?? -1, stdout, stderr };
}
