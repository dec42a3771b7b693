import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { runCommand } from '../../../../src/cli/etcd-tools/cobra/run-command.ts';

const env = { PATH: process.env['PATH'] ?? '' };
const nothing = { descriptors: [], ignoredSignals: [] };

it.each([
  ['exits', ['sh', '-c', 'exit 3'], { type: 'exited', code: 3 }],
  ['is killed', ['sh', '-c', 'kill -9 $$'], { type: 'killed', signal: 'SIGKILL' }],
  ['is not there', ['no-such'], { type: 'missing', reason: 'exec: "no-such": executable file not found in $PATH' }],
  ['is at no such path', ['/no/such'], { type: 'missing', reason: 'fork/exec /no/such: no such file or directory' }],
  ['has no name', [''], { type: 'missing', reason: 'exec: no command' }],
])('says how a command ends that %s', async (_, command, end) => {
  expect(await runCommand(command, env, nothing)).toEqual(end);
});

it('says that a variable is too long for a command, such as the value that etcdctl watch passes on', async () => {
  const reason = 'fork/exec /bin/sh: argument list too long';
  expect(await runCommand(['sh'], { PATH: '/bin', VALUE: 'x'.repeat(4 << 20) }, nothing)).toEqual({
    type: 'missing',
    reason,
  });
});

describe('as in Go', () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'tool');

  it.each([
    ['has no #! line', 'exit 0\n', 0o755, 'exec format error'],
    ['is empty', '', 0o755, 'exec format error'],
    ['has no interpreter', '#!/bin/sh\r\n', 0o755, 'no such file or directory'],
    ['is its own interpreter', `#!${file}\n`, 0o755, 'too many levels of symbolic links'],
    ['is not executable', '#!/bin/sh\n', 0o644, 'permission denied'],
  ])('a script is not run that %s', async (_, text, mode, reason) => {
    rmSync(file, { force: true });
    writeFileSync(file, text, { mode });
    const end = await runCommand([file], env, { descriptors: [], ignoredSignals: ['SIGHUP'] });
    expect(end).toEqual({ type: 'missing', reason: `fork/exec ${file}: ${reason}` });
  });

  it('a program is not taken from a relative folder of the PATH', async () => {
    writeFileSync(join(folder, 'near'), '#!/bin/sh\n', { mode: 0o755 });
    const PATH = relative('.', folder);
    const reason = 'exec: "near": cannot run executable found relative to current directory';
    expect(await runCommand(['near'], { PATH }, nothing)).toEqual({ type: 'missing', reason });
    expect(await runCommand(['near'], { PATH, GODEBUG: 'execerrdot=0' }, nothing)).toEqual({ type: 'exited', code: 0 });
  });

  it('no program is found without a PATH', async () => {
    const reason = 'exec: "sh": executable file not found in $PATH';
    expect(await runCommand(['sh'], {}, nothing)).toEqual({ type: 'missing', reason });
  });
});
