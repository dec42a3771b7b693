/** Runs the command lines of an exported cluster with real etcd, on three hosts, as the engine would run them. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { startCluster } from 'clusterctl';
import { execa } from 'execa';
import { z } from 'zod';
import { documentsIn, exportProject, project } from './exported-project.ts';
import { type Host, makeHosts } from './hosts.ts';
import { programOnPath, realProgram } from './real-etcd.ts';

export interface ExportedMember {
  readonly name: string;
  readonly url: string;
  /** The words that run a command of this machine in the network of the member's host. */
  readonly network: readonly string[];
  /** These command lines run on the member's host. */
  readonly seed: readonly string[];
  readonly start: readonly string[];
}

const words = z.array(z.string());
const containers = z.array(z.object({ name: z.string(), command: words.optional() }));
const statefulSet = z.object({
  kind: z.literal('StatefulSet'),
  spec: z.object({ template: z.object({ spec: z.object({ initContainers: containers, containers }) }) }),
});
const secret = z.object({
  metadata: z.object({ name: z.string().startsWith('shop.snapshot') }),
  data: z.record(z.string(), z.string()),
});
const composeFile = z.object({ services: z.record(z.string(), z.object({ entrypoint: words.optional() })) });

/** Exports a cluster whose snapshot has the key `seeded`, and makes its hosts. Nothing runs on them yet. */
export async function exportedCluster(
  engine: 'compose' | 'kubernetes',
): Promise<{ folder: string; client: Host; members: ExportedMember[] }> {
  const folder = project();
  await saveSnapshot(join(folder, 'local.db'));
  const exported = await exportProject(engine, folder, '--snapshot=local.db');
  const { lines, snapshot } = (engine === 'compose' ? fromCompose : fromKubernetes)(exported);
  const plans = lines.map(({ host }) => {
    mkdirSync(join(folder, host));
    const programs = {
      '/usr/local/bin': dirname(realProgram('etcd') ?? ''),
      '/tools/busybox': programOnPath('busybox') ?? '',
    };
    return { name: host, mounts: { ...programs, ...snapshot, '/var/lib/etcd': join(folder, host) } };
  });
  const { client, hosts } = await makeHosts(folder, plans);
  const members = lines.map(({ host, seed = [], start = [] }, at) => {
    const there = (line: readonly string[]) => [
      ...(hosts[at]?.enter ?? []),
      ...line.map((word) =>
        word.replace(/\$\$|\$\(POD_NAME\)/g, (found) => (found === '$$' ? '$' : `shop-etcd-${at}`)),
      ),
    ];
    const network = hosts[at]?.enter.slice(0, hosts[at].enter.indexOf('--mount')) ?? [];
    return {
      name: host.replace(/\..*/, ''),
      url: `http://${host}:2379`,
      network,
      seed: there(seed),
      start: there(start),
    };
  });
  return { folder, client, members };
}

/** The value cannot be compressed, so that Kubernetes needs several Secrets. */
export async function saveSnapshot(file: string): Promise<void> {
  const cluster = await startCluster({ members: 1 });
  const etcdctl = (line: string[], input = '') =>
    execa(new URL('../../dist/shims/etcdctl', import.meta.url), ['--endpoints', cluster.endpoints.join(), ...line], {
      input,
    });
  try {
    await etcdctl(['put', 'large'], randomBytes(300_000).toString('hex'));
    await etcdctl(['put', 'seeded', 'at home']);
    await etcdctl(['snapshot', 'save', file]);
  } finally {
    await cluster.close();
  }
}

function fromCompose(exported: string) {
  const { services } = composeFile.parse(documentsIn(exported)[0]);
  const lines = ['etcd1', 'etcd2', 'etcd3'].map((host) => ({
    host,
    seed: services[`${host}-seed`]?.entrypoint,
    start: services[host]?.entrypoint,
  }));
  return { lines, snapshot: { '/snapshot/all': join(exported, 'shop.snapshot') } };
}

function fromKubernetes(exported: string) {
  const documents = documentsIn(exported);
  const parts = join(exported, 'projected');
  mkdirSync(parts);
  for (const [name, text] of documents.flatMap((one) => Object.entries(secret.safeParse(one).data?.data ?? {})))
    writeFileSync(join(parts, name), Buffer.from(text, 'base64'));
  const [pod] = documents.flatMap((one) => statefulSet.safeParse(one).data?.spec.template.spec ?? []);
  const seed = pod?.initContainers.find(({ name }) => name === 'seed')?.command;
  const lines = [0, 1, 2].map((at) => ({
    host: `shop-etcd-${at}.shop-etcd`,
    seed,
    start: pod?.containers[0]?.command,
  }));
  return { lines, snapshot: { '/snapshot': parts } };
}
