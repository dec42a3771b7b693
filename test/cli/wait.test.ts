import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, type MockInstance, onTestFinished, vi } from 'vitest';
import { ok } from '../../src/base/result.ts';
import { version as release } from '../../src/base/system/version.ts';
import { valuesOf } from '../../src/cli/command-line/flags.ts';
import { commands } from '../../src/cli/command-table.ts';
import { command, whyDown } from '../../src/cli/commands/wait.ts';
import { exitCode } from '../../src/cli/exit-codes.ts';
import { MemberProbe } from '../../src/etcd/client/member-probe.ts';
import { plainEndpoint } from '../../src/etcd/member-endpoint.ts';
import { controlFolder, socketPath } from '../../src/supervisor/control/path.ts';
import type { ProcessStatus } from '../../src/supervisor/control/protocol.ts';
import { ControlServer } from '../../src/supervisor/control/server.ts';
import { until } from '../support/until.ts';
import { parsed } from './command-line.ts';

function status(name: string, more: Partial<ProcessStatus>): ProcessStatus {
  return {
    name,
    entry: name,
    state: 'running',
    ready: false,
    paused: false,
    tty: false,
    pid: null,
    port: null,
    clientUrl: null,
    endpoint: null,
    startedAt: null,
    uptimeMs: null,
    restarts: 0,
    exit: null,
    outcome: null,
    ...more,
  };
}

async function wait(...argv: readonly string[]): Promise<number> {
  const flags = valuesOf(command.flags, (await parsed('wait', ...argv)).given);
  return command.run({ words: [], flags, from: '.', typed: new Map(), settings: [], hints: [], commands });
}

/** Keeps expected errors out of the test runner's output, until the test ends. */
function captureStderr(): MockInstance {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  return write;
}

describe('a wait for all to be ready', () => {
  const web = status('web', { state: 'stopped' });
  const migrate = status('migrate', { state: 'stopped', exit: { code: 1, signal: null }, outcome: 'failed' });

  it('ends if a process has failed, although an earlier process was never started', () => {
    const reason = 'migrate exited with code 1, and will not be ready';
    expect(whyDown([status('db', { ready: true }), web, migrate], [])).toEqual({ type: 'never', reason });
  });

  it('ends if a process was killed for good', () => {
    const killed = status('db', { state: 'stopped', exit: { code: null, signal: 'SIGKILL' } });
    expect(whyDown([killed], [])).toMatchObject({ type: 'never' });
  });

  it('goes on while a process may still become ready', () => {
    expect(whyDown([web, status('slow', {})], [])).toEqual({ type: 'later', reason: 'web is stopped' });
    // Many programs exit with a code of their own when they are told to end, and somebody may start the programs again.
    const told = status('told', { state: 'stopped', exit: { code: 143, signal: null } });
    expect(whyDown([told], [])).toEqual({ type: 'later', reason: 'told is stopped' });
    expect(
      whyDown([status('a', { ready: true }), status('task', { state: 'stopped', outcome: 'done' })], []),
    ).toBeNull();
  });
});

it('a wait for the exit goes on after the socket of the run is gone, as at a logout', async () => {
  const stderr = captureStderr();
  const folder = mkdtempSync(join(tmpdir(), 'ctl-wait-'));
  vi.stubEnv('XDG_RUNTIME_DIR', folder);
  const procfile = join(folder, 'Procfile');
  const control = controlFolder();
  if (!control.ok) throw new Error(control.error);
  let asked = 0;
  const web = status('web', {});
  const listening = await ControlServer.listen(socketPath(control.value, { type: 'procfile', file: procfile }), {
    answer: async () => {
      asked++;
      const run = { version: 1, release, pid: 1, source: procfile, startedAt: '', history: null, faults: [] } as const;
      return { ok: true, status: { ...run, processes: [web] } };
    },
    follow: () => () => {},
    terminal: () => null,
    lines: () => () => {},
  });
  if (listening.type === 'taken') throw new Error('not prepared');
  let code: number | null = null;
  const waited = wait('--for=exit', '-f', procfile).then((ended) => {
    code = ended;
  });
  try {
    await until(() => asked > 2);
    rmSync(folder, { recursive: true });
    // Another wait gives up after several looks.
    expect(await wait('-f', procfile, '--timeout=200ms')).toBe(exitCode.timedOut);
    expect(stderr).toHaveBeenCalledWith(expect.stringContaining('no supervisor runs'));
    expect(code).toBeNull();
  } finally {
    await listening.server.close();
    await waited;
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true });
  }
  expect(code).toBe(exitCode.ok);
});

it("in a test, a wait that could check only the health of etcd adds a warning to the test's list", async () => {
  const stderr = captureStderr();
  const folder = mkdtempSync(join(tmpdir(), 'ctl-wait-'));
  vi.stubEnv('XDG_RUNTIME_DIR', folder);
  vi.stubEnv('CLUSTERCTL_RUN', folder);
  const isHealthy = vi.spyOn(MemberProbe.prototype, 'takesPart').mockResolvedValue(ok([]));
  const etcd = status('etcd', { ready: true, endpoint: plainEndpoint('http://etcd.invalid') });
  const control = controlFolder();
  if (!control.ok) throw new Error(control.error);
  const requests: unknown[] = [];
  const listening = await ControlServer.listen(socketPath(control.value, { type: 'cluster', stateDir: folder }), {
    answer: async (request) => {
      requests.push(request);
      const run = { version: 1, release, pid: 1, source: folder, startedAt: '', history: null, faults: [] } as const;
      const observation = { atMs: 0, startedMs: 0, processes: [], links: [], faults: [], events: [], messages: [] };
      return { ok: true, status: { ...run, processes: [etcd] }, observation };
    },
    follow: () => () => {},
    terminal: () => null,
    lines: () => () => {},
  });
  if (listening.type === 'taken') throw new Error('not prepared');
  onTestFinished(async () => {
    await listening.server.close();
    isHealthy.mockRestore();
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true });
  });

  expect(await wait('--for=caught-up')).toBe(exitCode.ok);
  expect(requests).toContainEqual({ command: 'warn', code: 'health-only', text: expect.stringContaining('health') });
  expect(stderr).not.toHaveBeenCalled();
});

it('a wait for the exit goes on while the supervisor listens but does not respond', async () => {
  const stderr = captureStderr();
  vi.stubEnv('CLUSTERCTL_TOKEN', 'wrong');
  const server = await ControlServer.listenTcp('127.0.0.1', 0, 'secret', {
    answer: async () => ({ ok: false, error: '' }),
    follow: () => () => {},
    terminal: () => null,
    lines: () => () => {},
  });
  const waited = () => wait('--for=exit', '--control-tcp', `${server.port}`, '--timeout=0');
  try {
    expect(await waited()).toBe(exitCode.timedOut);
    expect(stderr).toHaveBeenCalledWith(expect.stringContaining('the supervisor does not respond'));
  } finally {
    await server.close();
    vi.unstubAllEnvs();
  }
  expect(await waited()).toBe(exitCode.ok);
});
