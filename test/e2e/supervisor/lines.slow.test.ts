/** Unfinished lines, patterns on long lines, and lines without prefixes, in every command that reads lines. */
import { describe, expect, it } from 'vitest';
import { project } from '../supervisor-project.ts';

const { write, run, command } = project();

describe('an unfinished line', () => {
  it('makes a process ready, and is shown by logs, attach and JSON', async () => {
    write({
      Procfile: 'a: printf listening; exec sleep 100\n',
      'clusterctl.yaml': 'processes: { a: { ready: { log: ^listening } } }\n',
    });
    const started = run('start', '--json');
    await started.seen(/process-ready/);
    expect((await command('logs', '--grep', '^listen', '--logtime=false'))[0]).toBe('a | listening\n');
    await run('attach').seen(/a \| listening\n/);
    await started.seen(/"event":"unfinished-line","stream":"stdout","text":"listening"/);
    await started.endBy('SIGTERM');
    expect((await command('logs', '--grep', '^listen', '--logtime=false'))[0]).toBe('a | listening\n');
  });

  it('reaches attach without a history', async () => {
    write({ Procfile: 'a: while :; do printf "name? "; sleep 1.5; echo; done\n' });
    await run('start', '--history=false').seen(/Starting a/);
    await run('attach', '--json').seen(/"event":"unfinished-line".*name\? /);
  });

  it('is kept if the supervisor is killed', async () => {
    write({
      Procfile: 'a: [ -e again ] || { printf dying; exec sleep 100; }\n',
      'clusterctl.yaml': 'processes: { a: { ready: { log: dying } } }\n',
    });
    const started = run('start');
    await started.seen(/ready after/);
    await started.endBy('SIGKILL');
    write({ again: '' });
    await command('start');
    expect((await command('logs', '--prefix=false'))[0]).toBe('dying\n');
  });
});

describe('a pattern on a long line', () => {
  const long = 'a: head -c 200000 /dev/zero | tr "\\0" x; echo; echo server listening; exec sleep 100\n';

  it('does not keep test from running', async () => {
    write({ Procfile: long, 'clusterctl.yaml': 'processes: { a: { ready: { log: ".*listening.*" } } }\n' });
    expect((await command('test', '--', 'true'))[2]).toBe(0);
  });

  it('is given up with a message, by the ready check and by logs', async () => {
    write({ Procfile: long, 'clusterctl.yaml': 'processes: { a: { ready: { log: "x.*x.*y" } } }\n' });
    await run('start').seen(/not ready yet: \/x\.\*x\.\*y\/ takes too long on a line of \d+ characters/);
    const [found, warning] = await command('logs', '--grep', 'x.*x.*y|server', '--logtime=false');
    expect(found).toContain('a | server listening\n');
    expect(warning).toContain('lines of a are left out, because /x.*x.*y|server/ takes too long');
  });
});

it('--prefix=false leaves standard output to the processes', async () => {
  write({ Procfile: 'a: echo one; echo two\n' });
  const [printed, output] = await command('start', '--prefix=false');
  expect(printed).toBe('one\ntwo\n');
  expect(output).toContain('a: exited with code 0');
});
