/** Runs `etcd gateway` and `etcd grpc-proxy` until the end of a test. */
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { bundledEtcd } from './member.ts';
import { freePorts } from './ports.ts';
import { until } from './until.ts';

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
  await until(() => isReady() || child.exitCode !== null, { what: () => `a proxy\n${log}` });
  if (!isReady()) throw new Error(`the proxy has ended\n${log}`);
  return { endpoint: `http://${address}`, log: () => log };
}
