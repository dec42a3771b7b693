/** The default rules give the value that was meant, or refuse the start. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { noticeText } from '../../../src/base/notices/notice.ts';
import type { RunOptions } from '../../../src/run/options.ts';
import { unsetVariables } from '../../../src/run/processes/unset-variables.ts';
import { unusedLineWarnings } from '../../../src/run/project/read-env.ts';
import { parseEnvFile } from '../../../src/supervisor/env-file/parse.ts';
import type { EnvRules } from '../../../src/supervisor/env-file/rules.ts';
import { enterProject, envOf, planned } from './env-project.ts';

async function started(files: Record<string, string>, options: Partial<RunOptions> = {}) {
  enterProject(files);
  for (const [name, value] of Object.entries({ SHELL_HAS: 'shell', USER: 'login', PWD: '/caller', _: '/bin/launcher' }))
    vi.stubEnv(name, value);
  const { plan, notices } = await planned(options);
  return { plan, env: plan && envOf(plan), said: notices.map(noticeText).join('\n') };
}

describe('a value', () => {
  it.each([
    ['V=$SHELL_HAS/data', 'shell/data'],
    ['DB=shop\nDBhost=test\nV=$DBhost', 'test'],
    ['DB=shop\nV=$DBhost', '$DBhost'],
    ['host=h\nV=$host/${host}', 'h/h'],
    ['SHELL_HAS=line\nA=$SHELL_HAS\nV=db/$A', 'db/shell'],
    ['SHELL_HAS=$(date)\nV=$SHELL_HAS', 'shell'],
    ['USER=app\nPWD=secret\nV=$USER:$PWD', 'app:secret'],
    ['A=1\nV=$A\nA=2', '1'],
    ['V=k3$_!7${_}', 'k3$_!7${_}'],
    ['V=me:$2y$05$QW7/x,you:$2y$05$SHELL_HAS.x $SHELL_HAS', 'me:$2y$05$QW7/x,you:$2y$05$SHELL_HAS.x shell'],
    ['V=$5$SHELL_HAS', '$5shell'],
    ['V=${V}:./src', ':./src'],
    ['v=$v:./src\nV=$v', ':./src'],
    ['V=redis://${NOT_SET:-localhost}', 'redis://localhost'],
    ['V=a${SHELL_HAS:+b}${NOT_SET:+c}${SHELL_HAS:?}', 'abshell'],
    ['V=${SHELL_HAS:-$(date)/$NOT_SET}', 'shell'],
    [String.raw`V="a\tb\n\"\\"`, 'a\tb\n"\\'],
    [String.raw`V="C:\dir\\$SHELL_HAS"`, String.raw`C:\dir\shell`],
    [String.raw`V=\$SHELL_HAS \$(date) a\tb`, String.raw`$SHELL_HAS $(date) a\tb`],
    ['V= # note', ''],
    ['V=a$$b$$SHELL_HAS$2b$10$pa$word$', 'a$$b$$SHELL_HAS$2b$10$pa$word$'],
    ['V=a${b$(c', 'a${b$(c'],
    ["V='${NOT_SET}/$(date)'", '${NOT_SET}/$(date)'],
    ['V=:$PORT/${PORT:-1}', ':5000/5000'],
    ['V=$(date)\nV=later', 'later'],
    ['SHELL_HAS=${NOT_SET:?}/$(date)\nV=1', '1'],
  ])('of %j is %j, without a message', async (text, value) => {
    expect(await started({ '.env': text })).toMatchObject({ env: { V: value }, said: '' });
  });

  it.each(['${NOT_SET}', '"$NOT_SET"', '${NOT_SET:-$NOR_THIS}'])('that is only %s is empty', async (text) => {
    const { env, said } = await started({ '.env': `V=${text}` }, { isIsolated: true });
    expect([env?.['V'], said]).toEqual(['', expect.stringMatching(/^\.env:1:1: hint: V is empty/)]);
  });

  it.each([
    'hunter$SECRET',
    'hunter${not_set}',
    '$(hunter)',
    '"${NOT_SET:-hunter$SECRET}"',
    '${hunter/a/b}',
    '$SECRET$SECRET',
  ])('of %s refuses the start with its line, and stays secret', async (text) => {
    const { env, said } = await started({ '.env': `A=1\nV=${text}` });
    expect([env, said]).toEqual([null, expect.stringMatching(/^\.env:2:1: .*V.*single quotes[^\n]*$/)]);
    expect(said).not.toMatch(/hunter|SECRET/);
  });

  it('is refused if it is built from an invalid value that is overridden itself', async () => {
    const { env, said } = await started({ '.env': 'C=$(date)\nA=$C\nB=$A\nC=1' });
    expect([env, said]).toEqual([null, expect.stringMatching(/^\.env:1:1: [^\n]*$/)]);
  });

  it.each([[[['a', 'b']]], [[['a'], ['b']]]])('refers to the files that %j names earlier', async (envFiles) => {
    const { env } = await started({ a: 'A=a\nSHELL_HAS=a', b: 'V=$A/$SHELL_HAS' }, { envFiles });
    expect(env).toMatchObject({ V: 'a/shell', SHELL_HAS: 'shell' });
  });

  it.each([
    ['N=dev\nA=db/$N\nV=$A', 'N=mine', 'db/mine'],
    ['N=dev\nA=db/$N\nV=$A', 'N=$N.2\nA=$A?ssl', 'db/dev.2?ssl'],
    ['V=db/${N}', 'N=mine', 'db/mine'],
    ['N=$(date)\nV=db/$N', 'N=mine', 'db/mine'],
    ['N=dev\nV=db/$N', 'N=$V/x', 'db/dev'],
    ['A=a\nB=b\nV=$A\nW=$B', 'A=$W.1\nB=$V.2', 'b.1'],
    ['USER=app\nV=$USER', 'USER=mine', 'app'],
  ])('of %j, with the later file %j, is %j', async (a, b, V) => {
    expect(await started({ a, b }, { envFiles: [['a'], ['b']] })).toMatchObject({ env: { V }, said: '' });
  });

  it.each<EnvRules>(['goreman', 'compose', 'overmind'])(
    'has the folder of the run as PWD by the rules of %s',
    async (envRules) => {
      const files = { '.env': 'V=${PWD}/db', own: 'W=${PWD}/db', 'clusterctl.yaml': 'defaults: { envFile: own }' };
      const { env } = await started(files, { envRules });
      expect(env).toMatchObject({
        V: `${process.cwd()}/db`,
        ...(envRules !== 'overmind' && { W: `${process.cwd()}/db` }),
      });
    },
  );

  it.each([
    ['SHELL_HAS=$SHELL_HAS:./src', 1],
    ['SHELL_HAS=${SHELL_HAS:-default}', 0],
    ['SHELL_HAS=1\nSHELL_HAS=$SHELL_HAS:2', 0],
    ['V=$V:./src', 0],
  ])('of %j gets %i warnings that it does not extend its variable', async (text, count) => {
    const { plan } = await started({ '.env': text });
    expect(unusedLineWarnings(plan?.fileVariables ?? [], []).map(noticeText)).toEqual(
      Array(count).fill(expect.stringMatching(/\.env:1: SHELL_HAS is not used.*defaults\.env/)),
    );
  });

  it('refuses members alone only if they read it', async () => {
    const { env, said } = await started({ '.env': 'OWNER=${NOT_SET}:1\nA=1' }, { members: 3 });
    expect([env?.['OWNER'], env?.['A'], said]).toEqual([
      undefined,
      '1',
      expect.stringMatching(/\.env:1.*OWNER is left out/),
    ]);
    expect((await started({ '.env': 'A=${NOT_SET}/a\nETCD_WAL_DIR=$A' }, { members: 3 })).env).toBeNull();
  });

  it('of an envFile refers to the shared files, and extends itself', async () => {
    const { env, said } = await started({
      '.env': 'A=a',
      one: 'SHELL_HAS=1:$SHELL_HAS\nSET=$(date)',
      two: 'SHELL_HAS=2:$SHELL_HAS\nV=$A/$SHELL_HAS',
      'clusterctl.yaml': 'processes: { web: { envFile: [one, two], env: { SET: x } } }',
    });
    expect([env, said]).toMatchObject([{ SHELL_HAS: '2:1:shell', V: 'a/2:1:shell' }, '']);
  });

  it("of a service's envFile counts only if the service names it", async () => {
    const files = { 'clusterctl.yaml': 'services: { db: { env: DB_URL, envFile: a } }' };
    expect((await started({ ...files, a: 'KEY=$(date)\nDB_URL=redis://localhost' })).said).toBe('');
    expect((await started({ ...files, a: 'DB_URL=redis://${NOT_SET}:1' })).env).toBeNull();
  });
});

describe('a generated secret without quotes', () => {
  const alphanumeric = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';
  const random = (alphabet: string, length: number) =>
    fc.noBias(fc.string({ unit: fc.constantFrom(...alphabet), minLength: length, maxLength: length }));
  const base64 = (length: number) => random(`${alphanumeric}+/`, length);
  const hashes = fc.oneof(
    fc
      .tuple(fc.constantFrom('$2a', '$2b', '$2y', '{bcrypt}$2a', 'bcrypt_sha256$$2b'), random(`${alphanumeric}./`, 53))
      .map(([id, hash]) => `${id}$12$${hash}`),
    fc
      .tuple(fc.constantFrom('$argon2id', '$argon2i', 'argon2$argon2id'), base64(22), base64(43))
      .map(([id, salt, hash]) => `${id}$v=19$m=65536,t=3,p=4$${salt}$${hash}`),
    random(`${alphanumeric}./`, 31).map((hash) => `$P$${hash}`),
    random(`${alphanumeric}./`, 52).map((hash) => `$S$${hash}`),
  );
  const djangoKeys = random('abcdefghijklmnopqrstuvwxyz0123456789!@#$%^&*(-_=+)', 50);
  const read = (secret: string) => {
    const environment = { _: '/bin/launcher' };
    return parseEnvFile('.env', `A=1\nSECRET=${secret}\n`, 'goreman', { environment }).assignments[1];
  };

  it('arrives unchanged if it is a hash or in base64', async () => {
    const property = fc.property(
      fc.oneof(
        hashes,
        base64(43).map((text) => `${text}=`),
      ),
      (value) => {
        expect(read(value)).toEqual({ key: 'SECRET', value, line: 2 });
      },
    );
    await fc.assert(property, { numRuns: 3_000 });
  });

  it('of Django arrives unchanged, or is refused with its line', async () => {
    const property = fc.property(djangoKeys, (value) => {
      const found = read(value);
      expect(found).toMatchObject(found?.errorIfUsed ? { errorIfUsed: { line: 2 } } : { value });
    });
    await fc.assert(property, { numRuns: 3_000 });
  });

  it.for(['ab$PORT_z9x', 'ab$CLUSTERCTL_a-b', String.raw`a\\b$PORT_z$PORT_y`])(
    'arrives unchanged, without a warning, if it looks like a variable of the run: %s',
    async (value) => {
      const { env } = await started({ '.env': `V=${value}` });
      expect([env?.['V'], unsetVariables('', { V: read(value)?.template ?? '' }, {})]).toEqual([value, []]);
    },
  );

  it.for<EnvRules>(['goreman', 'foreman', 'overmind', 'compose'])(
    'keeps an unset variable of the run as it is written, by the rules of %s',
    async (envRules) => {
      const { env } = await started({ '.env': 'V=ab$PORT_Z9X-${PORT_Y}z' }, { envRules });
      expect(env?.['V']).toBe('ab$PORT_Z9X-${PORT_Y}z');
    },
  );

  it.for<EnvRules>(['goreman', 'overmind', 'compose'])(
    'does not join $PORT with the value after it, by the rules of %s',
    async (envRules) => {
      const { env } = await started({ '.env': 'A=a\nV=$PORT$A\nP=$PORT\nW=${P}b' }, { envRules });
      expect(env).toMatchObject({ V: `${env?.['PORT']}a`, W: `${env?.['PORT']}b` });
    },
  );

  it('does not join $PORT with the value that a setting extends', async () => {
    const { env } = await started({ '.env': 'V=a', 'clusterctl.yaml': 'processes: { web: { env: { V: $PORT$V } } }' });
    expect(env?.['V']).toBe(`${env?.['PORT']}a`);
  });
});

describe('a list of files', () => {
  const files = { '.env': 'V=shared', '.env.local': 'V=mine' };
  const settings = (list: string) => [`envFiles: ${list}`, `processes: { web: { envFile: ${list} } }`];

  describe.each<EnvRules>(['goreman', 'foreman', 'overmind', 'compose'])('by the rules of %s', (envRules) => {
    it.each(settings('[.env, .env.local, { path: gone, optional: true }]'))(
      'lets the later win in %s',
      async (text) => {
        expect((await started({ ...files, 'clusterctl.yaml': text }, { envRules })).env).toMatchObject({ V: 'mine' });
      },
    );
  });

  it.each(settings('[.env.local, .env]'))('is refused as %s, if the files disagree', async (text) => {
    const { env, said } = await started({ ...files, 'clusterctl.yaml': text });
    expect([env, said]).toEqual([null, expect.stringMatching(/^clusterctl.yaml: .* V.*swap/)]);
    expect((await started({ ...files, '.env.local': 'V=shared\nW=1', 'clusterctl.yaml': text })).said).toBe('');
  });

  it('is taken as it is typed', async () => {
    expect((await started(files, { envFiles: [['.env.local'], ['.env']] })).env).toMatchObject({ V: 'shared' });
  });
});

it.each<[EnvRules, string]>([
  ['foreman', 'export A=1'],
  ['compose', '=1'],
  ['compose', 'A=${NOT_SET}/data'],
  ['overmind', 'A=${NOT_SET}/data'],
])('by the rules of %s, %j is a warning of a start, and refuses a test', async (envRules, text) => {
  expect(await started({ '.env': text }, { envRules })).toMatchObject({ env: {}, said: expect.stringMatching(/hint/) });
  expect((await started({ '.env': text }, { envRules, isIsolated: true })).env).toBeNull();
});
