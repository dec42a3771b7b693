/**
 * Fan-out to watchers, beside real etcd in one run: `npm run bench -- watch [--quick] [--rounds N] [--only NAME]`. Needs REAL_ETCD_DIR.
 *
 * The receivers only count events, so that the server is what limits the rate. The ratio is that of events per CPU second of the server,
 * which other programs on the machine disturb least.
 */
import { join, resolve } from 'node:path';
import { EtcdClient } from '../src/etcd/client/etcd-client.ts';
import { WatchReceiver } from '../test/support/clients/watch-receiver.ts';
import { cpuMicros, residentMegabytes } from '../test/support/machine/process-use.ts';
import { TestMember } from '../test/support/member/member.ts';
import { option } from './support/option.ts';

interface Load {
  readonly name: string;
  readonly connections: number;
  /** Streams of each connection, and watchers on each stream. */
  readonly streams: number;
  readonly watchers: number;
  readonly puts: number;
  readonly valueBytes: number;
}

interface Sample {
  readonly eventsPerSecond: number;
  /** Time of the server's CPU for each event. */
  readonly cpuMicros: number;
  /** The same for this process. If it is larger, the receivers limit the rate, and not the server. */
  readonly receiverMicros: number;
}

const putsAtOnce = 8;

const quick = process.argv.includes('--quick');
const rounds = Number(option('rounds') ?? (quick ? 1 : 3));
const scale = quick ? 0.2 : 1;
const realFolder = process.env['REAL_ETCD_DIR'];
if (realFolder === undefined) {
  console.error('bench: set REAL_ETCD_DIR to a folder that holds etcd 3.6.5');
  process.exit(2);
}
const subjects = [
  { name: 'etcd 3.6.5', binary: join(realFolder, 'etcd') },
  { name: 'bundled', binary: resolve('dist/shims/etcd') },
];
const loads: readonly Load[] = [
  { name: 'one stream', connections: 1, streams: 1, watchers: 1000, puts: 1000, valueBytes: 256 },
  { name: 'many streams', connections: 10, streams: 100, watchers: 1, puts: 1000, valueBytes: 256 },
  { name: 'many clients', connections: 500, streams: 1, watchers: 1, puts: 1000, valueBytes: 256 },
  { name: 'large values', connections: 10, streams: 10, watchers: 1, puts: 400, valueBytes: 65_536 },
].filter(({ name }) => name.includes(option('only') ?? ''));

async function until(condition: () => boolean): Promise<void> {
  const deadline = Date.now() + 120_000;
  while (!condition()) {
    if (Date.now() > deadline) throw new Error('the events did not come within two minutes');
    await new Promise((done) => setImmediate(done));
  }
}

async function measure(binary: string, load: Load): Promise<Sample & { readonly megabytes: number }> {
  await using member = await TestMember.create({ binary });
  await member.start().ready;
  const client = new EtcdClient({ endpoints: [member.endpoint] });
  const port = Number(new URL(member.endpoint).port);
  const receivers = Array.from({ length: load.connections }, () => new WatchReceiver(port, { key: 'key', ...load }));
  try {
    const received = () => receivers.reduce((sum, { events }) => sum + events, 0);
    const all = load.connections * load.streams * load.watchers;
    await until(() => receivers.reduce((sum, { responses }) => sum + responses, 0) === all);
    const request = { key: Buffer.from('key'), value: Buffer.alloc(load.valueBytes, 'v') };
    const puts = Math.ceil(load.puts * scale);
    const run = async (count: number): Promise<void> => {
      const before = received();
      let left = count;
      const writer = async (): Promise<void> => {
        while (left-- > 0) await client.call('/etcdserverpb.KV/Put', request);
      };
      await Promise.all(Array.from({ length: putsAtOnce }, writer));
      await until(() => received() >= before + count * all);
    };
    await run(Math.ceil(puts / 5)); // so that the code is compiled
    const cpuBefore = cpuMicros(member.pid);
    const ownBefore = cpuMicros(process.pid);
    const begunMs = performance.now();
    await run(puts);
    const seconds = (performance.now() - begunMs) / 1000;
    const events = puts * all;
    return {
      eventsPerSecond: events / seconds,
      cpuMicros: (cpuMicros(member.pid) - cpuBefore) / events,
      receiverMicros: (cpuMicros(process.pid) - ownBefore) / events,
      megabytes: residentMegabytes(member.pid),
    };
  } finally {
    for (const receiver of receivers) receiver.close();
    client.close();
  }
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}

console.log(`median of ${rounds} round${rounds === 1 ? '' : 's'}; every put reaches all watchers`);
console.log('load           server       events/s  CPU µs/event  receivers  RSS MB  ratio');
for (const load of loads) {
  const samples = subjects.map(() => [] as Awaited<ReturnType<typeof measure>>[]);
  for (let round = 0; round < rounds; round++)
    for (const [i, { binary }] of subjects.entries()) samples[i]?.push(await measure(binary, load));
  const medians = samples.map((of) => ({
    events: median(of.map(({ eventsPerSecond }) => eventsPerSecond)),
    cpu: median(of.map((sample) => sample.cpuMicros)),
    receiver: median(of.map(({ receiverMicros }) => receiverMicros)),
    megabytes: median(of.map(({ megabytes }) => megabytes)),
  }));
  for (const [i, { name }] of subjects.entries()) {
    const { events, cpu, receiver, megabytes } = medians[i] ?? { events: 0, cpu: 0, receiver: 0, megabytes: 0 };
    const ratio = i === 0 ? '' : ((medians[0]?.cpu ?? 0) / cpu).toFixed(2);
    const cells = [
      events.toFixed(0).padStart(10),
      cpu.toFixed(2).padStart(13),
      receiver.toFixed(2).padStart(10),
      megabytes.toFixed(0).padStart(7),
    ];
    console.log(`${load.name.padEnd(14)} ${name.padEnd(10)} ${cells.join(' ')}  ${ratio}`);
  }
}
