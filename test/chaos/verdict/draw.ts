/** Draws a scenario and a defect of the test store from a seed, runs it, and compares the verdict with the truth. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import type { TestContext } from 'vitest';
import { stringify } from 'yaml';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { checkText, type Outcome, type ScenarioResult } from '../../../src/chaos/result/result.ts';
import { scenarioFolder } from '../../support/chaos/scenario-folder.ts';
import { parsed } from '../history/workloads/histories.ts';

const nodes = ['n1', 'n2', 'n3'] as const;
const defects = [
  'forgets',
  'never-recovers',
  'answers-stale',
  'answers-wrongly',
  'does-it-twice',
  'hangs',
  'crashes-repeatedly',
] as const;

const request = (op: string, more = '') => `POST http://127.0.0.1:$NODE_PORT/${op}/$KEY${more}`;
const send = (op: string) => request(op, '/$VALUE');
const loads = {
  register: {
    workload: 'register',
    http: { read: request('read'), write: send('write'), cas: request('cas', '/$VALUE/$EXPECTED') },
  },
  set: { workload: 'set', http: { read: request('list'), add: send('push'), remove: send('remove') } },
  counter: { workload: 'counter', http: { read: request('read'), add: request('count') } },
  queue: { workload: 'queue', http: { enqueue: send('push'), dequeue: request('shift') } },
  lock: { workload: 'lock', http: { acquire: send('lock'), release: send('unlock') } },
  'fenced lock': { workload: 'lock', http: { acquire: send('fence'), release: send('unlock') } },
};

export interface Draw {
  readonly seed: number;
  readonly defect: (typeof defects)[number] | null;
  readonly node: (typeof nodes)[number];
  /** When the defect begins, relative to the fault. */
  readonly moment: 'during' | 'after';
  readonly observer: keyof typeof loads | 'probe';
  readonly fault: string;
  readonly faultMs: number;
  readonly clients: number;
  readonly isFair: boolean;
  readonly isEventual: boolean;
}

export function drawOf(seed: number): Draw {
  const random = seededRandom(seed);
  const pick = <T>(choices: readonly [T, ...T[]]): T => choices[random.below(choices.length)] ?? choices[0];
  const observer = pick<Draw['observer']>([
    'register',
    'set',
    'counter',
    'queue',
    'lock',
    'fenced lock',
    'probe',
    'probe',
  ]);
  return {
    seed,
    defect: random.below(4) === 0 ? null : pick(defects),
    node: pick(nodes),
    moment: pick(['during', 'after'] as const),
    observer,
    fault: `${pick(['kill', 'pause', 'partition --isolate'])} ${pick(nodes)}`,
    // Shorter and longer than the timeout of a request.
    faultMs: pick([400, 1_500]),
    clients: pick([1, 3, 6, 9]),
    isFair: pick([true, false]),
    isEventual: pick([true, false, false]) && ['register', 'set', 'counter'].includes(observer),
  };
}

export interface DrawResult {
  readonly outcome: Outcome;
  /** `unclear` if the defect has acted, but the store cannot tell whether that broke its promise. */
  readonly truth: 'correct' | 'broken' | 'unclear';
  /** The draw and the output of its run. */
  readonly text: string;
}

const [store] = buildSync({
  entryPoints: [join(import.meta.dirname, 'store.ts')],
  bundle: true,
  platform: 'node',
  write: false,
}).outputFiles;

export async function runDraw(test: TestContext, draw: Draw): Promise<DrawResult> {
  const files = {
    'store.cjs': store?.text ?? '',
    Procfile: nodes
      .map((node) => `${node}: node store.cjs ${node} ${(node === draw.node && draw.defect) || ''}\n`)
      .join(''),
    'clusterctl.yaml': 'defaults: { ready: port, restart: on-failure }\n',
    log: draw.observer === 'probe' ? `${JSON.stringify({ op: 'write', key: 'page', value: 'intact' })}\n` : '',
    'acknowledged-page': '',
    effects: '',
  };
  const { cwd, run } = scenarioFolder(test, files, stringify(scenarioOf(draw)));
  const text = `${JSON.stringify(draw)}\n${await run()}`;
  if (!existsSync(join(cwd, 'evidence/result.json'))) throw new Error(text);
  const read = (file: string) => readFileSync(join(cwd, file), 'utf8');
  const { outcome, checks }: ScenarioResult = JSON.parse(read('evidence/result.json'));
  const counts = checks.map((check) => `${check.outcome} ${check.name}: ${checkText(check)}`);
  return { outcome, truth: truthOf(draw, read), text: [text, ...counts].join('\n') };
}

function scenarioOf({ seed, observer, fault, faultMs, moment, clients, isFair, isEventual }: Draw): object {
  const probeOf = (node: string) => ({
    http: `http://127.0.0.1:$CLUSTERCTL_PORT_${node.toUpperCase()}/read/page`,
    contains: 'intact',
    invariant: true,
    timeout: '1s',
    outage: '< 8s',
  });
  const steps: readonly object[] = [{ fault }, { wait: `${faultMs}ms` }, { fault: 'heal --all' }];
  return {
    seed,
    fair: isFair,
    ...(observer === 'probe'
      ? { probes: Object.fromEntries(nodes.map((node) => [node, probeOf(node)])) }
      : { load: { ...loads[observer], nodes, clients, rate: '40/s', timeout: '1s', settleWithin: '5s' } }),
    steps: steps.toSpliced(moment === 'during' ? 1 : 3, 0, { run: ': > armed' }),
    settle: '2s',
    ...(isEventual && { expect: { consistency: 'eventual' } }),
  };
}

function truthOf({ defect, observer, isEventual }: Draw, read: (file: string) => string): DrawResult['truth'] {
  const effects = read('effects').split('\n').slice(0, -1);
  if (effects.length === 0 || (defect === 'answers-stale' && isEventual)) return 'correct';
  let harms = effects.filter((effect) => effect === 'harmed').length;
  // A counter may apply an unanswered add, so each of these makes one repeated add legal.
  if (defect === 'does-it-twice' && observer === 'counter')
    harms -= parsed(read('evidence/history.jsonl')).operations.filter(
      ({ type, outcome }) => type === 'add' && outcome === 'unknown',
    ).length;
  return harms > 0 ? 'broken' : 'unclear';
}
