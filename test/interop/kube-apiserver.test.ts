/**
 * Kubernetes on bundled members: its API server creates, lists and watches objects while the members lose their leader. With
 * INSTALL_SLOW_CLIENTS, the server is built once, into the cache folder of the user, which takes half an hour or more. Without that build,
 * the `kube-apiserver` on the PATH is used.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Fault } from 'clusterctl';
import { afterEach, beforeAll, expect, it } from 'vitest';
import { ok, type Result } from '../../src/base/result.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { freePorts } from '../support/machine/ports.ts';
import { programOnPath } from '../support/real-etcd/real-etcd.ts';
import { until } from '../support/until.ts';
import { type ClientProgram, install } from './clients/programs.ts';

const apiServer: ClientProgram = {
  name: 'kube-apiserver',
  files: ['kube/go.mod', 'kube/go.sum'],
  install: 'go build -trimpath -ldflags="-s -w" -o program k8s.io/kubernetes/cmd/kube-apiserver',
  isSlow: true,
  program: (folder) => ({ command: [join(folder, 'program')], env: {} }),
};

const buildMsMax = 2 * 3_600_000;
let program: Result<string, string>;
/** Only the release that is built here is known to use RangeStream. */
let isBuilt = false;
beforeAll(async () => {
  const built = await install(apiServer);
  const onPath = process.env['INSTALL_SLOW_CLIENTS'] === undefined ? programOnPath('kube-apiserver') : null;
  isBuilt = built.ok;
  if (built.ok) program = ok(built.value.command[0]);
  else program = onPath === null ? built : ok(onPath);
}, buildMsMax);

const closers: (() => Promise<unknown> | unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

const names = Array.from({ length: 200 }, (_, i) => `map-${String(i).padStart(3, '0')}`);

it.for(['3.6', '3.7'] as const)(
  'serves Kubernetes as %s, whose watch misses and repeats nothing while the leader is lost',
  async (etcdVersion, { skip }) => {
    if (!program.ok) return skip(program.error);
    const cluster = await startCluster({ etcdVersion });
    closers.push(() => cluster.close());
    const kubernetes = await Kubernetes.start(program.value, cluster.endpoints.join(','));
    closers.push(() => kubernetes.stop());
    await kubernetes.post('/api/v1/namespaces', { metadata: { name: 'demo' } });

    // It has filled its caches by now: through RangeStream where that exists, and page by page elsewhere.
    if (isBuilt) expect((await rangeStreams(cluster.endpoints)) > 0).toBe(etcdVersion === '3.7');

    const maps = '/api/v1/namespaces/demo/configmaps';
    const { metadata } = await kubernetes.get<List>(maps);
    const seen = kubernetes.watch(maps, metadata.resourceVersion, names.length + 2);
    let killed: Fault | null = null;
    for (const [i, name] of names.entries()) {
      if (i === 70) killed = await cluster.kill('leader');
      if (i === 140) await killed?.heal();
      await kubernetes.post(maps, { metadata: { name }, data: { i: String(i) } });
    }
    await kubernetes.call('PUT', `${maps}/${names[0]}`, { metadata: { name: names[0] }, data: { i: 'changed' } });
    await kubernetes.call('DELETE', `${maps}/${names[1]}`);

    const changes = [`MODIFIED ${names[0]}`, `DELETED ${names[1]}`];
    expect(await seen).toEqual([...names.map((name) => `ADDED ${name}`), ...changes]);
    const left = names.filter((name) => name !== names[1]);
    expect(await kubernetes.list(maps)).toEqual(left);
  },
);

/** Resolves to the number of calls of RangeStream that have succeeded. */
async function rangeStreams(endpoints: readonly string[]): Promise<number> {
  const pages = await Promise.all(endpoints.map(async (endpoint) => (await fetch(`${endpoint}/metrics`)).text()));
  const counts = pages
    .join('')
    .matchAll(/^grpc_server_handled_total\{grpc_code="OK",grpc_method="RangeStream".* (\d+)$/gm);
  return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
}

interface List {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
  readonly items: readonly { readonly metadata: { readonly name: string } }[];
}

interface WatchEvent {
  readonly type: string;
  readonly object: { readonly metadata: { readonly name: string; readonly resourceVersion: string } };
}

const token = 'secret';
const conflict = 409;
const startMsMax = 120_000;

class Kubernetes {
  readonly #port: number;
  readonly #process: ChildProcess;
  readonly #folder: string;
  readonly #agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
  log = '';

  private constructor(port: number, server: ChildProcess, folder: string) {
    this.#port = port;
    this.#process = server;
    this.#folder = folder;
    server.stderr?.on('data', (chunk) => {
      this.log += String(chunk);
    });
  }

  /** Starts an API server on a port of the loopback interface. Resolves when it is ready. */
  static async start(program: string, etcdServers: string): Promise<Kubernetes> {
    const [port = 0] = await freePorts(1);
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-kubernetes-'));
    const [keyFile, tokenFile] = [join(folder, 'accounts.key'), join(folder, 'tokens.csv')];
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    writeFileSync(keyFile, privateKey.export({ type: 'pkcs8', format: 'pem' }));
    writeFileSync(tokenFile, `${token},admin,admin,system:masters\n`);
    const flags = [
      ...[`--etcd-servers=${etcdServers}`, `--secure-port=${port}`, '--bind-address=127.0.0.1'],
      // It would publish its own address, which must not be a loopback one.
      ...['--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none'],
      ...[`--cert-dir=${folder}`, `--token-auth-file=${tokenFile}`, '--authorization-mode=AlwaysAllow'],
      ...['--service-account-issuer=https://localhost', `--service-account-key-file=${keyFile}`],
      ...[`--service-account-signing-key-file=${keyFile}`, '--service-cluster-ip-range=10.0.0.0/24'],
    ];
    const server = spawn(program, flags, { cwd: folder, stdio: ['ignore', 'ignore', 'pipe'] });
    const kubernetes = new Kubernetes(port, server, folder);
    try {
      await kubernetes.#retry(
        'its start',
        startMsMax,
        async () => (await kubernetes.#ask('GET', '/readyz')).status === 200,
      );
    } catch (error) {
      await kubernetes.stop();
      throw error;
    }
    return kubernetes;
  }

  async stop(): Promise<void> {
    this.#agent.destroy();
    const { exitCode, signalCode } = this.#process;
    if (exitCode === null && signalCode === null) {
      this.#process.kill('SIGKILL');
      await once(this.#process, 'exit');
    }
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Creates an object. A request that fails is repeated, as programs in a cluster do; the object may exist by then. */
  async post(path: string, object: object): Promise<void> {
    await this.call('POST', path, object);
  }

  async call(method: string, path: string, object?: object): Promise<void> {
    await this.#retry(`${method} ${path}`, 30_000, async () => {
      const { status } = await this.#ask(method, path, object);
      return status < 300 || (method === 'POST' && status === conflict);
    });
  }

  async get<T>(path: string): Promise<T> {
    const { status, text } = await this.#ask('GET', path);
    if (status !== 200) throw new Error(`${path}: ${text}`);
    return JSON.parse(text);
  }

  /** Resolves to the names of all objects, which are read in pages. */
  async list(path: string): Promise<string[]> {
    const found: string[] = [];
    let next = '';
    do {
      const page: List = await this.get(`${path}?limit=50&continue=${next}`);
      found.push(...page.items.map(({ metadata }) => metadata.name));
      next = page.metadata.continue ?? '';
    } while (next !== '');
    return found;
  }

  /** Resolves to the first events after a version. A watch that ends is continued after its last event, as informers do. */
  async watch(path: string, after: string, count: number): Promise<string[]> {
    const seen: string[] = [];
    let version = after;
    while (seen.length < count) {
      const response = await this.#open('GET', `${path}?watch=1&resourceVersion=${version}`);
      for await (const line of createInterface(response)) {
        const { type, object }: WatchEvent = JSON.parse(line);
        if (type === 'ERROR') throw new Error(`the watch has failed: ${line}`);
        seen.push(`${type} ${object.metadata.name}`);
        version = object.metadata.resourceVersion;
        if (seen.length === count) break;
      }
      response.destroy();
    }
    return seen;
  }

  async #retry(what: string, msMax: number, attempt: () => Promise<boolean>): Promise<void> {
    const lastWords = () => `kube-apiserver: ${what}\n${this.log.slice(-5_000)}`;
    const isOver = () => {
      if (this.#process.exitCode !== null) throw new Error(`ended before ${lastWords()}`);
      return attempt().catch(() => false);
    };
    await until(isOver, { what: lastWords, withinMs: msMax, everyMs: 100 });
  }

  async #ask(method: string, path: string, object?: object): Promise<{ status: number; text: string }> {
    const response = await this.#open(method, path, object);
    let text = '';
    for await (const chunk of response) text += String(chunk);
    return { status: response.statusCode ?? 0, text };
  }

  #open(method: string, path: string, object?: object): Promise<IncomingMessage> {
    const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
    return new Promise((done, fail) => {
      const call = request({ host: '127.0.0.1', port: this.#port, path, method, headers, agent: this.#agent }, done);
      call.once('error', fail);
      call.end(object && JSON.stringify(object));
    });
  }
}
