/** What a scenario expects of the cluster and of the application, at the end of a fault. */

import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { pause } from '../../../../src/base/async/pause.ts';
import { historyClock } from '../../../../src/chaos/clock.ts';
import { clockMs } from '../../../../src/chaos/recording/recorder.ts';
import { Program } from '../../../../src/chaos/runner/context/program.ts';
import { Stalls } from '../../../../src/chaos/runner/context/stalls.ts';
import { checkAnswers } from '../../../../src/chaos/runner/expect/answers.ts';
import { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import type { StepExpectations } from '../../../../src/chaos/scenario/scenario.ts';
import { rpcErrors, statusCode } from '../../../../src/etcd/grpc/status.ts';
import { plainEndpoint } from '../../../../src/etcd/member-endpoint.ts';
import type { FaultFacts } from '../../../../src/supervisor/observe/model.ts';
import { answerWith, fail, grpcServer } from '../../../support/clients/grpc-answers.ts';
import { cutLinks } from '../../../support/faults/fault-links.ts';
import { calm, facts } from '../../../ui/observations.ts';

const nothing: StepExpectations = { majority: null, minority: null, checks: [] };
const never = new AbortController().signal;
/** How long the fault lasts. */
const faultMs = 500;

const bridge: FaultFacts = {
  id: 'f1',
  type: 'partition',
  delayMs: null,
  command: 'partition --bridge etcd2',
  text: '',
  targets: ['etcd1', 'etcd2', 'etcd3'],
  links: cutLinks('etcd1>etcd3', 'etcd3>etcd1'),
  injectedMs: 0,
  effectiveMs: 0,
  healsMs: null,
};

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function stageWith(url: string, interrupted = never): Parameters<typeof checkAnswers>[1] {
  return {
    prefix: '',
    interrupted,
    members: new Map([['etcd1', plainEndpoint(url)]]),
    stalls: new Stalls(historyClock),
    clock: historyClock,
    faults: { timeline: new FaultTimeline() },
    variable: () => undefined,
    expand: (address) => address,
    poll: async () => ({ ...calm, processes: [facts(0)] }),
    start: (command) =>
      new Program(
        { command, cwd: folder, env: process.env, log: join(folder, 'log'), tag: 'answers-test' },
        historyClock,
      ),
    end: async (program) => void (await program.end(1_000)),
  };
}

describe('an expectation during a fault', () => {
  it('is not met by a write that completes only after the heal', async () => {
    const endMs = clockMs() + faultMs;
    const server = await grpcServer(async (stream) => {
      await pause(endMs - clockMs() + 1, never);
      if (!stream.destroyed) answerWith(stream, '/etcdserverpb.KV/Put', {});
    });
    const [result] = await checkAnswers({ ...nothing, majority: 'accepts' }, stageWith(server.url), endMs);
    server.close();
    expect(result).toMatchObject({ outcome: 'failed', detail: expect.stringContaining('etcd1 accepts no writes: ') });
  });

  it('of a refusal fails for a healthy majority, also if a stall has made the first write time out', async () => {
    let writes = 0;
    const server = await grpcServer((stream) => {
      writes++;
      if (writes > 1) answerWith(stream, '/etcdserverpb.KV/Put', {});
    });
    onTestFinished(() => void server.close());
    const stage = stageWith(server.url);
    vi.spyOn(stage.stalls, 'within').mockImplementation(({ fromMs, toMs }) => toMs - fromMs);

    const [result] = await checkAnswers({ ...nothing, majority: 'refuses' }, stage, clockMs() + 60_000);
    expect(result).toMatchObject({ outcome: 'failed', detail: expect.stringContaining('should have refused') });
  });

  it('is met by a quorum if the others reach the leader only through it', async () => {
    const accepting = await grpcServer((stream) => answerWith(stream, '/etcdserverpb.KV/Put', {}));
    const refusing = await grpcServer((stream) => fail(stream, statusCode.unavailable, 'etcdserver: no leader'));
    const urls = { etcd1: accepting.url, etcd2: accepting.url, etcd3: refusing.url };
    const endMs = clockMs() + 60_000;
    const [result] = await checkAnswers(
      { ...nothing, majority: 'accepts' },
      {
        ...stageWith(''),
        members: new Map(Object.entries(urls).map(([name, url]) => [name, plainEndpoint(url)])),
        poll: async () => ({ ...calm, faults: [bridge] }),
      },
      endMs,
    );
    accepting.close();
    refusing.close();
    expect(result).toMatchObject({ outcome: 'passed', detail: expect.stringMatching(/^etcd1, etcd2 accept writes/) });
    expect(clockMs()).toBeLessThan(endMs);
  });

  it('is undecided for a minority if a fault drops only some message types, and so isolates no member', async () => {
    const lost = { cut: false, loss: 1, messages: ['MsgReadIndex'] };
    const links = cutLinks('etcd1>etcd2', 'etcd1>etcd3', 'etcd2>etcd3').map((link) => ({ ...link, ...lost }));
    const poll = async () => ({ ...calm, faults: [{ ...bridge, type: 'loss', links }] });
    const results = await checkAnswers(
      { ...nothing, minority: 'accepts' },
      { ...stageWith(''), poll },
      clockMs() + faultMs,
    );
    expect(results).toMatchObject([
      { outcome: 'inconclusive', detail: 'no running member is in the minority: inject a partition first' },
    ]);
  });

  it('is not met by an application response that arrives after the heal', async () => {
    const endMs = clockMs() + faultMs;
    const server = createServer(async (_, response) => {
      await pause(endMs - clockMs() + 1, never);
      response.end();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const [result] = await checkAnswers(
      { ...nothing, checks: [{ type: 'http' as const, url, status: 200 }] },
      stageWith(url),
      endMs,
    );
    server.closeAllConnections();
    server.close();
    expect(result).toMatchObject({ outcome: 'failed' });
  });

  it('fails with the last complete response, even if the deadline aborts a later attempt', async () => {
    let isFirst = true;
    const server = createServer((_, response) => {
      if (isFirst) response.writeHead(503).end();
      isFirst = false;
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const expected = { ...nothing, checks: [{ type: 'http' as const, url, status: 200 }] };
    const [result] = await checkAnswers(expected, stageWith(url), clockMs() + faultMs);
    server.closeAllConnections();
    server.close();
    expect(isFirst).toBe(false);
    expect(result).toMatchObject({ outcome: 'failed', detail: 'answers with 503, expected 200' });
  });

  it('matches the status of a redirect or of its target', async () => {
    const server = createServer(({ url }, response) => {
      if (url === '/login') response.end();
      else response.writeHead(302, { location: '/login' }).end();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const check = async (status: number) =>
      (
        await checkAnswers(
          { ...nothing, checks: [{ type: 'http' as const, url, status }] },
          stageWith(url),
          clockMs() + 10_000,
        )
      )[0];
    const [moved, found] = [await check(302), await check(200)];
    server.closeAllConnections();
    server.close();
    expect(moved).toMatchObject({ outcome: 'passed' });
    expect(found).toMatchObject({ outcome: 'passed' });
  });

  it('retries a failed command, and reports the number of failures', async () => {
    const command = 'test -e second || { touch second; echo two leaders; exit 1; }';
    const results = await checkAnswers(
      { ...nothing, checks: [{ type: 'exec', command }] },
      stageWith(''),
      clockMs() + 10_000,
    );
    const detail = expect.stringContaining('(after 1 failed attempt: exited with code 1: two leaders)');
    expect(results).toMatchObject([{ outcome: 'passed', detail }]);
  });

  it('is not met by a hanging command, which is killed when the fault or the run ends', async () => {
    const checks = [{ type: 'exec', command: 'exec sleep 60' }] as const;
    const inTime = await checkAnswers({ ...nothing, checks }, stageWith(''), clockMs() + faultMs);
    expect(inTime).toMatchObject([{ outcome: 'failed', failure: { code: 'timeout' } }]);
    const interrupted = new AbortController();
    const checking = checkAnswers({ ...nothing, checks }, stageWith('', interrupted.signal), clockMs() + 60_000);
    interrupted.abort();
    expect(await checking).toMatchObject([{ outcome: 'failed' }]);
  });
});

it('times out on an unresponsive address, even across a garbage collection', { tags: 'slow' }, async () => {
  setFlagsFromString('--expose-gc');
  const collecting = setInterval(runInNewContext('gc'), 20);
  const server = createServer(() => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  try {
    const stage = stageWith(url, AbortSignal.any([never]));
    const results = await checkAnswers(
      { ...nothing, checks: [{ type: 'http' as const, url, status: 200 }] },
      stage,
      clockMs() + faultMs,
    );
    expect(results).toMatchObject([{ detail: expect.stringContaining('does not answer: no answer within') }]);
  } finally {
    clearInterval(collecting);
    server.closeAllConnections();
    server.close();
  }
});

describe('a member that requires a login', () => {
  async function check(majority: 'accepts' | 'refuses', login: 'slow' | 'hangs' | 'rejected', withinMs = 20_000) {
    vi.stubEnv('ETCDCTL_USER', 'root:secret');
    onTestFinished(() => void vi.unstubAllEnvs());
    const { userEmpty, authFailed } = rpcErrors;
    const server = await grpcServer(async (stream, path, { token }) => {
      if (path === '/etcdserverpb.KV/Put')
        return token === undefined ? fail(stream, userEmpty.code, userEmpty.message) : answerWith(stream, path, {});
      if (login === 'rejected') return fail(stream, authFailed.code, authFailed.message);
      await pause(1_600, never);
      if (login === 'slow' && !stream.destroyed) answerWith(stream, '/etcdserverpb.Auth/Authenticate', { token: 't' });
    });
    onTestFinished(() => server.close());
    const [report] = await checkAnswers({ ...nothing, majority }, stageWith(server.url), clockMs() + withinMs);
    return report?.outcome;
  }

  it('accepts writes even if every login is slow', async () => {
    expect(await Promise.all([check('accepts', 'slow'), check('refuses', 'slow')])).toEqual(['passed', 'failed']);
  });

  it.each(['hangs', 'rejected'] as const)('has not refused a write if the login fails: %s', async (login) => {
    expect(await check('refuses', login, 1_600)).toBe('inconclusive');
  });
});

it('repeats an expectation after its own timeout and interval', async () => {
  const command = 'test -e tried || { touch tried; exec sleep 600; }';
  const checks = [{ type: 'exec', command, timeoutMs: 300, intervalMs: 10 }] as const;
  const [report] = await checkAnswers({ ...nothing, checks }, stageWith(''), clockMs() + 10_000);
  expect(report).toMatchObject({ outcome: 'passed', detail: expect.stringContaining('not done within 300') });
});

it('looks for the id of the last action in a response', async () => {
  const server = createServer((_, response) => response.end('{"id":"42"}'));
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const id = '$CLUSTERCTL_ACTION_ID';
  const checks = [{ type: 'http', url, status: 200, contains: id, json: { id } }] as const;
  const context = { ...stageWith(''), expand: (text: string) => text.replace(id, '42') };
  expect(await checkAnswers({ ...nothing, checks }, context, clockMs() + 10_000)).toMatchObject([
    { outcome: 'passed' },
  ]);
});
