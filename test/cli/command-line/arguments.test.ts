import { describe, expect, it } from 'vitest';
import { suggest } from '../../../src/base/text/suggest.ts';
import { parseArguments } from '../../../src/cli/command-line/arguments.ts';
import { listAllCommands } from '../../../src/cli/command-line/command.ts';
import { commands } from '../../../src/cli/command-table.ts';
import { parsed } from '../command-line.ts';

// Compiling all commands takes seconds, which must not count against the first test that needs the commands.
await listAllCommands(commands);

describe('the command line', () => {
  it.each<[string, string[], Record<string, unknown>]>([
    // Flags stand before or after the command, with one dash or two.
    ['-f x start a b', ['a', 'b'], { procfile: 'x' }],
    ['start a --procfile=x b', ['a', 'b'], { procfile: 'x' }],
    ['start a b -procfile x', ['a', 'b'], { procfile: 'x' }],
    ['--seed 4 chaos --repeat 2 run x', ['x'], { seed: 4, repeat: 2 }],
    // goreman's booleans, and foreman's flags.
    [
      '-set-ports=false -exit-on-error -logtime=false start',
      [],
      { 'set-ports': false, 'exit-on-error': true, timestamps: false },
    ],
    [
      'start -p 7000 -t 5 -d dir --no-timestamp -c',
      [],
      { 'base-port': 7000, grace: 5000, basedir: 'dir', timestamps: false, color: 'always' },
    ],
    // -p and -f depend on where they stand.
    ['-p 9000 start', [], { 'rpc-port': 9000 }],
    ['stop -p 9000', [], { 'rpc-port': 9000 }],
    ['-f x logs -f -n 5', [], { procfile: 'x', follow: true, lines: 5 }],
    // -t and --timeout depend on the command, wherever they stand.
    ['-t 5 wait web', ['web'], { deadline: 5000 }],
    ['-f wait --timeout 5s -- wait', [], { procfile: 'wait', deadline: 5000 }],
    ['-t 5 start wait', ['wait'], { grace: 5000 }],
    ['-t 5', [], { grace: 5000 }],
    // The flags of a user's command are left alone, but not the flags after goreman's words.
    ['run -e x ls -l -f', ['ls', '-l', '-f'], { env: [['x']] }],
    ['exec stop -f', ['stop', '-f'], {}],
    ['run stop web -f x', ['stop', 'web'], { procfile: 'x' }],
    // Two dashes end the flags.
    ['start -- -f', ['-f'], {}],
    ['-- check -f', ['-f'], {}],
    // A fault has flags of its own.
    ['fault clock a --jump -1h --for 5s --json', ['clock', 'a', '--jump', '-1h', '--for', '5s'], { json: true }],
  ])('%s', async (line, words, flags) => {
    const { words: found, given } = await parsed(...line.split(' '));
    expect([found, Object.fromEntries(given)]).toEqual([words, flags]);
  });

  it('leaves --force to a fault that takes the flag, although export has such a flag too', async () => {
    expect((await parsed('fault', 'remove', 'etcd1', '--force')).words).toEqual(['remove', 'etcd1', '--force']);
  });

  it('loads no other command than the named command', async () => {
    const broken = () => Promise.reject(new Error('loaded'));
    const table = { ...commands, start: broken, chaos: broken };
    expect(await parseArguments(table, ['-f', 'start', 'run', 'start', 'web', '--json'])).toMatchObject({ ok: true });
  });

  it.each([
    ['start --fomation x', 'unknown flag --fomation: did you mean --formation?'],
    ['start --zzzzzzzz', 'unknown flag --zzzzzzzz'],
    ['start -f', 'flag -f needs a value'],
    ['start --members 0', 'invalid value "0" for flag --members: expected a number from 1 to 9'],
    ['start --members 10', 'invalid value "10" for flag --members: expected a number from 1 to 9'],
    ['start --grace x', 'invalid value "x" for flag --grace: expected a duration such as 10s, 500ms or 1m'],
    ['start --color=red', 'invalid value "red" for flag --color: expected auto, always or never'],
    [
      String.raw`logs --grep a\-b`,
      'invalid value "a\\\\-b" for flag --grep: expected a regular expression as with the flag u of JavaScript: invalid escape',
    ],
    ['start -b x', 'invalid value "x" for flag -b: expected a port number or auto'],
    ['start -set-ports=perhaps', 'invalid value "perhaps" for flag -set-ports: expected true or false'],
    ['start --exit-code last', 'invalid value "last" for flag --exit-code: expected goreman, first or max'],
    ['start -m web', 'invalid value "web" for flag -m: "web" is not name=count'],
    ['check --seed x', 'invalid value "x" for flag --seed: expected a number of 15 digits at most'],
    ['status --login me', 'unknown flag --login'],
    ['env -u me', 'unknown flag -u'],
    ['start -r web', 'unknown flag -r'],
    ['start --folow', 'unknown flag --folow'],
    ['logs --folow', 'unknown flag --folow: did you mean --follow?'],
    [
      'start -c web=2',
      '-c before a name is ambiguous: write --color for colours, or -m web=2 for instances; any entry may exit without a flag',
    ],
    ['start -toString', 'unknown flag -toString'],
  ])('%j: %s', async (line, message) => {
    expect(await parseArguments(commands, line.split(' '))).toEqual({ ok: false, error: message });
  });
});

describe('did you mean', () => {
  it.each([
    ['strat', 'start'],
    ['chek', 'check'],
    ['xyz', null],
  ])('%s: %s', (word, near) => {
    expect(suggest(word, ['start', 'check', 'version'])).toBe(near);
  });
});
