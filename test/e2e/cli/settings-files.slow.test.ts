import { chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { type Installation, install, Run } from '../supervisor-harness.ts';

let installation: Installation;
let cwd: string;

beforeAll(async () => {
  installation = await install();
});
afterAll(() => installation.remove());
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'clusterctl-cwd-'));
});
afterEach(() => rmSync(cwd, { recursive: true, force: true }));

async function clusterctl(...args: string[]) {
  return clusterctlWith({}, ...args);
}

async function clusterctlWith(env: Readonly<Record<string, string>>, ...args: string[]) {
  const run = new Run(installation, { cwd, args, env });
  const { code } = await run.ended;
  return { code, lines: run.lines, stderr: run.stderr };
}

describe('.goreman and .foreman', () => {
  it('set flags, and the command line beats them', async () => {
    mkdirSync(join(cwd, 'sub'));
    writeFileSync(join(cwd, 'sub/Procfile.dev'), 'a: echo $PORT\n');
    writeFileSync(join(cwd, '.goreman'), 'procfile: Procfile.dev\nbasedir: sub\nbaseport: 6000\n');
    writeFileSync(join(cwd, '.foreman'), 'port: 7000\ntimestamp: false\n');
    expect((await clusterctl('start')).lines).toContain('a | 6000');
    expect((await clusterctl('-b', '6100', 'start')).lines).toContain('a | 6100');
    expect((await clusterctl('check')).lines).toEqual(['valid procfile detected (a)']);
    expect((await clusterctl('env', '--explain', '-b', '1')).lines).toEqual([
      '.goreman:1: --procfile Procfile.dev (used)',
      '.goreman:2: --basedir sub (used)',
      '.goreman:3: --base-port 6000 (not used: --base-port of the command line has it)',
      '.foreman:1: --base-port 7000 (not used: --base-port of the command line has it)',
      '.foreman:2: --timestamps false (used)',
    ]);
  });

  it('stop a command when they are wrong, and say where', async () => {
    writeFileSync(join(cwd, 'Procfile'), 'a: true\n');
    writeFileSync(join(cwd, '.foreman'), 'prot: 1\ntimeout: soon\n');
    const { code, stderr } = await clusterctl('start');
    expect(code).toBe(2);
    expect(stderr.split('\n')).toEqual([
      'clusterctl: .foreman:1:1: warning: unknown setting prot is ignored: did you mean port?',
      'clusterctl: .foreman:2:10: timeout: expected a duration such as 10s, 500ms or 1m',
      '',
    ]);
    expect((await clusterctl('version')).code).toBe(0);
  });
});

describe.skipIf(process.getuid?.() !== 0)('files that somebody else has put into a shared folder (needs root)', () => {
  const stranger = 12_345;
  const give = (name: string, text: string) => {
    writeFileSync(join(cwd, name), text);
    chownSync(join(cwd, name), stranger, stranger);
  };

  it.each([
    ['clusterctl.yaml', 'processes: { a: { env: { FROM: stranger } } }\n', ', or name the file with --config'],
    ['.env', 'FROM=stranger\n', ', or name the file with --env'],
    ['.goreman', 'baseport: 6000\n', ''],
  ])('%s: start does not obey it, unless its owner is trusted', async (name, text, otherwise) => {
    writeFileSync(join(cwd, 'Procfile'), 'a: echo ran\n');
    give(name, text);
    const [refused, trusted] = await Promise.all([
      clusterctl('start'),
      clusterctlWith({ CLUSTERCTL_TRUST: 'nobody,12345' }, 'env', 'a'),
    ]);
    expect([refused.code, refused.lines]).toEqual([1, []]);
    expect(refused.stderr).toBe(
      `clusterctl: ${name} belongs to user 12345, not to you: if you trust them, set CLUSTERCTL_TRUST=12345${otherwise}\n`,
    );
    expect([trusted.code, trusted.stderr]).toEqual([0, '']);
    give('Procfile', 'a: echo ran\n');
    expect((await clusterctl('start')).lines).toContain('a | ran');
  });

  it('.clusterctl: start puts no cluster there', async () => {
    mkdirSync(join(cwd, '.clusterctl'));
    chownSync(join(cwd, '.clusterctl'), stranger, stranger);
    const { code, stderr } = await clusterctl('start', '--members', '1');
    expect(code).toBe(1);
    expect(stderr).toMatch(/\.clusterctl belongs to user 12345, not to you: .*, or choose a folder .* --state-dir\n$/);
  });
});

it('files without an end are refused, whoever reads them', async () => {
  writeFileSync(join(cwd, 'Procfile'), 'a: true\n');
  writeFileSync(join(cwd, 'deep.yaml'), '['.repeat(100_000));
  const endless = 'longer than \\d MiB, which is the limit: check the file name';
  const cases: readonly (readonly [args: readonly string[], code: number, output: string])[] = [
    [['check', '-f', '/dev/zero'], 1, `/dev/zero: cannot be read: ${endless}`],
    [['env', '-e', '/dev/zero'], 1, `/dev/zero: cannot read this env file: ${endless}`],
    [['check', '--config', '/dev/zero'], 1, `/dev/zero: cannot read this config file: ${endless}`],
    [['check', '--config', 'deep.yaml'], 2, 'deep.yaml:1:101: more than 100 levels of nested lists and maps'],
  ];
  for (const [args, code, output] of cases) {
    const refused = await clusterctl(...args);
    expect(refused.stderr).toMatch(new RegExp(`^clusterctl: ${output}`));
    expect(refused.code).toBe(code);
  }
});

it('a folder called .env is no env file, unless somebody names it', async () => {
  writeFileSync(join(cwd, 'Procfile'), 'a: echo ran\n');
  mkdirSync(join(cwd, '.env'));
  expect(await clusterctl('start')).toMatchObject({ code: 0, stderr: '' });
  expect(await clusterctl('start', '--env', '.env')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('.env: cannot read this env file: is a directory'),
  });
});

it('a variable that is too long for the system is the reason why nothing starts', async () => {
  writeFileSync(join(cwd, 'Procfile'), 'a: true\n');
  writeFileSync(join(cwd, '.env'), `A=${'x'.repeat(3 * 1024 * 1024)}\n`);
  const { lines } = await clusterctl('start');
  expect(lines.join('\n')).toContain('cannot start: its command and variables exceed the limit of the system');
});
