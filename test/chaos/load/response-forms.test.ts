/** How the responses of HTTP stores are read. The stores run in this process. */

import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { textsOf } from '../../../src/base/notices/qualifier.ts';
import { ok } from '../../../src/base/result.ts';
import { checkWorkload } from '../../../src/chaos/history/workloads/check.ts';
import type { OperationType } from '../../../src/chaos/history/workloads/history.ts';
import { HttpConnection } from '../../../src/chaos/load/workloads/http-connection.ts';
import { replyOf } from '../../../src/chaos/load/workloads/http-messages.ts';
import type { Reply } from '../../../src/chaos/load/workloads/plan.ts';
import { ResponseForms } from '../../../src/chaos/load/workloads/response-forms.ts';
import { WorkloadRun } from '../../../src/chaos/load/workloads/workload-run.ts';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { parsed } from '../history/workloads/histories.ts';
import { scenarioOf } from '../phases/faults/shop.ts';

type Response = readonly [status: number, body?: string, location?: string];
interface Call {
  readonly isWrite: boolean;
  /** What a read finds. */
  readonly value: string | undefined;
  /** Whether the first pass is over. */
  readonly isLate: boolean;
  /** The URL of this request at the leader. */
  readonly atLeader: string;
}
type Respond = (call: Call) => Response;

const plain: Respond = ({ isWrite, value }) => (isWrite ? [200] : value === undefined ? [404] : [200, value]);

interface Options {
  readonly read?: string;
  readonly write?: string;
  readonly isMember?: boolean;
  /** Whether the recovery and the final reads run too. */
  readonly isFinished?: boolean;
  /** Whether the store forgets all values after the first pass. */
  readonly losesData?: boolean;
}

/**
 * Only the leader carries out writes. Resolves to the error of the first pass, the advice on a failure, or `passed` with
 * the warnings.
 */
async function perform(leader: Respond, follower: Respond | null, options: Options = {}): Promise<string> {
  const { read = '', write = '', isMember = false, isFinished = false, losesData = false } = options;
  const values = new Map<string, string>();
  const ports: number[] = [];
  let isLate = false;
  for (const respond of follower === null ? [leader] : [leader, follower]) {
    const server = createServer(({ method, url = '' }, response) => {
      const [, key = '', value = ''] = url.split('/');
      const isWrite = method !== 'GET';
      if (isWrite && respond === leader) values.set(key, value);
      const [status, body, location] = respond({
        isWrite,
        value: values.get(key),
        isLate,
        atLeader: `http://127.0.0.1:${ports[0]}${url}`,
      });
      response.writeHead(status, location === undefined ? {} : { location }).end(body);
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    ports.push((server.address() as AddressInfo).port);
  }

  const { load } = scenarioOf(`load:
  workload: register
  settleWithin: 1500ms
  timeout: 1s
  http:
    read: { request: GET http://127.0.0.1:$NODE_PORT/$KEY, ${read} }
    write: { request: POST http://127.0.0.1:$NODE_PORT/$KEY/$VALUE, ${write} }`);
  if (load.type !== 'workload' || load.plan.client.type !== 'http') return expect.unreachable();
  const target = { ...load.plan.client, workload: load.plan.workload, route: ok };
  const nodes = ports.map((port, at) => ({
    name: `n${at + 1}`,
    isMember,
    connect: () => new HttpConnection({ ...target, variables: { NODE_PORT: String(port) } }),
  }));

  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const history = join(folder, 'history.jsonl');
  const run = new WorkloadRun({ plan: load.plan, nodes, seed: 1, history });

  let warnings: readonly string[];
  try {
    warnings = textsOf(await run.start(), 'ambiguous-response');
    isLate = true;
    if (losesData) values.clear();
    await Promise.all(nodes.map(({ name }) => run.readAt(name, 'k1')));
    const key = await run.writeAt(nodes.at(-1)?.name ?? '');
    if (key?.ok) await run.readAt('n1', key.value);
    await run.writeAt('n1');
    if (isFinished) expect(await run.finish()).toBeNull();
  } catch (error) {
    return String(error);
  } finally {
    await run.close();
  }

  const recorded = parsed(readFileSync(history, 'utf8'));
  if (recorded.mistakes.length > 0) return `inconclusive: ${recorded.mistakes[0]}`;
  const [failed] = checkWorkload(recorded, { writeGapMs: null }).flatMap(({ verdict }) =>
    verdict.type === 'failed' ? verdict : [],
  );
  return failed === undefined ? ['passed', ...warnings].join('; ') : `failed: ${run.adviceOn(failed.witness)}`;
}

const rejecting =
  (rejection: Respond): Respond =>
  (call) =>
    call.isWrite ? rejection(call) : plain(call);

it.each<[string, Respond]>([
  ['202', () => [202]],
  ['Err', () => [200, '{"Err":{"NotLeader":1}}']],
  ['a redirect that becomes a GET', ({ atLeader }) => [303, '', atLeader]],
])('a write that a follower answers with %s is unknown', async (_, rejection) => {
  const leader: Respond = (call) => (call.isWrite || call.value !== undefined ? plain(call) : [200]);
  expect(await perform(leader, rejecting(rejection))).toBe('passed');
});

it.each<[Response]>([[[202]], [[200, '{"Err":"OK"}']]])(
  '%j is a success if the store has no other',
  async (success) => {
    expect(
      await perform(
        rejecting(() => success),
        rejecting(() => [503]),
      ),
    ).toBe('passed');
  },
);

describe('a doubtful form that the first pass has trusted', () => {
  const timeout: Response = [200, '{"Err":"Timeout"}'];
  const noKey: Response = [200, '{"Err":"NoKey"}'];

  /**
   * Returns a function that weighs and records a response of the only node. The first response belongs to the first
   * pass.
   */
  function responder(forms: ResponseForms, type: OperationType) {
    let call = 0;
    return ([status, body = '']: Response): Reply['type'] => {
      call++;
      const exchange = { method: 'PUT', url: new URL('http://localhost/'), status, body };
      const given = replyOf('register', type, { path: type === 'read' ? 'Ok' : null, failed: [] }, exchange);
      const reply = forms.weigh(type, { ...given, exchange }, 'n1', call === 1).type;
      const request = { type, key: 'k1', client: 'c1', node: 'n1', phase: 'steps', call, return: call } as const;
      const attempt = {
        ...request,
        outcome: reply === 'ok' ? 'ok' : 'unknown',
        reply,
        answer: null,
        error: '',
        exchange,
      } as const;
      forms.record(attempt);
      if (call === 1) forms.confirm(attempt);
      return reply;
    };
  }

  it.each<[OperationType, Response, Response, Reply['type']]>([
    ['write', timeout, [200, '{"Ok":"1"}'], 'error'],
    ['write', [202], [204], 'error'],
    ['read', timeout, [200, '{"Ok":null}'], 'error'],
    ['read', timeout, [404], 'error'],
    ['read', noKey, [200, '{"Ok":"1"}'], 'ok'],
    ['cas', [202], [409], 'ok'],
    ['release', [202], [404], 'ok'],
  ])('for a %s, %j after the plain response %j counts as %s', (type, doubtful, other, expected) => {
    const respond = responder(new ResponseForms(1), type);
    expect([doubtful, other, doubtful].map(respond)).toEqual(['ok', 'ok', expected]);
  });

  it('is the unusual response of a finding once a plain success has appeared', () => {
    const forms = new ResponseForms(1);
    const respond = responder(forms, 'write');
    respond(timeout);
    respond(timeout);
    expect(forms.unusualAt(2)).toBeUndefined();

    respond([200, '{"Ok":"1"}']);
    expect(forms.unusualAt(2)?.exchange?.body).toBe(timeout[1]);
    expect(forms.unusualAt(3)).toBeUndefined();
  });
});

describe('a redirect without a host', () => {
  const redirectingLateTo =
    (location: string): Respond =>
    ({ isLate, atLeader }) => [307, '', isLate ? location : atLeader];

  it.each(['http:///kv/k1', '///kv/k1', 'http://:80/k1', 'http://'])(
    'to %s is an unknown outcome after the first pass',
    async (location) => {
      expect(await perform(plain, redirectingLateTo(location))).toBe('passed');
    },
  );

  it('fails the first pass, with the remedy', async () => {
    expect(await perform(plain, () => [307, '', 'http:///kv/k1'])).toMatch(/before any fault.*without a host.*503/);
  });
});

it.each<[string, Respond, string, string]>([
  [
    'a redirect to a missing page',
    ({ atLeader }) => [307, '', new URL('/', atLeader).href],
    'status 307 redirects to',
    'failed: [307]',
  ],
  [
    'an error',
    () => [500, 'not leader, try 2'],
    'got status 500, not leader',
    "failed: [{ status: 500, contains: 'not leader, try ' }]",
  ],
  [
    'Err',
    () => [200, '{"Err":"leader"}'],
    'GET http://127.0.0.1',
    `failed: [{ status: 200, contains: '{"Err":"leader"}' }]`,
  ],
])(
  'reads that a follower answers with %s fail the first pass, and pass with the suggested rule',
  async (_, follower, shown, line) => {
    const leader: Respond = ({ isWrite, value }) =>
      isWrite ? [200] : value === undefined ? [404] : [200, `{"v":"${value}"}`];
    const error = await perform(leader, follower, { read: 'path: v' });
    expect([error, error]).toEqual([
      expect.stringContaining(shown),
      expect.stringContaining(`add ${line} to load.http.read`),
    ]);
    expect(error).not.toMatch(/status 307.*add empty/);
    expect(await perform(leader, follower, { read: `path: v, ${line}`, write: line })).toBe('passed');
  },
);

it('a late rejection with status 200 is shown in the finding, and passes with a `done` rule', async () => {
  const leader = rejecting(() => [200, '{"code":"success"}']);
  const follower = rejecting(({ isLate }) => (isLate ? [200, '{"code":"fail"}'] : [503]));
  expect(await perform(leader, follower)).toMatch(
    /^failed: write .* at n2 counts as acknowledged.*"fail".*add failed: \[/,
  );
  expect(await perform(leader, follower, { write: 'done: [{ json: { code: success } }]' })).toBe('passed');
});

it.each<[Response, string]>([
  [[400], 'empty: [400]'],
  [[200, '{"v":""}'], 'empty: [{ json: { v: "" } }]'],
  [[500, 'key not found'], 'empty: [{ contains: not found }]'],
])('%j is no value with %s', async (empty, line) => {
  const leader: Respond = ({ isWrite, value }) =>
    isWrite ? [200] : value === undefined ? empty : [200, `{"v":"${value}"}`];
  expect(await perform(leader, null, { read: 'path: v' })).toContain('add empty: [');
  expect(await perform(leader, null, { read: `path: v, ${line}` })).toBe('passed');
});

it.each([
  ['failed: [200]', 'statuses from 300'],
  ['failed: [{}]', 'expected status, contains, path or json'],
  ['empty: [404]', 'only a read or a dequeue'],
])('refuses a write with %s', (rule, message) => {
  const text = `load: { workload: register, http: { read: GET http://a/, write: { request: PUT http://a/$VALUE, ${rule} } } }`;
  expect(JSON.stringify(parseScenario('s.yaml', text))).toContain(message);
});

it('a member whose reads fail while another serves them counts as a follower', async () => {
  const options = { isMember: true, isFinished: true };
  expect(await perform(plain, () => [421, 'not leader, try n1'], options)).toBe(
    "passed; GET http://127.0.0.1:$NODE_PORT/$KEY got status 421, not leader, try … from one member while another served it, so status 421 counts as a refusal if it has no result: to say so, add failed: [{ status: 421, contains: 'not leader, try ' }] to load.http.read",
  );
  const broken: Respond = () => [500];
  expect(await perform(broken, broken, options)).toMatch(/before any fault.*add empty: \[500\].*under empty only/);
});

describe('a refusal that looks like no value', () => {
  const refusal: Response = [200, '{"code":"fail"}'];
  const withCode: Respond = ({ isWrite, value }) =>
    isWrite ? [200, '{"code":"success"}'] : value === undefined ? refusal : [200, `{"v":"${value}"}`];
  const with500: Respond = (call) => (call.isWrite || call.value !== undefined ? plain(call) : [500]);
  const done = 'done: [{ json: { code: success } }]';

  describe.each<[string, Respond, Response, Options]>([
    ['a missing field', withCode, refusal, { read: 'path: v', write: done }],
    ['the rule empty', with500, [500], { read: 'empty: [500]' }],
  ])('by %s', (_, leader, refused, options) => {
    it('passes at a follower, with a warning', async () => {
      expect(await perform(leader, () => refused, { ...options, isFinished: true })).toMatch(
        /^passed; GET .* got status [25]00.* cannot be told from no value/,
      );
    });

    it('is not a finding at a leader that has stepped down', async () => {
      const deposed: Respond = (call) => (call.isLate ? refused : leader(call));
      expect(await perform(deposed, () => refused, options)).toMatch(/^passed/);
    });

    it('still fails if the leader has lost its data', async () => {
      expect(await perform(leader, () => refused, { ...options, isFinished: true, losesData: true })).toMatch(
        /^failed/,
      );
    });
  });

  it('is not a finding at a candidate if a rule describes only the followers', async () => {
    const follower: Respond = ({ isLate }) => (isLate ? refusal : [200, '{"code":"fail","leader":"n1"}']);
    const options = { read: 'path: v, failed: [{ path: leader }]', write: done };
    expect(await perform(withCode, follower, options)).toMatch(/^passed/);
  });

  it('suggests a `done` rule if the refusal of a write counts as a success', async () => {
    expect(await perform(withCode, () => refusal, { read: 'path: v' })).toContain(
      `add done: [{ status: 200, contains: '{"code":"success"}' }] to load.http.write`,
    );
  });

  it('is not inferred for an empty replica that rejects writes with 403, so the run fails', async () => {
    const replica = ({ isWrite }: Call): Response => (isWrite ? [403] : [200, '{"revision":1}']);
    expect(await perform(withCode, replica, { read: 'path: v' })).toMatch(/^failed/);
  });
});

it.each(['127.0.0.1', 'localhost'])('a refused connection to %s names the address once', async (host) => {
  const [port] = await freePorts(1);
  const http = `{ read: GET http://${host}:${port}/$KEY, write: POST http://${host}:${port}/$KEY/$VALUE }`;
  const { load } = scenarioOf(`load: { workload: register, http: ${http} }`);
  if (load.type !== 'workload' || load.plan.client.type !== 'http') return expect.unreachable();
  const connection = new HttpConnection({ ...load.plan.client, workload: 'register', route: ok, variables: {} });
  onTestFinished(() => connection.close());
  expect(await connection.ask({ type: 'read', key: 'k' })).toEqual({
    type: 'unsent',
    reason: `${host}:${port}: connection refused`,
  });
});
