/** Crosses each file of a project, as a regular file and as both kinds of pipe, with the ways in which it is read again. */
import { describe, expect, it } from 'vitest';
import { project, web } from './shell-project.ts';

describe.each<[string, string, (secret: string) => string]>([
  ['an env file', '-e', (secret) => `KEY=${secret}`],
  ['the Procfile', '-f', web],
  ['the settings', '--config', (secret) => `defaults: { env: { KEY: ${secret} } }`],
])('%s', (_, flag, textOf) => {
  /** Each has the command that provides the text, and the word for the flag. `source` stands for a password manager. */
  it.each([
    ['a regular file', 'cp source file;', 'file', 'second'],
    ['an anonymous pipe', '', '<(cat source)', 'first'],
    ['standard input', 'cat source |', '/dev/stdin', 'first'],
    ['a named pipe', '[ -p file ] || mkfifo file; cat source > file 2>&- &', 'file', 'second'],
  ])('as %s lasts through --detach, restarts, reloads, exec and tests', async (_, provide, word, rotated) => {
    const { write, succeed, valueAt } = project();
    const provideAgain = word === 'file' ? provide : '';
    if (flag !== '-f') write('Procfile', web('$KEY'));
    write('source', textOf('first'));
    await succeed(`${provide} clusterctl start --detach --base-port auto --env-rules overmind ${flag} ${word}`);
    expect(await valueAt(1)).toBe('first');

    write('source', textOf('second'));
    expect(await succeed(`${provideAgain} clusterctl restart web`)).not.toContain('warning');
    expect(await valueAt(2)).toBe(rotated);
    await succeed(`${provideAgain} clusterctl reload`);
    await succeed('ONCE=1 clusterctl exec web');
    expect(await valueAt(3)).toBe(rotated);

    await succeed(`${provide} clusterctl test ${flag} ${word} true`);
    expect(await valueAt(4)).toBe('second');
    expect(await succeed(`! grep -rlE 'first|second' clusterctl .clusterctl`)).toBe('');
  });
});

it('without a writer, a start says what it waits for, a restart keeps the old text, and a reload changes nothing', async () => {
  const { write, succeed, bash, valueAt } = project();
  write('Procfile', web('$KEY'));
  const starting = bash('mkfifo .env && clusterctl start --detach');
  for await (const line of starting.iterable({ from: 'stderr' }))
    if (line.includes('waiting for a program to write the named pipe .env')) await succeed('echo KEY=first > .env');
  expect(await valueAt(1)).toBe('first');

  const [restarted] = await Promise.all([succeed('clusterctl restart web'), succeed('clusterctl status')]);
  expect(restarted).toContain('keeping the old text of .env');
  expect(await valueAt(2)).toBe('first');

  write('Procfile', `${web('$KEY')}\nmore: sleep 1000`);
  expect(await bash('clusterctl reload')).toMatchObject({
    exitCode: 1,
    all: expect.stringContaining('.env: no program'),
  });
  expect(await succeed('clusterctl status')).not.toContain('more');
});

it('the trials of a search get a piped Procfile, and the search says that its scenarios need it again', async () => {
  const { write, succeed, valueAt } = project();
  write('source', web('first'));
  expect(await succeed('clusterctl chaos explore --plan -f <(cat source)')).toContain('pass it with -f again');
  expect(await valueAt(1)).toBe('first');
});
