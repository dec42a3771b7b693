/**
 * Measures the time from the beginning of a scenario's step to its fault, idle and under a workload with 20,000 sockets in TIME_WAIT.
 * A process fault counts until its signal has been sent, and a partition until its links are cut.
 *
 *   npm run bench -- fault-start [OTHER_CHECKOUT] [--rounds 50]
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { pause } from '../src/base/async/pause.ts';
import type { ScenarioResult } from '../src/chaos/result/result.ts';

const { values, positionals } = parseArgs({
  args: process.argv.slice(2),
  options: { rounds: { type: 'string', default: '50' } },
  allowPositionals: true,
});
const goalMs = { median: 10, p99: 50 };
const waitingSockets = 20_000;
/** Linux keeps a socket in TIME_WAIT for this long. */
const timeWaitMs = 60_000;
const faults = ['pause leader', 'kill leader', 'pause all', 'partition --isolate leader'];

/** Three members with their own data, which call each other. kv.1 leads. */
const store = `
  const http = require('http'), { text } = require('stream/consumers'), { env } = process, values = new Map();
  http.createServer(async (request, response) => {
    if (request.url === '/status') return response.end(JSON.stringify({ role: env.PS === 'kv.1' ? 'leader' : 'follower' }));
    if (request.method === 'PUT') values.set(request.url, await text(request));
    response.end(values.get(request.url));
  }).listen(env.PORT, '127.0.0.1');
  setInterval(() => {
    for (const peer of [1, 2, 3]) http.get('http://127.0.0.1:' + env['CLUSTERCTL_PORT_KV_' + peer], (r) => r.resume()).on('error', () => {});
  }, 50);`;

/** Notes when the supervisor has sent a signal, and when the proxy has confirmed new rules. No report has these times. */
const effectLog = `
  const { kill } = process, { prototype } = require('worker_threads').Worker, { postMessage } = prototype, times = [];
  const note = () => times.push(performance.timeOrigin + performance.now());
  process.kill = (pid, signal) => {
    const sent = kill(pid, signal);
    if (pid < 0 && (signal === 'SIGSTOP' || signal === 'SIGKILL')) note();
    return sent;
  };
  prototype.postMessage = function (request, ...rest) {
    const onResponse = ({ id }) => id === request.id && (note(), this.off('message', onResponse));
    if (Object.values(request).includes('setRules')) this.on('message', onResponse);
    postMessage.call(this, request, ...rest);
  };
  process.on('exit', () => times.length > 0 && require('fs').writeFileSync('effects', times.join(' ')));`;

function scenario(isLoaded: boolean): string {
  const url = 'http://127.0.0.1:$NODE_PORT/$KEY';
  const http = { read: `GET ${url}`, write: { request: `PUT ${url}`, body: '$VALUE' } };
  const round = faults.flatMap((fault) => [{ fault, for: '60ms' }, { wait: 'caught-up' }, { wait: '20ms' }]);
  return JSON.stringify({
    cluster: { procfile: 'Procfile' },
    ...(isLoaded && { load: { workload: 'register', nodes: 'kv', rate: '200/s', http } }),
    steps: [{ wait: '1s' }, { repeat: Number(values.rounds), do: round }],
    settle: '0s',
  });
}

/** Resolves when there are enough sockets in TIME_WAIT, and replaces those that expire until `signal` aborts. */
async function keepSocketsWaiting(signal: AbortSignal): Promise<void> {
  const server = createServer((socket) => socket.resume()).listen({ port: 0, host: '127.0.0.1', signal });
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  let opened = 0;
  // One source address has too few ports.
  const open = () =>
    once(
      connect({ port, host: '127.0.0.1', localAddress: `127.0.1.${1 + (opened++ % 250)}` })
        .end()
        .resume(),
      'close',
    );
  while (opened < waitingSockets) await open();
  const renew = async () => {
    const startMs = performance.now();
    while (!signal.aborted) {
      await pause(100, signal);
      while (!signal.aborted && opened < waitingSockets * (1 + (performance.now() - startMs) / timeWaitMs))
        await open();
    }
  };
  renew().catch((error: unknown) => signal.aborted || console.error(error));
}

/** Resolves to the sorted delays of each fault, in milliseconds. */
async function measure(checkout: string, isLoaded: boolean): Promise<readonly (readonly number[])[]> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-bench-'));
  try {
    const files = {
      'kv.cjs': store,
      'effects.cjs': effectLog,
      Procfile: 'kv: node kv.cjs',
      'clusterctl.yaml':
        'processes: { kv: { replicas: 3, ready: port } }\nclusters: { store: { members: [kv], http: /status, path: role, leader: leader } }',
      'scenario.yaml': scenario(isLoaded),
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
    const options = `--require ${join(cwd, 'effects.cjs')}`;
    const env = { ...process.env, NODE_OPTIONS: options, CLUSTERCTL_NODE_OPTIONS: options };
    const words = ['chaos', 'run', 'scenario.yaml', '--report', 'evidence'];
    await once(spawn(resolve(checkout, 'bin/clusterctl'), words, { cwd, env, stdio: 'ignore' }), 'exit');
    const result: ScenarioResult = JSON.parse(readFileSync(join(cwd, 'evidence/result.json'), 'utf8'));
    const stopped = result.steps.find(({ outcome }) => outcome !== 'passed');
    if (stopped !== undefined) throw new Error(`${stopped.text}: ${stopped.detail}`);
    const effectsMs = readFileSync(join(cwd, 'effects'), 'utf8').split(' ').map(Number);
    return faults.map((fault) => delaysOf(fault, result, effectsMs));
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** A fault on all members counts until the last signal. */
function delaysOf(fault: string, { steps }: ScenarioResult, effectsMs: readonly number[]): readonly number[] {
  return steps
    .filter(({ text }) => text.startsWith(`fault ${fault}`))
    .flatMap(({ startMs }) => {
      const effectMs = effectsMs.filter((atMs) => atMs >= startMs)[fault.endsWith(' all') ? 2 : 0];
      return effectMs === undefined ? [] : effectMs - startMs;
    })
    .sort((a, b) => a - b);
}

const checkouts = [...positionals, '.'];
const sockets = new AbortController();
console.log(`median / p99 in ms (goal: ${goalMs.median} / ${goalMs.p99})\n| | ${faults.join(' | ')} |`);
for (const isLoaded of [false, true]) {
  if (isLoaded) await keepSocketsWaiting(sockets.signal);
  for (const checkout of checkouts) {
    const cells = (await measure(checkout, isLoaded)).map((delays) =>
      [0.5, 0.99].map((share) => delays[Math.ceil(share * delays.length) - 1]?.toFixed(1) ?? 'none').join(' / '),
    );
    console.log(`| ${checkout}, ${isLoaded ? 'workload' : 'idle'} | ${cells.join(' | ')} |`);
  }
}
sockets.abort();
