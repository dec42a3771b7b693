import { describe, expect, it } from 'vitest';
import { listAllCommands } from '../../src/cli/command-line/command.ts';
import { commands } from '../../src/cli/command-table.ts';
import { answer } from '../../src/cli/completion/answer.ts';
import { whatIsWanted } from '../../src/cli/completion/question.ts';

// Compiling all commands takes seconds, which must not count against the first test that needs the commands.
await listAllCommands(commands);

const names = {
  entries: async () => ['web', 'work', 'name with space'],
  processes: async () => ['web.1', 'web.2'],
  faults: async () => ['f1', 'f3'],
};

/** Returns the mode and the candidates, without summaries, for a line whose last word is being typed. */
async function complete(...line: string[]): Promise<string[]> {
  const current = line.pop() ?? '';
  const question = await whatIsWanted(commands, line, current);
  if (question === null) return [];
  const { directive, lines } = await answer(question.wanted, current, names);
  return [directive, ...lines.map((one) => one.split('\t')[0] ?? '')];
}

describe('completion', () => {
  it.each<[string[], string[]]>([
    [['st'], ['words', 'start', 'stop', 'status']],
    [
      ['fault', 're'],
      ['words', 'restart', 'resume', 'replace', 'remove', 'restore'],
    ],
    [
      ['fault', 'kill', ''],
      ['words', 'web.1', 'web.2', 'leader', 'follower', 'random', 'all', 'majority', 'minority'],
    ],
    [
      ['fault', 'partition', '--is'],
      ['words', '--isolate'],
    ],
    [
      ['fault', 'partition', '--m'],
      ['words', '--majority', '--minority', '--mode', '--messages'],
    ],
    [
      ['fault', 'partition', '--isolate', 'l'],
      ['words', 'leader'],
    ],
    [
      ['fault', 'partition', '--isolate=f'],
      ['words', '--isolate=follower'],
    ],
    [
      ['fault', 'partition', '--ring', '--mode', ''],
      ['words', 'hold', 'drop', 'reset', 'refuse'],
    ],
    [
      ['fault', 'disk', 'web.1', '--fail', 'E'],
      ['words', 'EIO', 'ENOSPC', 'EDQUOT', 'EROFS'],
    ],
    [
      ['fault', 'disk', 'web.1', '--fail', 'EIO', ''],
      ['words', 'web.2', 'leader', 'follower', 'random', 'all', 'majority', 'minority'],
    ],
    [
      ['fault', 'heal', 'f1', ''],
      ['words', 'f3'],
    ],
    [
      ['fault', 'heal', '--'],
      ['words', '--all', '--json'],
    ],
    [['fault', 'delay', ''], ['words']],
    [
      ['fault', '--j'],
      ['words', '--json'],
    ],
    [
      ['start', 'w'],
      ['words', 'web', 'work'],
    ],
    [
      ['start', 'web', ''],
      ['words', 'work', 'name with space'],
    ],
    [['start', '--', '-'], ['words']],
    [
      ['start', '--col'],
      ['words', '--color'],
    ],
    [
      ['start', '--color=a'],
      ['words', '--color=auto', '--color=always'],
    ],
    [
      ['start', '--color', 'w'],
      ['words', 'web', 'work'],
    ],
    [
      ['start', '--exit-on-error='],
      ['words', '--exit-on-error=true', '--exit-on-error=false'],
    ],
    [
      ['start', '--env-rules', ''],
      ['words', 'goreman', 'foreman', 'overmind', 'compose'],
    ],
    [['start', '--grace', ''], ['words']],
    [
      ['start', '-m', ''],
      ['open', 'all=', 'web=', 'work=', 'name with space='],
    ],
    [
      ['start', '-m', 'web=2,w'],
      ['open', 'web=2,work='],
    ],
    [
      ['start', '--formation=web=2,a'],
      ['open', '--formation=web=2,all='],
    ],
    [
      ['start', '--etcd', ''],
      ['words', 'bundled', 'system'],
    ],
    [['start', '--etcd', './b'], ['files']],
    [['-f', ''], ['files']],
    [['--basedir', ''], ['folders']],
    [
      ['run', 'stop'],
      ['words', 'stop', 'stop-all'],
    ],
    [
      ['run', 'stop', ''],
      ['words', 'web.1', 'web.2'],
    ],
    [['run', 'list', ''], ['words']],
    [['run', 'ls', '-'], ['files']],
    [
      ['exec', 'n'],
      ['words', 'name with space'],
    ],
    [['exec', 'ls', '-f', ''], ['files']],
    [
      ['logs', '-f', 'web.1', ''],
      ['words', 'web.2'],
    ],
    [['logs', '-n', ''], ['words']],
    [
      ['wait', '--for='],
      ['words', '--for=ready', '--for=leader', '--for=new-leader', '--for=caught-up', '--for=exit'],
    ],
    [
      ['wait', '--t'],
      ['words', '--timeout'],
    ],
    [
      ['export', 's'],
      ['words', 'systemd', 'supervisord'],
    ],
    [['export', 'systemd', ''], ['folders']],
    [
      ['export', 'systemd', 'dir', 'n'],
      ['words', 'name with space'],
    ],
    [['export', '-l', ''], ['folders']],
    [
      ['check', '--po'],
      ['words', '--portable'],
    ],
    [
      ['completion', ''],
      ['words', 'bash', 'zsh', 'fish'],
    ],
    [
      ['chaos', 'r'],
      ['words', 'run', 'record'],
    ],
    [
      ['chaos', 'run', '--se'],
      ['words', '--seed'],
    ],
    [['chaos', 'lint', ''], ['files']],
    [
      ['help', 'ti'],
      ['words', 'timeline'],
    ],
    [['--ver'], ['words', '--version']],
    [['nosuch', ''], ['words']],
    [['start', '--nosuch', ''], []],
    [['start', '--grace', 'x', ''], []],
  ])('of %j: %j', async (line, words) => expect(await complete(...line)).toEqual(words));

  it('looks where the flags typed so far say', async () => {
    const question = await whatIsWanted(commands, ['-f', 'other', 'start', '-d', 'dir'], '');
    expect(Object.fromEntries(question?.given ?? [])).toEqual({ procfile: 'other', basedir: 'dir' });
  });
});
