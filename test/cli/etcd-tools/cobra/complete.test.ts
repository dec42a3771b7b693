/** Tab offers what it offers after the real etcdctl. */
import { describe, expect, it } from 'vitest';
import { etcdctl } from '../../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { runTool } from '../../../support/real-etcd/tool-host.ts';

describe('completion', () => {
  it.each([
    ['ge', ['get', ':4']],
    ['lease t', ['timetolive', ':4']],
    ['member ', ['add', 'list', 'promote', 'remove', 'update', ':4']],
    ['--endpoints x lea', ['lease', ':4']],
    ['get --pre', ['--prefix', ':4']],
    ['get --prefix --pre', [':4']],
    ['get -w ', ['fields', 'json', 'protobuf', 'simple', 'table', ':0']],
    ['get --write-out=', ['fields', 'json', 'protobuf', 'simple', 'table', ':0']],
    ['check perf --load ', ['small', 'medium', 'large', 'xLarge', ':0']],
    ['completion b', ['bash', ':4']],
    ['help mem', ['member', ':4']],
    ['get ', [':0']],
  ])('%j: %j', async (line, expected) => {
    const { code, stdout } = await runTool(etcdctl, ['__completeNoDesc', ...line.split(' ')]);
    expect({ code, lines: stdout.trimEnd().split('\n') }).toEqual({ code: 0, lines: expected });
  });

  it.each(['bash', 'zsh', 'fish', 'powershell'])('has a script for %s that asks the program itself', async (shell) => {
    expect((await runTool(etcdctl, ['completion', shell])).stdout).toContain('__complete');
  });
});
