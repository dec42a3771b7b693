/** Which rules apply to the env files of a run, and what the user is told about `${…}` under the other rules. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { writeFileSync } from 'node:fs';
import { describe, expect, it, vi } from 'vitest';
import { noticeText } from '../../src/base/notice.ts';
import { headlessOptions } from '../../src/run/headless.ts';
import type { RunPlan } from '../../src/run/plan.ts';
import { processSettings, settingsEnv } from '../../src/run/process-settings.ts';
import type { EnvRules } from '../../src/supervisor/env-file/rules.ts';
import { filledIn } from '../../src/supervisor/env-file/template.ts';
import { enterProject, planned } from './env-project.ts';

/** Returns the variables of the first process. */
function envOf(plan: RunPlan | null) {
  const [spec] = plan?.planned.specs ?? [];
  if (plan === null || spec === undefined) throw new Error('there is no plan');
  const base = { ...plan.environment, ...spec.env };
  return { ...base, ...filledIn(settingsEnv(processSettings(spec, plan.config, plan.options).all, base), base) };
}

describe("Compose's rules", () => {
  it('let the environment win, and then the last file, which can refer to earlier files', async () => {
    enterProject({ a: 'A=a\nB=a\nSHELL_HAS=a', b: 'A=b$A\nC=$SHELL_HAS', c: 'B=c$B' });
    vi.stubEnv('SHELL_HAS', 'shell');
    const { plan, notices } = await planned({ envRules: 'compose', envFiles: [['a', 'b'], ['c']] });
    expect([envOf(plan), notices]).toMatchObject([{ A: 'ba', B: 'ca', C: 'shell', SHELL_HAS: 'shell' }, []]);
  });

  it('do not take the base port from PORT', async () => {
    enterProject({ '.env': 'PORT=3000' });
    expect(envOf((await planned({ envRules: 'compose' })).plan)).toMatchObject({ PORT: '5000' });
  });

  it('refuse the start while a required variable is missing', async () => {
    enterProject({ '.env': 'A=${NOT_SET:?}' });
    expect((await planned({ envRules: 'compose' })).plan).toBeNull();
  });

  it('hint at text that sets no variable', async () => {
    enterProject({ '.env': 'NOT_SET\n' });
    expect((await planned({ envRules: 'compose' })).notices).toMatchObject([{ code: 'ignored-env-text' }]);
  });

  it('let an envFile refer to the environment and the shared files, and override both', async () => {
    const own =
      'HOST=${HOST:-localhost}\nLEVEL=${LEVEL:-info}\nURL=$HOST/$LEVEL/$SHARED\nMODE=own\nPATH=bin:$PATH\nM=$MODE';
    enterProject({
      '.env': 'SHARED=at ${PORT:-1}',
      own,
      'clusterctl.yaml': 'envRules: compose\nprocesses: { web: { envFile: own } }',
    });
    for (const [name, value] of Object.entries({ HOST: 'db', MODE: 'shell', LEVEL: undefined }))
      vi.stubEnv(name, value);
    expect(envOf((await planned()).plan)).toMatchObject({
      HOST: 'db',
      LEVEL: 'info',
      URL: 'db/info/at 5000',
      MODE: 'own',
      M: 'own',
      PATH: `bin:${process.env['PATH']}`,
    });
  });

  it('apply to the envFile of a service, where the first file still wins', async () => {
    enterProject({
      a: 'DB_URL=postgres://${db_host:-localhost}:${db_port:-5433}',
      b: 'DB_URL=postgres://localhost:5434',
      'clusterctl.yaml': 'envRules: compose\nservices: { db: { env: DB_URL, envFile: [a, b] } }',
    });
    expect((await planned()).plan?.services).toMatchObject([{ addresses: [{ host: 'localhost', port: 5433 }] }]);
  });

  it('leave a default in the setting env as text', async () => {
    enterProject({ 'clusterctl.yaml': 'envRules: compose\ndefaults: { env: { A: "${PORT:-1}" } }' });
    expect(envOf((await planned()).plan)).toMatchObject({ A: '${PORT:-1}' });
  });
});

describe('the setting envRules', () => {
  const files = { '.env': 'A=${NOT_SET:-default}\nPORT=3000', 'clusterctl.yaml': 'envRules: compose' };

  it.each<[EnvRules | null, string]>([
    [null, 'default'],
    ['goreman', '${NOT_SET:-default}'],
  ])('with --env-rules %s gives %s', async (envRules, value) => {
    enterProject(files);
    expect(envOf((await planned({ envRules })).plan)).toMatchObject({ A: value });
  });

  it('is read again with the options of an earlier plan, as a reload does', async () => {
    enterProject(files);
    const { plan } = await planned();
    writeFileSync('clusterctl.yaml', 'envRules: foreman');
    expect(envOf((await planned(plan?.options)).plan)).toMatchObject({ A: '${NOT_SET:-default}' });
  });

  it('decides whether PORT is the base port', async () => {
    enterProject({ ...files, 'clusterctl.yaml': 'envRules: foreman' });
    expect(envOf((await planned()).plan)).toMatchObject({ PORT: '3000' });
  });

  it('lets a cluster of the library read a file that only Compose accepts', async () => {
    enterProject({ ...files, '.env': 'a-b=1\nETCD_LOG_LEVEL=${NOT_SET:-warn}' });
    const { plan } = await planned(headlessOptions({ members: 1 }));
    expect(plan?.environment).toMatchObject({ ETCD_LOG_LEVEL: 'warn' });
  });

  it('is an error if the setting names other rules', async () => {
    enterProject({ 'clusterctl.yaml': 'envRules: docker' });
    expect((await planned()).notices).toEqual([expect.stringMatching(/^clusterctl.yaml:1:11: .*overmind or compose/)]);
  });
});

describe.each<EnvRules>(['goreman', 'foreman', 'overmind'])('by the rules of %s', (envRules) => {
  async function hintsOf(text: string) {
    enterProject({ '.env': text });
    vi.stubEnv('SHELL_HAS', 'shell');
    const { plan, notices } = await planned({ envRules });
    return { env: envOf(plan), lines: notices.map(noticeText) };
  }

  it('a file with literal references gets one message with their lines, and keeps its values', async () => {
    const { env, lines } = await hintsOf('A=1\nB=hunter2${x:-y}\nC="${db_host}"\nD=$(hunter2)');
    expect(env).toMatchObject({ B: 'hunter2${x:-y}', C: '${db_host}', D: '$(hunter2)' });
    expect(lines).toEqual([
      '.env:2: hint: ${…} and $(…) stay literal in B, C (line 3), D (line 4) (--env-rules compose, or envRules: compose ' +
        'in clusterctl.yaml, expands ${…} in B, C; no shell reads this file, so write the value itself; single quotes ' +
        'keep a $ without this message)',
    ]);
  });

  it.each([
    ['A=${x:-y}', true],
    ['A=${PORT:-1}', true],
    ['A=${x:?}', true],
    ['A=$(echo $x)', false],
    ['A=${x/y/z}', false],
    ['A=${x:-y}\nA=1', false],
  ])("%j gets the message, and the advice to use Compose's rules is %s", async (text, isAdvised) => {
    const { lines } = await hintsOf(text);
    expect(lines).toEqual([expect.stringContaining('literal in A')]);
    expect(lines.join().includes('compose')).toBe(isAdvised);
  });

  it.each(["A='${x:-y} $(z)'", 'A=\\${x:-y}', 'A="\\$(z)"', 'A=${PORT}', 'A=pa$word', 'A=a${b$(c', '# ${x:-y}'])(
    '%j gets no message',
    async (text) => {
      expect((await hintsOf(text)).lines).toEqual([]);
    },
  );
});

it("does not advise Compose's rules for a variable that the environment sets under both", async () => {
  enterProject({ '.env': 'SHELL_HAS=${x:-y}' });
  vi.stubEnv('SHELL_HAS', 'shell');
  expect((await planned()).notices.map(noticeText).join()).not.toContain('compose');
});

it('a file that is read several times gets one literal-reference', async () => {
  enterProject({
    Procfile: 'web: serve\njobs: work',
    '.env': 'A=${x:-y}',
    own: 'B=${x:-y}',
    'clusterctl.yaml': 'processes: { web: { envFile: [.env, own] }, jobs: { envFile: ./own } }',
  });
  expect((await planned({ envFiles: [['.env'], ['./.env']] })).notices).toMatchObject([
    { code: 'literal-reference', place: expect.stringContaining('.env:1') },
    { code: 'literal-reference', place: 'own:1' },
  ]);
});

it.each([
  [
    'a value that refers to an overridden literal',
    'SHELL_HAS=${x:-y}\nURL=${SHELL_HAS}/a',
    /expands \$\{…\} in URL; single quotes/,
  ],
  ['a file that Compose refuses', 'A=${x:-y}\nB=${A.B}', /expands \$\{…\} in A, but refuses line 2;/],
  ['a name in lower case that the file has set', 'host=h\nA=$host', /\$name stays literal in A .*compose/],
])('the message about literals is true for %s', async (_, text, message) => {
  enterProject({ '.env': text });
  vi.stubEnv('SHELL_HAS', 'shell');
  expect((await planned()).notices.map(noticeText)).toEqual([expect.stringMatching(message)]);
});
