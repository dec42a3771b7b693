/** Writes Procfiles for clusters that need certain ports, ids, schemes or processes. Other tests let `startCluster()` choose. */
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { Cluster } from 'clusterctl';
import { shellWord } from '../../../src/base/shell/shell-word.ts';
import { freePorts } from '../machine/ports.ts';
import { startCluster } from './lenient-cluster.ts';

export interface ProcfileOptions {
  /** Other lines. */
  readonly entries?: readonly string[];
  /** For all etcds. */
  readonly flags?: readonly string[];
  /** The ports, alternating between client and peer. The default is free ones. */
  readonly ports?: readonly number[];
  /** Member and cluster ids follow from this and the peer URLs. */
  readonly token?: string;
  /** With "https", for clients and peers, the flags must name the certificates. */
  readonly scheme?: 'http' | 'https';
  /** The scheme of the peer URLs, if it differs. */
  readonly peerScheme?: 'unix';
}

/**
 * Writes a Procfile with one etcd for each program: `etcd`, which is that of the run, or a path. The processes are called etcd1, etcd2 and so
 * on, and the members infra1, infra2… Resolves to the path of the file.
 */
export async function writeProcfile(
  folder: string,
  programs: readonly string[],
  { entries = [], flags = [], token = 'etcd-cluster-1', scheme = 'http', ...options }: ProcfileOptions = {},
): Promise<string> {
  const ports = options.ports ?? (await freePorts(2 * programs.length));
  const clientUrl = (at: number) => `${scheme}://127.0.0.1:${ports[2 * at]}`;
  const host = options.peerScheme === undefined ? `${scheme}://127.0.0.1` : `${options.peerScheme}://localhost`;
  const peerUrl = (at: number) => `${host}:${ports[2 * at + 1]}`;
  const cluster = programs.map((_, at) => `infra${at + 1}=${peerUrl(at)}`).join(',');
  const lines = programs.map((program, at) => {
    const words = [
      `--name=infra${at + 1}`,
      `--listen-client-urls=${clientUrl(at)}`,
      `--advertise-client-urls=${clientUrl(at)}`,
      `--listen-peer-urls=${peerUrl(at)}`,
      `--initial-advertise-peer-urls=${peerUrl(at)}`,
      `--initial-cluster=${cluster}`,
      `--initial-cluster-token=${token}`,
      ...flags,
    ];
    return `etcd${at + 1}: ${[calledEtcd(program, folder), ...words].map(shellWord).join(' ')}`;
  });
  const file = join(folder, 'Procfile');
  writeFileSync(file, `${[...lines, ...entries].join('\n')}\n`);
  // The sockets of unix URLs are files in the working directory.
  if (options.peerScheme === 'unix') writeFileSync(join(folder, 'clusterctl.yaml'), 'defaults: { cwd: . }\n');
  return file;
}

/** Starts a cluster from such a Procfile, which is gone afterwards. So the programs must be called etcd. */
export async function startWritten(programs: readonly string[], options?: ProcfileOptions): Promise<Cluster> {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-written-'));
  try {
    return await startCluster({ procfile: await writeProcfile(folder, programs, options) });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Returns a path by which a run takes the program for an etcd. A link to it is in `folder`, if it has another name. */
function calledEtcd(program: string, folder: string): string {
  if (basename(program) === 'etcd') return program;
  const path = join(mkdtempSync(join(folder, 'program-')), 'etcd');
  symlinkSync(program, path);
  return path;
}
