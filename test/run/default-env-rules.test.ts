/** The default rules give the value that was meant, or refuse the start. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { describe, expect, it, vi } from 'vitest';
import { noticeText } from '../../src/base/notice.ts';
import type { RunOptions } from '../../src/run/options.ts';
import type { EnvRules } from '../../src/supervisor/env-file/rules.ts';
import { enterProject, envOf, planned } from './env-project.ts';

async function started(files: Record<string, string>, options: Partial<RunOptions> = {}) {
  enterProject(files);
  vi.stubEnv('SHELL_HAS', 'shell');
  const { plan, notices } = await planned(options);
  return { env: plan && envOf(plan), said: notices.map(noticeText).join('\n') };
}

describe('a value', () => {
  it.each([
    ['V=$SHELL_HAS/data', 'shell/data'],
    ['DB=shop\nDBhost=test\nV=$DBhost', 'test'],
    ['DB=shop\nV=$DBhost', '$DBhost'],
    ['host=h\nV=$host/${host}', 'h/h'],
    ['SHELL_HAS=line\nV=$SHELL_HAS', 'line'],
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
    const { env, said } = await started({ '.env': 'SHELL_HAS=$(date)\nA=$SHELL_HAS\nB=$A' });
    expect([env, said]).toEqual([null, expect.stringMatching(/^\.env:1:1: [^\n]*$/)]);
  });

  it.each([[[['a', 'b']]], [[['a'], ['b']]]])('refers to the files that %j names earlier', async (envFiles) => {
    const { env } = await started({ a: 'A=a\nSHELL_HAS=a', b: 'V=$A/$SHELL_HAS' }, { envFiles });
    expect(env).toMatchObject({ V: 'a/a', SHELL_HAS: 'shell' });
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
