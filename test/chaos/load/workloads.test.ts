/** Workloads on stores in this process, and what they make of HTTP. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import { afterAll, describe, expect, it } from 'vitest';
import { filled, isAmbiguousRedirect, redirected, replyOf } from '../../../src/chaos/load/workloads/http-messages.ts';
import { LineConnection } from '../../../src/chaos/load/workloads/line-connection.ts';
import type { WorkloadPlan } from '../../../src/chaos/load/workloads/plan.ts';
import { WorkloadRun } from '../../../src/chaos/load/workloads/workload-run.ts';
import { objectionsTo, parsed } from '../history/workloads/histories.ts';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns what a client program prints. `isLate` is true after the first pass. */
type Program = (request: Record<string, string>, node: string, isLate: boolean) => string;

function correct(): Program {
  const values = new Map<unknown, unknown>();
  return ({ op, key, value, expected }) => {
    const old = values.get(key) ?? null;
    if (op === 'write' || old === expected) values.set(key, value);
    return `${JSON.stringify({ value: op === 'cas' ? old === expected : old })}\n`;
  };
}

/** The steps of a run. `programs` counts the client programs. */
type Steps = (run: WorkloadRun, programs: { readonly started: number; readonly running: number }) => Promise<void>;

/** Resolves to the checks that have not passed. */
async function perform(program: Program, settleWithinMs = 300, steps?: Steps): Promise<readonly string[]> {
  let isLate = false;
  const programs = { started: 0, running: 0 };
  const nodes = ['n1', 'n2'].map((name) => ({
    name,
    connect() {
      const [input, output] = [new PassThrough(), new PassThrough()];
      createInterface(input).on('line', (line) => output.write(program(JSON.parse(line), name, isLate)));
      programs.started++;
      programs.running++;
      const kill = async () => void programs.running--;
      return new LineConnection({ input, output, ended: new Promise(() => {}), kill });
    },
  }));
  const plan: WorkloadPlan = {
    workload: 'register',
    guarantees: { consistency: 'eventual', allow: [] },
    operations: ['read', 'write', 'cas'],
    client: { type: 'program', command: '' },
    nodes: null,
    holdMs: Infinity,
    from: 'outside',
    clients: 2,
    keys: 2,
    perSecond: 100,
    timeoutMs: 1_000,
    settleWithinMs,
  };
  const history = join(mkdtempSync(join(folder, 'case-')), 'history.jsonl');
  const run = new WorkloadRun({ plan, nodes, seed: 1, history });
  try {
    await run.start();
    isLate = true;
    await steps?.(run, programs);
    await run.finish();
  } finally {
    await run.close();
  }
  expect(programs.running).toBe(0);
  return objectionsTo(parsed(readFileSync(history, 'utf8')));
}

it('the reads of a sequence go through client programs that are already running', async () => {
  const objections = await perform(correct(), 300, async (run, programs) => {
    const sequence = new AbortController();
    await run.prepareReads(sequence.signal);
    const { started } = programs;
    for (let round = 0; round < 2; round++) {
      const reads = [run.sendReads('n2', 'last', sequence.signal), run.sendReads('n2', 'last', sequence.signal)];
      expect([run.readerStartMs('n1'), run.readerStartMs('n2') > 0]).toEqual([0, true]);
      expect(await Promise.all(reads)).toMatchObject([{ acknowledged: 1 }, { acknowledged: 1 }]);
    }
    expect(programs.started).toBe(started);
    sequence.abort();
  });
  expect(objections).toEqual([]);
});

/** Returns a correct program, except where `change` returns another output. */
function except(change: (...given: Parameters<Program>) => string | false): Program {
  const program = correct();
  return (...given) => change(...given) || program(...given);
}

describe.concurrent('a workload', () => {
  const oneKey = correct();
  it.for<[string, Program]>([
    ['not "connected": write other output to stderr', () => 'connected\n'],
    ['set load.operations: [read, write]', except(({ op }) => op === 'cas' && '{}\n')],
    ['respond with {"failed": "…"} instead of error', except((_, node) => node === 'n2' && '{"error":"not leader"}\n')],
    ['unknown response field "result"', () => '{"result":null}\n'],
    ['expected a value, or null for none (answer with', () => '{}\n'],
    ['write one line for each operation', () => '{"value":null}\n{}\n'],
    ['with a line feed, and flush it', () => '{"value":null}'],
    ['returned "" (nothing was written yet', () => '{"value":""}\n'],
    ['returned null (expected the effect of write k1 = "1")', () => '{"value":null}\n'],
    [
      'include the key in the operation, or set keys: 1',
      (request, ...rest) => oneKey({ ...request, key: '' }, ...rest),
    ],
    ['a wrong expected value must fail', except(({ op }) => op === 'cas' && '{"value":true}\n')],
    ['the current value must succeed', except(({ op }) => op === 'cas' && '{"value":false}\n')],
    ['for a client without cas', except(({ op }) => op === 'cas' && '{"error":""}\n')],
  ])('reports a client error: %s', async ([text, program]) => {
    await expect(perform(program)).rejects.toThrow(text);
  });

  it('passes a store whose followers refuse everything', async () => {
    expect(
      await perform(
        except((_, node) => node === 'n1' && '{"failed":"no leader"}\n'),
        30_000,
      ),
    ).toEqual([]);
  });

  const lagging = (reads: number) => {
    let left = reads;
    return except(
      ({ op }, node, isLate) => isLate && op === 'read' && node === 'n2' && left-- > 0 && '{"value":null}\n',
    );
  };

  it('waits for a node that catches up', { tags: 'slow' }, async () => {
    expect(await perform(lagging(3), 30_000)).toEqual([]);
  });

  it('tries again if a new client loses its first final read', { tags: 'slow' }, async () => {
    let left = 2;
    const losing = except(({ op }, node, isLate) => isLate && op === 'read' && node === 'n2' && left-- > 0 && ' ');
    expect(await perform(losing, 30_000)).toEqual([]);
  });

  it('fails a node that never catches up', async () => {
    expect(await perform(lagging(Infinity))).toContainEqual(expect.stringContaining('failed final reads'));
  });
});

it('escapes values in URLs and bodies', () => {
  const template = {
    method: 'PUT',
    url: 'http://localhost:$NODE_PORT/$KEY',
    body: '{"$set":"$VALUE$$X"}',
    headers: {},
    path: '$data.$KEY',
    failed: [],
  };
  const request = filled(
    new Map([['write', template]]),
    { type: 'write', key: 'a/b?c', value: '"$KEY$&' },
    { NODE_PORT: '1' },
  );
  expect(request.ok && request.value.path).toBe('$data.a/b?c');
  expect(request.ok && [request.value.url.href, JSON.parse(request.value.body)]).toEqual([
    'http://localhost:1/a%2Fb%3Fc',
    { $set: '"$KEY$&$X' },
  ]);
});

it.for([
  ['read', 200, '007\n', null, { value: '007' }],
  ['read', 404, 'not found', null, { value: null }],
  ['read', 200, '{"kvs":[{"v":"7"}]}', 'kvs.0.v', { value: '7' }],
  ['read', 200, '<html>', 'v', { type: 'malformed' }],
  ['write', 404, '', null, { type: 'error' }],
  ['write', 503, '', null, { type: 'error' }],
  ['write', 421, '', null, { type: 'refused' }],
  ['read', 200, '{"errors":[{"message":"down"}],"data":{"v":null}}', 'data.v', { type: 'error' }],
  ['read', 200, '{"error":"down","v":0}', 'v', { type: 'error' }],
  ['read', 200, '{"error":null,"errors":[],"v":null}', 'v', { value: null }],
  ['read', 200, '{"error":"not_found"}', 'v', { value: null }],
  ['read', 200, 'ERR loading', null, { type: 'error' }],
  ['write', 200, '{"error":{"code":-32000}}', null, { type: 'error' }],
  ['write', 200, '{"ok":false}', null, { type: 'error' }],
  ['write', 200, '{"message":"down"}', 'stored', { type: 'error' }],
  ['write', 200, '{"stored":1}', 'stored', { type: 'ok' }],
  ['cas', 200, '{"ok":false,"error":"conflict"}', 'ok', { value: false }],
  ['cas', 200, '{"error":"down"}', 'ok', { type: 'error' }],
  ['cas', 412, '', null, { value: false }],
  ['cas', 200, 'false', null, { value: false }],
] as const)('parses the response to a %s with status %i and %j', ([type, status, body, path, reply]) => {
  expect(replyOf('register', type, { path, failed: [421] }, { status, body })).toMatchObject(reply);
});

it.for([
  ['POST', 301, '/b', 'GET', ['Authorization'], false],
  ['POST', 302, '//localhost:2/a', 'GET', [], true],
  ['PUT', 302, '/b', 'PUT', ['Authorization', 'Content-Type'], false],
  ['PUT', 303, '//localhost:2/a', 'GET', [], false],
  ['POST', 307, '//localhost:2/a', 'POST', ['Content-Type'], false],
] as const)('follows a %s with status %i to %s as a %s', ([method, status, location, ...expected]) => {
  const headers = { Authorization: 'a', 'Content-Type': 'b' };
  const request = { method, url: new URL('http://localhost:1/a'), headers, body: '1', path: null, failed: [] };
  const response = { status, location, body: '' };
  const next = redirected(request, response);
  expect(next && [next.method, Object.keys(next.headers), isAmbiguousRedirect(request, response, next)]).toEqual(
    expected,
  );
});
