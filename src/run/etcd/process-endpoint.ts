/** Finds the client endpoint of an etcd in the settings, or in the etcd's command line, environment or config file. */

import { resolve } from 'node:path';
import { readTextFile, yamlBytesMax } from '../../base/files/text-file.ts';
import { ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { EtcdSettings } from '../../supervisor/config/setting-schemas.ts';
import { resolveEndpoint } from '../../supervisor/config/settings.ts';
import {
  commandOption,
  type EtcdOption,
  etcdEndpoint,
  fileOption,
  runsEtcdMember,
} from '../../supervisor/etcd/endpoint.ts';
import type { RunOptions } from '../options.ts';
import { configFolder } from '../project/read-config.ts';

export interface EndpointSource {
  readonly command: string;
  /** The environment of the process. */
  readonly env: EnvironmentVariables;
  readonly cwd: string;
  readonly port: number | null;
  readonly settings: EtcdSettings;
}

/** How an etcd is called. */
export type EtcdCall = Pick<EndpointSource, 'command' | 'env' | 'cwd'>;

/** Returns null if the process is not an etcd. The error says what is wrong with the settings. */
export async function endpointOf(
  { command, env, cwd, port, settings }: EndpointSource,
  options: RunOptions,
): Promise<Result<MemberEndpoint | null, string>> {
  const named = resolveEndpoint(settings, port);
  if (!named.ok) return named;
  if (!runsEtcdMember(command) && named.value === null) return ok(null);
  const option = await etcdOptionOf({ command, env, cwd });
  const folders = { cwd, userFolder: process.cwd(), settingsFolder: resolve(configFolder(options)) };
  return ok(etcdEndpoint({ option, env, settings: { ...settings, endpoint: named.value }, ...folders }));
}

/** Resolves to the settings of an etcd as the etcd itself reads them. */
export async function etcdOptionOf({ command, env, cwd }: EtcdCall): Promise<EtcdOption> {
  const given = commandOption(command, env);
  const file = given('config-file');
  return (file === null ? null : await etcdFileOption(resolve(cwd, file))) ?? given;
}

/** Reads etcd's own config file. Returns null if the file cannot be read, which etcd itself will report. Rejects if the parser is missing. */
async function etcdFileOption(file: string): Promise<EtcdOption | null> {
  const { readGoYaml } = await import('../../base/files/go-yaml.ts');
  try {
    const content = readGoYaml(readTextFile(file, yamlBytesMax).text);
    return content.ok ? fileOption(content.value) : null;
  } catch {
    return null;
  }
}
