/** What `exec` learns from a run about the run's env files. */
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { areEnvFilesOfRun, runEnvironment, withRunDefaults } from '../../../src/run/control/environment.ts';
import { defaultOptions } from '../../../src/run/options.ts';
import { enterProject } from '../project/env-project.ts';

it('lists the files of repeated flags in the order in which an older exec must read the files', async () => {
  enterProject({});
  const run = await runEnvironment({ ...defaultOptions, envFiles: [['a', 'b'], ['c']] });
  expect(run).toMatchObject({ envRules: 'goreman', envFiles: ['c', 'a', 'b'].map((file) => resolve(file)) });
  expect([[['a', 'b'], ['c']], [['c', 'a', 'b']]].map((lists) => areEnvFilesOfRun(lists, run))).toEqual([true, false]);
});

it('names the rules of the settings, but leaves the rules to the settings that exec reads', async () => {
  enterProject({ 'clusterctl.yaml': 'envRules: compose' });
  const run = await runEnvironment(defaultOptions);
  expect([run.envRules, withRunDefaults(defaultOptions, run).envRules]).toEqual(['compose', null]);
});
