/** The programs take signals as programs in Go do, have their own names, and open no debugger. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { isLinux } from '../../support/machine/processes.ts';
import { bundledEtcd, TestMember } from '../../support/member/member.ts';
import { programOnPath } from '../../support/real-etcd/real-etcd.ts';
import { until } from '../../support/until.ts';

const inRepository = (path: string) => resolve(import.meta.dirname, '../../..', path);
const etcdctl = inRepository('dist/shims/etcdctl');
const clusterctl = inRepository('bin/clusterctl');
const ignoredByGo = 'USR1 USR2 PIPE ALRM VTALRM PROF XCPU XFSZ IO PWR'.split(' ');

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const env = { XDG_RUNTIME_DIR: folder, XDG_STATE_HOME: folder };

function send(pid: number, signals: readonly string[]): void {
  for (const signal of signals) process.kill(pid, `SIG${signal}`);
}

/** Starts a program that ends with the test. Resolves when it has its name, by which time it has set up its signals. */
async function started(name: string, [program = '', ...args]: readonly string[]) {
  const child = execa(program, args, { cwd: folder, env, reject: false });
  onTestFinished(async () => {
    child.kill();
    await child;
  });
  const { pid = Number.NaN } = child;
  const read = (file: string) => readFileSync(`/proc/${pid}/${file}`, 'latin1');
  await until(() => read('cmdline').startsWith(`${name} `) && read('comm') === `${name}\n`);
  return { child, pid };
}

describe.runIf(isLinux)('a member, which has its name only on Linux,', () => {
  it('survives nohup and the signals that Go ignores, and pgrep finds it', async ({ skip }) => {
    skip(programOnPath('pgrep') === null, 'needs pgrep');
    const binary = join(folder, 'nohup-etcd');
    writeFileSync(binary, `#!/bin/sh\nexec nohup "${bundledEtcd}" "$@"\n`, { mode: 0o755 });
    await using member = await TestMember.create({ binary });
    await member.start().ready;
    send(member.pid, ['HUP', ...ignoredByGo]);
    process.kill(member.pid, 40); // a real-time signal
    await execa(etcdctl, ['--endpoints', member.endpoint, 'put', 'key', 'value']);
    for (const how of [
      ['-x', 'etcd'],
      ['-f', '^etcd --name=infra1 '],
    ])
      expect((await execa('pgrep', how, { lines: true })).stdout).toContain(String(member.pid));
    expect(await member.kill('SIGTERM')).toEqual({ code: null, signal: 'SIGTERM' });
    expect(member.log).not.toMatch(/debugger|inspector/i);
  });
});

describe.runIf(isLinux)('a program that waits, which has its name only on Linux,', () => {
  // This reads its value from standard input before it connects.
  const waiting = ['--endpoints', 'unix://nobody', 'put', 'key'];

  it.each([
    ['etcdctl', [etcdctl, ...waiting], ignoredByGo],
    ['etcdctl', [clusterctl, 'etcdctl', ...waiting], ignoredByGo],
    ['etcdctl', ['sh', '-c', 'trap "" HUP INT; exec "$@"', 'sh', etcdctl, ...waiting], ['HUP', 'INT']],
    ['etcdctl', ['bash', '-c', 'nohup "$@"', 'bash', clusterctl, 'etcdctl', ...waiting], ['HUP']],
    ['clusterctl', [clusterctl, 'exec', 'sleep', '60'], ignoredByGo],
  ])('is called %s and survives signals (%#)', async (name, command, signals) => {
    const { child, pid } = await started(name, command);
    send(pid, signals);
    // Linux ends a process as soon as it is sent a signal that it dies of.
    child.kill('SIGTERM');
    const { signal = 'SIGTERM', stderr } = await child;
    expect({ signal, stderr }).toEqual({ signal: 'SIGTERM', stderr: '' });
  });

  it.each(['SIGHUP', 'SIGINT'] as const)('dies of %s if that was not ignored', async (signal) => {
    const { child } = await started('etcdctl', [etcdctl, ...waiting]);
    child.kill(signal);
    expect(await child).toMatchObject({ signal });
  });
});

it('a tool dies of SIGPIPE when nobody reads its output', async () => {
  const child = execa(inRepository('dist/shims/etcdutl'), ['version'], { reject: false, buffer: false });
  child.stdout.destroy();
  expect(await child).toMatchObject({ signal: 'SIGPIPE' });
});

it('the command of clusterctl exec inherits nohup', async () => {
  const command = ['-c', 'nohup "$@"', 'bash', clusterctl, 'exec', 'sh', '-c', 'kill -HUP $$; echo alive'];
  expect(await execa('bash', command, { cwd: folder, env })).toMatchObject({ stdout: 'alive' });
});

describe('the debugger', () => {
  /** Runs the program after a script that sends SIGUSR1 if `isSignalled`, and tells in the end whether the debugger is open. */
  async function endsOpen(program: string, flags: string, isSignalled: boolean, words: readonly string[] = []) {
    const script = join(folder, 'early.cjs');
    // Node acts on the signal in another thread, and nothing says when it has failed to.
    const early = `process.kill(process.pid, 'SIGUSR1'); for (const end = Date.now() + 300; !url() && Date.now() < end; );`;
    const report = `process.on('exit', () => console.log(url() !== undefined));`;
    writeFileSync(script, `const { url } = require('node:inspector'); ${isSignalled ? early : ''} ${report}`);
    const env = { CLUSTERCTL_NODE_OPTIONS: `${flags} --require ${script}` };
    const { stdout, stderr } = await execa(program, [...words, 'version'], { env, lines: true });
    return { isOpen: stdout.at(-1), wasOpen: stderr.join().includes('Debugger listening') };
  }

  it.each([etcdctl, clusterctl])('does not open for a SIGUSR1 that comes while Node starts (%#)', async (program) => {
    expect(await endsOpen(program, '', true)).toEqual({ isOpen: 'false', wasOpen: false });
  });

  it('is closed again if Node has opened it before clusterctl could run', async () => {
    const words = ['--inspect-port=0', '--require', join(folder, 'early.cjs'), clusterctl];
    expect(await endsOpen(process.execPath, '', true, words)).toMatchObject({ isOpen: 'false' });
  });

  it.each([etcdctl, clusterctl])('opens with --inspect (%#)', async (program) => {
    expect(await endsOpen(program, '--inspect=0', false)).toEqual({ isOpen: 'true', wasOpen: true });
  });
});
