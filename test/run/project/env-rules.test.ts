/** Which rules apply to the env files of a run. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { writeFileSync } from 'node:fs';
import { describe, expect, it, vi } from 'vitest';
import { headlessOptions } from '../../../src/run/headless.ts';
import type { EnvRules } from '../../../src/supervisor/env-file/rules.ts';
import { enterProject, envOf, planned } from './env-project.ts';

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
    ['foreman', '${NOT_SET:-default}'],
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
