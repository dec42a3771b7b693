/** Workloads through `clusterctl chaos run`, on a small store of two nodes. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { causesOf } from '../../../src/chaos/evidence/causes.ts';
import { workloads } from '../../../src/chaos/history/workloads/history.ts';
import { isAlive } from '../../../src/supervisor/process/alive.ts';
import { parsed } from '../../chaos/history/workloads/histories.ts';
import { runPage } from '../../manual/run-page.ts';
import { until } from '../../support/until.ts';
import { Run } from '../supervisor-harness.ts';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
const bin = join(import.meta.dirname, '../../../bin/clusterctl');
const installation = { folder, bin, remove: () => rmSync(folder, { recursive: true, force: true }) };
mkdirSync(join(folder, 'run'));
afterAll(() => installation.remove());

const ask = (op: string) => `POST http://127.0.0.1:$NODE_PORT/${op}/$KEY`;
const send = (op: string, more = '') => ({ request: ask(op) + more, body: '$VALUE' });
const requests = {
  register: { read: ask('read'), write: send('write'), cas: send('cas', '/$EXPECTED') },
  set: { read: ask('read'), add: send('push'), remove: send('remove') },
  counter: { read: ask('read'), add: ask('count') },
  queue: { enqueue: send('push'), dequeue: ask('shift') },
  lock: { acquire: send('acquire'), release: send('release') },
};
/** A client of the counter that always asks n1. */
const counterClient = `while read -r line; do
  case $line in *add*) op=count;; *) op=read;; esac
  answer=$(curl -s --noproxy '*' http://127.0.0.1:$CLUSTERCTL_PORT_N1/$op/k1) || exit
  echo "{\\"value\\": \${answer:-null}}"
done`;

function start(load: object, steps: readonly object[], env = {}) {
  const cwd = mkdtempSync(join(folder, 'case-'));
  cpSync(join(import.meta.dirname, '../../testdata/workload-store.mjs'), join(cwd, 'store.mjs'));
  const scenario = { cluster: { procfile: 'Procfile' }, load: { nodes: ['n1', 'n2'], ...load }, steps };
  const files = {
    Procfile: 'n1: node store.mjs\nn2: node store.mjs\n',
    'clusterctl.yaml': 'defaults: { ready: port }\n',
    'a.yaml': JSON.stringify(scenario),
    pids: '',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const run = new Run(installation, { cwd, args: ['chaos', 'run', 'a.yaml', '--report', 'out'], env });
  return { run, read: (name: string) => readFileSync(join(cwd, name), 'utf8') };
}

async function perform(...given: Parameters<typeof start>) {
  const { run, read } = start(...given);
  const { code } = await run.ended;
  expect(code, run.stderr).not.toBe(2);
  const causes = causesOf(JSON.parse(read('out/result.json'))).map(({ name, detail }) => `${name}: ${detail}`);
  return { code, causes: causes.join('\n'), history: () => parsed(read('out/history.jsonl')) };
}

describe.concurrent('a workload', { timeout: 180_000 }, () => {
  it.for(workloads)('passes a correct %s whose node is paused for longer than clients wait', async (workload) => {
    const steps = [{ wait: '500ms' }, { fault: 'pause n2', for: '4s' }, { wait: 'healed' }];
    const { code, causes, history } = await perform({ workload, http: requests[workload] }, steps);
    expect({ code, causes }).toEqual({ code: 0, causes: '' });
    expect(new Set(history().operations.map(({ outcome }) => outcome))).toEqual(new Set(['ok', 'unknown']));
  });

  it.for([
    ['register', 'linearizability: no order'],
    ['set', 'lost elements: '],
    ['counter', 'but the adds until then total at least'],
    ['queue', 'lost values: '],
    ['lock', 'fencing tokens: two holders'],
  ] as const)('fails a %s that forgets what it has acknowledged', async ([workload, cause]) => {
    const load = { workload, http: requests[workload], timeout: '20s', settleWithin: '4s' };
    const { code, causes } = await perform(load, [{ run: 'touch broken' }, { wait: '2s' }], { BUG: 'forgets' });
    expect({ code, causes }).toEqual({ code: 1, causes: expect.stringContaining(cause) });
  });

  it.for([
    ['over HTTP', { http: requests.counter }],
    ['with a program', { client: counterClient }],
  ] as const)('cuts off only the clients inside the partition, %s', async ([, client]) => {
    const load = { workload: 'counter', nodes: ['n2'], from: 'both', clients: 2, rate: 10, timeout: '4s', ...client };
    const { code, causes, history } = await perform(load, [
      { fault: 'partition --isolate n2', for: '7s' },
      { wait: 'healed' },
    ]);
    expect({ code, causes }).toEqual({ code: 0, causes: '' });
    const stuck = history().operations.flatMap(({ outcome, client: name }) => (outcome === 'unknown' ? name : []));
    expect(stuck).toContain('c2');
    expect(stuck).not.toContain('c1');
  });

  it('is inconclusive if its client crashes before any fault, and quotes it', async () => {
    const { code, causes } = await perform({ workload: 'set', client: 'echo no driver >&2; exit 7' }, [{ wait: '1s' }]);
    expect({ code, causes }).toEqual({
      code: 3,
      causes: expect.stringMatching(/^load: before any fault, .* 7: no driver/),
    });
  });

  it('fails with an assertion of its client, and ignores the banner of the SDK', async () => {
    const report = { assert_type: 'always', message: 'adds up', hit: true, must_hit: true, condition: false };
    const client = `echo 'Assertion output will be sent to: "a file"'
      echo '${JSON.stringify({ antithesis_assert: report })}' > "$ANTITHESIS_SDK_LOCAL_OUTPUT"
      ${counterClient}`;
    const { code, causes } = await perform({ workload: 'counter', nodes: 'n1', client }, [{ wait: '10ms' }]);
    expect({ code, causes }).toEqual({ code: 1, causes: 'assertion adds up: client-of-n1 found it false' });
  });

  it('leaves no client behind when it is interrupted', async () => {
    const { run, read } = start({ workload: 'set', client: 'sleep 1000 & echo $! >> pids; wait' }, [{ wait: '1s' }]);
    const pids = () => read('pids').split('\n').filter(Boolean).map(Number);
    await until(() => pids().length >= 4, { withinMs: 120_000, everyMs: 50 });
    run.child.kill('SIGINT');
    await run.ended;
    await until(() => !pids().some(isAlive));
  });
});

it('the examples of the guide do what it shows', { timeout: 180_000 }, () => runPage('docs/guides/workloads.md'));
