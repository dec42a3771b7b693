/** Creates the configuration of simulated members. */
import { parseCommand } from '../../../src/server/config/command.ts';
import type { EtcdConfig } from '../../../src/server/config/config.ts';
import { parseUrls } from '../../../src/server/config/urls.ts';

/** Seeds choose each flag from a few values, so the same command lines come up again and again. */
const known = new Map<string, Promise<readonly EtcdConfig[]>>();
const knownMax = 2_000;

/** Returns the configurations of all founders, in order. */
export function configsOf(
  initialCluster: ReadonlyMap<string, string>,
  flags: readonly string[],
): Promise<readonly EtcdConfig[]> {
  const key = [...initialCluster, ...flags].join(' ');
  if (known.size === knownMax) known.clear();
  const configs = known.get(key) ?? parseConfigs(initialCluster, flags);
  known.set(key, configs);
  return configs;
}

/** The founders differ only in names and URLs, so that one command line has to be parsed. */
async function parseConfigs(
  initialCluster: ReadonlyMap<string, string>,
  flags: readonly string[],
): Promise<readonly EtcdConfig[]> {
  const [first = ''] = initialCluster.keys();
  const config = await configOf(first, initialCluster, flags);
  return [...initialCluster].map(([name, url]) => {
    const urls = parseUrls(url);
    if (!urls.ok) throw new Error(urls.error);
    return { ...config, name, advertisePeerUrls: urls.value };
  });
}

/** Returns the configuration of a founder or, if the flags contain `--initial-cluster-state=existing`, of a joining member. */
export async function configOf(
  name: string,
  initialCluster: ReadonlyMap<string, string>,
  flags: readonly string[],
): Promise<EtcdConfig> {
  const members = [...initialCluster].map(([member, url]) => `${member}=${url}`).join(',');
  const command = await parseCommand({
    program: 'etcd',
    args: [
      `--name=${name}`,
      '--data-dir=/data',
      `--initial-cluster=${members}`,
      `--initial-advertise-peer-urls=${initialCluster.get(name)}`,
      ...flags,
    ],
    environment: {},
    readFile: () => '',
  });
  if (command.type !== 'run') throw new Error(`not a configuration: ${JSON.stringify(command)}`);
  return command.config;
}
