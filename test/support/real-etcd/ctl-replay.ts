/**
 * Repeats what was recorded of etcdctl in front of etcd 3.6.5, with any etcdctl and in front of three bundled members, and lists every
 * difference. Ids, ports and the term differ between clusters, so they are translated.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { Cluster } from 'clusterctl';
import { expect } from 'vitest';
import { memberId } from '../../../src/server/cluster/ids.ts';
import { TestClient } from '../clients/client.ts';
import { startWritten } from '../clusters/procfile.ts';
import { freePorts } from '../machine/ports.ts';
import { helpLayout, withoutChance, withoutLog } from './ctl-output.ts';
import type { Run } from './real-etcd.ts';

export interface Etcdctl {
  readonly program: string;
  readonly env: Readonly<Record<string, string>>;
  /** Runs a command that ends by itself. */
  run(args: readonly string[], input: string): Promise<Run>;
}

interface CtlCall {
  readonly n: number;
  readonly args: readonly string[];
  readonly stdin: string | null;
  readonly exit: number;
  /** The numbers of the members that are asked. */
  readonly endpoints: readonly number[];
  /** Why the call is not compared. `standIn` then has the writes that other calls depend on. */
  readonly skip?: string;
  readonly standIn?: readonly (readonly string[])[];
  /** The calls that are made while a watch runs. It is ended when it has printed everything. */
  readonly during?: readonly (readonly string[])[];
  readonly stdout: string;
  /** Standard error without the lines of the client's log. */
  readonly stderr: string;
}

const recordedIds = ['8211f1d0f64f3269', '91bc3c398fb3c146', 'fd422379fda50e48'];
const recordedClusterId = 'ef37ad9dc622a7c4';
const recordedPorts = [12379, 12380, 22379, 22380, 32379, 32380];

/** Resolves to the calls that differ. `recording` is a file of testdata/etcd. */
export async function replayCtl(recording: string, etcdctl: Etcdctl): Promise<readonly unknown[]> {
  const ports = await freePorts(recordedPorts.length);
  const token = tokenOfSortedIds(ports);
  // Logging in would otherwise take most of the time.
  const flags = ['--bcrypt-cost=4'];
  await using cluster = await startWritten(['etcd', 'etcd', 'etcd'], { ports, token, flags });
  return await replay(recording, etcdctl, cluster, ports, token);
}

async function replay(
  recording: string,
  etcdctl: Etcdctl,
  cluster: Cluster,
  ports: readonly number[],
  token: string,
): Promise<readonly unknown[]> {
  const endpoints = cluster.endpoints.map((url) => new URL(url).host);
  const leases = new Leases();
  const translateCluster = await translation(endpoints[0] ?? '', ports, token);
  const translate = (text: string): string => leases.translate(translateCluster(text));
  const calls: readonly CtlCall[] = JSON.parse(
    readFileSync(new URL(`../../testdata/etcd/${recording}.json`, import.meta.url), 'utf8'),
  );
  const differences: unknown[] = [];
  for (const call of calls) {
    const at = `--endpoints=${call.endpoints.map((n) => endpoints[n - 1]).join(',')}`;
    const runAll = async (all: readonly (readonly string[])[]) => {
      for (const args of all) await etcdctl.run([at, ...args], '');
    };
    await runAll(call.standIn ?? []);
    if (call.skip !== undefined) continue;
    const args = [at, ...call.args.map(translate)];
    const { code, stdout, stderr } =
      call.during === undefined
        ? await etcdctl.run(args, expandInput(call.stdin ?? ''))
        : await watch(etcdctl, endpoints[0] ?? '', args, call.stdin, translate(call.stdout), () =>
            runAll(call.during ?? []),
          );
    leases.learn(call.stdout, stdout);
    const seen = { exit: code, stdout: helpLayout(withoutChance(stdout)), stderr: withoutLog(stderr) };
    const expected = {
      exit: call.exit,
      stdout: helpLayout(withoutChance(translate(call.stdout))),
      stderr: translate(call.stderr),
    };
    if (JSON.stringify(seen) !== JSON.stringify(expected))
      differences.push({ n: call.n, args: call.args, expected, seen });
  }
  return differences;
}

/**
 * Runs `etcdctl watch` and, once its watchers exist, what is to be done meanwhile. Ends it when it has printed as much as expected. With
 * input, it ends by itself when the input does.
 */
async function watch(
  { program, env }: Etcdctl,
  endpoint: string,
  args: readonly string[],
  input: string | null,
  expected: string,
  act: () => Promise<void>,
): Promise<Run> {
  // The member may not have noticed yet that the previous etcdctl has exited.
  await expect.poll(() => watchersAt(endpoint)).toBe(0);
  const child = spawn(program, args, { env: { PATH: process.env['PATH'], ...env } });
  const printed = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk) => {
    printed.stdout += chunk;
  });
  child.stderr.on('data', (chunk) => {
    printed.stderr += chunk;
  });
  const ended = new Promise<number | null>((done) => child.once('close', done));
  if (input !== null) child.stdin.write(input);
  const lines = input?.split('\n') ?? ['watch'];
  const count = lines.filter((line) => line.startsWith('watch')).length;
  await expect.poll(() => watchersAt(endpoint)).toBe(count);
  // Each watcher prints the progress.
  const told = lines.includes('progress') ? count : 0;
  await expect.poll(() => printed.stdout.split('progress notify').length - 1).toBe(told);
  await act();
  await expect.poll(() => printed.stdout.length).toBeGreaterThanOrEqual(expected.length);
  if (input === null) child.kill('SIGKILL');
  else child.stdin.end();
  return { code: (await ended) ?? -9, ...printed };
}

async function watchersAt(endpoint: string): Promise<number> {
  const metrics = await (await fetch(`http://${endpoint}/metrics`)).text();
  return Number(/^etcd_debugging_mvcc_watcher_total (\d+)/m.exec(metrics)?.[1]);
}

/** Translates the ids that the server chooses for leases, which differ from the recorded ones. */
class Leases {
  readonly #ids = new Map<string, string>();

  /** Learns an id from the output of a grant. */
  learn(recorded: string, seen: string): void {
    const simple = /^lease ([0-9a-f]+) granted with TTL\(\d+s\)\n$/;
    const json = /^\{.*"ID":(\d+),"TTL":\d+,"Error":""\}\n$/;
    const hex = [recorded, seen].map((text) => simple.exec(text)?.[1] ?? hexOf(json.exec(text)?.[1]));
    const [from, to] = hex;
    if (from === undefined || to === undefined) return;
    this.#ids.set(from, to);
    this.#ids.set(String(BigInt(`0x${from}`)), String(BigInt(`0x${to}`)));
  }

  translate(text: string): string {
    let translated = text;
    for (const [from, to] of this.#ids) translated = translated.replaceAll(from, to);
    return translated;
  }
}

function hexOf(decimal: string | undefined): string | undefined {
  return decimal === undefined ? undefined : BigInt(decimal).toString(16);
}

/**
 * Finds a token that gives ids of the same order and width as the recorded ones, because tables list members by id and are as wide as the
 * ids.
 */
export function tokenOfSortedIds(ports: readonly number[]): string {
  for (let attempt = 0; attempt < 10_000; attempt++) {
    const token = `token-${attempt}`;
    const ids = idsOf(ports, token);
    if (ids.every((id, i) => id.length === 16 && (i === 0 || id > (ids[i - 1] ?? '')))) return token;
  }
  throw new Error('no token gives ids in order');
}

function idsOf(ports: readonly number[], token: string): string[] {
  return [1, 3, 5].map((i) => memberId([`http://127.0.0.1:${ports[i]}`], token).toString(16));
}

/** Replaces the recorded ids (hexadecimal and decimal), ports and term with those of this cluster. */
async function translation(
  endpoint: string,
  ports: readonly number[],
  token: string,
): Promise<(text: string) => string> {
  const client = new TestClient(`http://${endpoint}`);
  const status = await client.call('etcdserverpb.Maintenance/Status', {});
  client.close();
  if (!status.ok) throw new Error(status.message);
  const header = status.answer['header'] as { cluster_id: string; raft_term: string };
  const pairs = new Map<string, string>();
  const pairIds = (recorded: string, own: string): void => {
    pairs.set(recorded, own);
    pairs.set(BigInt(`0x${recorded}`).toString(), BigInt(`0x${own}`).toString());
  };
  pairIds(recordedClusterId, BigInt(header.cluster_id).toString(16));
  for (const [i, id] of idsOf(ports, token).entries()) pairIds(recordedIds[i] ?? '', id);
  for (const [i, port] of ports.entries()) pairs.set(String(recordedPorts[i]), String(port));
  const pattern = new RegExp([...pairs.keys()].join('|'), 'g');
  return (text) =>
    text
      .replace(pattern, (match) => pairs.get(match) ?? match)
      .replace(/"raft_term":\d+/g, `"raft_term":${header.raft_term}`)
      .replace(/"RaftTerm" : \d+/g, `"RaftTerm" : ${header.raft_term}`);
}

/** Expands long input, which is recorded as "x*length". */
function expandInput(stdin: string): string {
  const run = /^x\*(\d+)$/.exec(stdin);
  return run === null ? stdin : 'x'.repeat(Number(run[1]));
}
