/** Reads the databases that the Rails, Django and Spring projects of a test configure, and the logins in its Compose file. */
import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { EnvironmentVariables } from '../../../../base/shell/environment-variables.ts';
import { readIfThere } from '../../../../supervisor/small-files.ts';
import type { RunPlan } from '../../../project/plan.ts';
import { processSettings } from '../../../project/process-settings.ts';
import {
  type ConfiguredDatabase,
  configuredDatabase,
  type DatabaseSettings,
} from '../../servers/configured-servers.ts';
import { kinds } from '../../servers/kinds.ts';
import { searchedEnvironments } from '../../servers/named-servers.ts';
import { djangoDatabases, djangoFile } from './django.ts';
import { composeFileIn, projectRoots } from './project-roots.ts';
import { railsFile } from './rails.ts';
import { springDatabases, springFile } from './spring.ts';

type Read = (content: string, env: EnvironmentVariables) => readonly DatabaseSettings[];

const anyReplacement = { address: { host: '', port: 0 }, socket: { path: '', files: '' } };

export async function configuredDatabases(plan: RunPlan): Promise<readonly ConfiguredDatabase[]> {
  const { planned, config, options } = plan;
  const env: EnvironmentVariables = Object.assign({}, ...searchedEnvironments(plan));
  const changeable = [env, ...kinds.map(({ defaults }) => defaults?.variablesFor(anyReplacement, env) ?? {})];
  const otherEnv = Object.fromEntries(changeable.flatMap(Object.keys).map((name) => [name, 'other']));
  const readFile = (path: string, read: Read): readonly ConfiguredDatabase[] => {
    const content = readIfThere(path);
    if (content === '') return [];
    const otherwise = read(content, otherEnv);
    return read(content, env).flatMap(
      (settings, at) => configuredDatabase(relative('.', path), settings, otherwise[at] ?? {}) ?? [],
    );
  };
  const folders = planned.specs.map((spec) => processSettings(spec, config, options).cwd);
  const roots = projectRoots([process.cwd(), ...folders]);
  const ofDjango = roots.flatMap((root) => {
    const settings = djangoFile(readIfThere(join(root, 'manage.py')));
    return settings === null ? [] : readFile(join(root, settings), djangoDatabases);
  });
  const ofSpring = roots
    .map((root) => join(root, springFile))
    .flatMap((path) => springDatabases(relative('.', path), readIfThere(path), env));
  const compose = composeFileIn('.');
  const ofCompose =
    compose === undefined ? [] : (await import('./compose.ts')).composeDatabases(compose, readIfThere(compose), env);
  const railsFiles = roots.map((root) => join(root, railsFile)).filter((path) => existsSync(path));
  const readRails = railsFiles.length === 0 ? () => [] : (await import('./rails-config.ts')).railsDatabases;
  return [...railsFiles.flatMap((path) => readFile(path, readRails)), ...ofDjango, ...ofSpring, ...ofCompose];
}
