/** What tests need beside the methods of a cluster of `startCluster()`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Cluster, Member } from 'clusterctl';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import type { RunStatus } from '../../../src/supervisor/control/protocol.ts';
import { TestClient } from '../clients/client.ts';
import { until } from '../until.ts';

const clusterctl = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));

/** Returns a new folder that is removed after the test. */
export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-scratch-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Returns a member by its place, from 0. */
export function memberOf({ members }: Pick<Cluster, 'members'>, at: number): Member {
  const member = members[at];
  if (member === undefined) throw new Error(`there is no member ${at}, only ${members.length}`);
  return member;
}

/** Returns a client of this member that is closed after the test. */
export function clientOf({ endpoint }: Pick<Member, 'endpoint'>): TestClient {
  const client = new TestClient(endpoint);
  onTestFinished(() => client.close());
  return client;
}

/** Resolves when a process has written this text, at `from` or later in its log. */
export async function untilLogged(cluster: Cluster, name: string, text: string, from = 0): Promise<void> {
  let log = '';
  const isThere = async () => {
    log = await cluster.log(name);
    return log.includes(text, from);
  };
  await until(isThere, { what: () => `"${text}" from ${name}\n${log.slice(from)}`, withinMs: 30_000, everyMs: 20 });
}

/** Runs a command of clusterctl on this cluster, and resolves to what it prints. */
export async function clusterctlIn({ env }: Cluster, ...words: string[]): Promise<string> {
  return (await execa(clusterctl, words, { env })).stdout;
}

/** Asks again if the supervisor is too busy to answer in time. */
export async function statusOf(cluster: Cluster): Promise<RunStatus> {
  const words = ['status', '--json', '--state-dir', cluster.env['CLUSTERCTL_RUN'] ?? ''];
  const ask = () => clusterctlIn(cluster, ...words).catch(() => null);
  return JSON.parse(await until(ask, { what: 'the status of the cluster', withinMs: 30_000, everyMs: 100 }));
}

/** Resolves to the exit code of a process when it has ended by itself. */
export async function exitCodeOf(cluster: Cluster, name: string): Promise<number | null> {
  const ended = async () =>
    (await statusOf(cluster)).processes.find((one) => one.name === name && one.outcome !== null);
  const { exit } = await until(ended, { what: `the end of ${name}`, withinMs: 30_000, everyMs: 100 });
  return exit?.code ?? null;
}
