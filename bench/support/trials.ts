/** The measurements behind the table of bench/goals.ts. Each is one round for all subjects, and returns their figures by row. */
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '../../src/etcd/client/etcd-client.ts';
import { Watch } from '../../src/etcd/client/watch.ts';
import { childrenOf, cpuMicros, peakMegabytes } from '../../test/support/machine/process-use.ts';
import { callsOfPut, messagesAmong, put, totalOf } from '../../test/support/member/put-calls.ts';
import { type Content, memberCpuMs, prepare, start, stop } from './filled-directory.ts';
import { lonePuts } from './lone-puts.ts';
import {
  type Cluster,
  clusterCpuMicros,
  clusterMegabytes,
  type Load,
  largestMegabytes,
  measure,
  median,
  type Subject,
  spawnCluster,
  startCluster,
  stopCluster,
  usualLoads,
} from './member-load.ts';

export type Figures = Readonly<Record<string, number>>;

/** `scale` is the part of the usual amount of work. */
export type Trial = (subjects: readonly Subject[], scale: number) => Promise<Figures[]>;

/** Makes a trial that takes one subject after the other. */
function inTurn(trial: (subject: Subject, scale: number) => Promise<Figures>): Trial {
  return async (subjects, scale) => {
    const figures: Figures[] = [];
    for (const subject of subjects) figures.push(await trial(subject, scale));
    return figures;
  };
}

/** Makes a trial that gets a new cluster, and a client of its leader. */
function onCluster(
  members: number,
  trial: (cluster: Cluster, client: EtcdClient, scale: number) => Promise<Figures>,
): Trial {
  return inTurn(async (subject, scale) => {
    const cluster = await startCluster(subject, members);
    const client = new EtcdClient({ endpoints: cluster.endpoints.leader });
    try {
      return await trial(cluster, client, scale);
    } finally {
      client.close();
      await stopCluster(cluster);
    }
  });
}

function heavyLoad(name: string, scale: number): Load {
  const load = usualLoads(scale).find((one) => one.name === name && one.clients > 1);
  if (load === undefined) throw new Error(`there is no load ${name}`);
  return load;
}

async function cpuMsOf(cluster: Cluster, work: () => Promise<unknown>): Promise<number> {
  const before = clusterCpuMicros(cluster);
  await work();
  return (clusterCpuMicros(cluster) - before) / 1000;
}

const lone: Trial = async (subjects) => {
  const clusters: Cluster[] = [];
  try {
    for (const subject of subjects) clusters.push(await startCluster(subject, 3));
    const measured = await lonePuts(clusters, 'leader', 1000);
    return measured.map(({ waitsMicros, cpuMicros }) => ({ loneWait: median(waitsMicros), loneCpu: cpuMicros }));
  } finally {
    await Promise.all(clusters.map(stopCluster));
  }
};

const calls = inTurn(async ({ name, binary }) => {
  if (name.startsWith('etcd')) return {};
  const counted = await callsOfPut(60, { binary });
  return { calls: totalOf(counted), messages: messagesAmong(counted) };
});

const firstPut = inTurn(async (subject) => {
  const begunMs = performance.now();
  const cluster = await spawnCluster(subject, 3);
  const client = new EtcdClient({ endpoints: cluster.endpoints.all.slice(0, 1), reconnectDelayMs: () => 5 });
  try {
    await put(client, 1);
    return { firstPut: performance.now() - begunMs, firstPutCpu: clusterCpuMicros(cluster) / 1000 };
  } finally {
    client.close();
    await stopCluster(cluster);
  }
});

/** The mean of five clusters after a host's first, with all of the host's work. Real etcd can only start as processes. */
const objects = inTurn(async (subject, scale) => {
  if (subject.name.startsWith('etcd')) return { objects: (await firstPut([subject], scale))[0]?.['firstPutCpu'] ?? 0 };
  const library: typeof import('clusterctl') = createRequire(subject.binary)('../index.js');
  // A host is used again only with the same environment.
  const options = { processes: false, env: { BENCH_ROUND: String(performance.now()) } };
  await (await library.startCluster(options)).close();
  const host = childrenOf(process.pid).at(-1) ?? 0;
  const clusters = 5;
  let micros = 0;
  for (let i = 0; i < clusters; i++) {
    micros -= cpuMicros(host);
    await using cluster = await library.startCluster(options);
    const client = new EtcdClient({ endpoints: cluster.endpoints });
    await put(client, 1).finally(() => client.close());
    micros += cpuMicros(host);
  }
  // The library keeps only two idle hosts, and ends each after 5 s. The next round must be able to keep its own.
  while (childrenOf(process.pid).includes(host)) await sleep(100);
  return { objects: micros / 1000 / clusters };
});

const three = onCluster(3, async (cluster, _, scale) => {
  const figures: Record<string, number> = {};
  for (const name of ['put', 'txn-put', 'range l', 'keep-alive']) {
    const { requestsPerSecond, cpuMicros } = await measure(cluster, heavyLoad(name, scale));
    figures[name] = requestsPerSecond;
    figures[`${name} cpu`] = cpuMicros;
  }
  return { ...figures, memoryOfThree: clusterMegabytes(cluster) };
});

/** All subjects wait together, because a member needs up to three polls of src/server/idle-memory.ts to return its garbage. */
const one: Trial = async (subjects, scale) => {
  await using clusters = new AsyncDisposableStack();
  const loaded: (readonly [Cluster, Figures])[] = [];
  for (const subject of subjects) {
    const cluster = clusters.adopt(await startCluster(subject, 1), stopCluster);
    const { requestsPerSecond, cpuMicros } = await measure(cluster, heavyLoad('put', scale));
    const memoryAlone = largestMegabytes(cluster);
    loaded.push([cluster, { putAlone: requestsPerSecond, 'putAlone cpu': cpuMicros, memoryAlone }]);
  }
  await sleep(35_000);
  return loaded.map(([cluster, figures]) => ({ ...figures, memoryIdle: largestMegabytes(cluster) }));
};

/** Waiters come 50 at a time. They have queued when each has a key, and all but the holder watch one. */
const lock = onCluster(1, async (cluster, client) => {
  const name = Buffer.from('lock');
  const watchers = async (): Promise<number> => {
    const metrics = await (await fetch(`${cluster.endpoints.leader[0]}/metrics`)).text();
    return Number(/^etcd_debugging_mvcc_watcher_total (\d+)/m.exec(metrics)?.[1]);
  };
  for (let id = 1n; id <= 1001n; id++) await client.call('/etcdserverpb.Lease/LeaseGrant', { id, ttl: 600 });
  await client.call('/v3lockpb.Lock/Lock', { name, lease: 1001n });
  const queue = async (): Promise<void> => {
    for (let lease = 1; lease <= 1000; lease++) {
      void client.call('/v3lockpb.Lock/Lock', { name, lease: BigInt(lease) });
      while (lease % 50 === 0 && (await watchers()) < lease) await new Promise((done) => setTimeout(done, 50));
    }
  };
  return { lock: await cpuMsOf(cluster, queue) };
});

/** One watch after the other, each until it has the key's two events: the first and the last of the history. */
const quiet = onCluster(1, async (cluster, client, scale) => {
  const key = Buffer.from('quiet');
  await client.call('/etcdserverpb.KV/Put', { key });
  await measure(cluster, heavyLoad('put', 2 * scale));
  await client.call('/etcdserverpb.KV/Put', { key });
  const watchAll = async (): Promise<void> => {
    for (let i = 0; i < 20; i++) {
      let events = 0;
      for await (const { response } of new Watch(client, { key, startRevision: 1 })) {
        events += response.events.length;
        if (events === 2) break;
      }
    }
  };
  return { quiet: await cpuMsOf(cluster, watchAll) };
});

/** All subjects and rounds use the same directories, because filling them takes long. */
const filled = new Map<string, Promise<string>>();

function filledWith(content: Content): Promise<string> {
  return filled.getOrInsertComputed(JSON.stringify(content), () => {
    const folder = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
    process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
    return prepare(join(folder, 'data'), content);
  });
}

/** Each read is the first of its kind after a start. 100,000 keys make a database of 200 MB. */
const reads = inTurn(async (subject, scale) => {
  const keys = Math.ceil(100_000 * scale);
  const content = { keys, revisions: keys, valueBytes: 1300 };
  const [sequential, scattered] = await Promise.all([
    filledWith({ ...content, isSequential: true }),
    filledWith(content),
  ]);
  const range = ['get', '', '--prefix'];
  const figures: Record<string, number> = {};
  let running = await start(subject, sequential);
  try {
    figures['hash'] = memberCpuMs(running, 'endpoint', 'hashkv');
    figures['snapshot'] = memberCpuMs(running, 'snapshot', 'save', `${sequential}.db`);
    rmSync(`${sequential}.db`);
    figures['keys'] = memberCpuMs(running, ...range, '--keys-only');
    figures['peak'] = peakMegabytes(running.process.pid ?? 0);
    figures['range'] = memberCpuMs(running, ...range);
    figures['rangePeak'] = peakMegabytes(running.process.pid ?? 0);
    await stop(running);
    running = await start(subject, scattered);
    return { ...figures, scattered: memberCpuMs(running, ...range) };
  } finally {
    await stop(running);
  }
});

export const trials: Readonly<Record<string, Trial>> = {
  lone,
  calls,
  start: firstPut,
  objects,
  three,
  one,
  lock,
  quiet,
  reads,
};
