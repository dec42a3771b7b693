/** Runs `etcd gateway` and `etcd grpc-proxy` until the end of a test. */

import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { clientOf } from '../clusters/clusters.ts';
import { freePorts } from '../machine/ports.ts';
import { until } from '../until.ts';
import { bundledEtcd } from './member.ts';

export interface TestProxy {
  readonly endpoint: string;
  log(): string;
}

interface ProxyOptions {
  readonly flags?: readonly string[];
  readonly binary?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Resolves when a proxy before these members serves clients, on a free port. */
export async function startProxy(
  kind: 'gateway' | 'grpc-proxy',
  endpoints: readonly string[],
  { flags = [], binary = bundledEtcd, env = {} }: ProxyOptions = {},
): Promise<TestProxy> {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const advertised = kind === 'gateway' ? [] : [`--advertise-client-url=${address}`];
  const args = [
    kind,
    'start',
    `--listen-addr=${address}`,
    `--endpoints=${endpoints.join(',')}`,
    ...advertised,
    ...flags,
  ];
  const child = execa(binary, args, { env, reject: false, buffer: false, all: true });
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await child;
  });
  let log = '';
  child.all.on('data', (chunk) => {
    log += chunk;
  });
  const isReady = () => /ready to proxy client requests|started gRPC proxy/.test(log);
  await until(() => isReady() || child.nodeChildProcess.exitCode !== null, { what: () => `a proxy\n${log}` });
  if (!isReady()) throw new Error(`the proxy has ended\n${log}`);
  return { endpoint: `http://${address}`, log: () => log };
}

export async function page({ endpoint }: TestProxy, path: string): Promise<string> {
  return (await fetch(endpoint + path)).text();
}

/** Watches the key `k`, and resolves to the growing list of what the watch is told. */
export async function watching(proxy: TestProxy, metadata: Record<string, string> = {}): Promise<string[]> {
  const told: string[] = [];
  const stream = clientOf(proxy).stream('etcdserverpb.Watch/Watch', metadata);
  stream.on('error', ({ message }) => told.push(message));
  stream.on(
    'data',
    (answer: { created: boolean; cancel_reason: string; events: { kv: { key: Buffer; mod_revision: string } }[] }) => {
      if (answer.created) told.push(answer.cancel_reason || 'created');
      told.push(...answer.events.map(({ kv }) => `${kv.key}@${kv.mod_revision}`));
    },
  );
  stream.write({ create_request: { key: Buffer.from('k') } });
  await until(() => told.length > 0);
  return told;
}
