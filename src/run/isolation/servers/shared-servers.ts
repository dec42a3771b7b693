/** The servers of this machine that the user lets a test use as they are. Consent is for a host and a port, or for a unix socket. */
import type { EnvironmentVariables } from '../../../base/environment-variables.ts';
import { effective } from '../../../supervisor/env-file/merge.ts';
import { addressesIn } from '../../../supervisor/services/moved-addresses.ts';
import { withDeclaredFiles } from '../../project/declared-files.ts';
import type { RunPlan } from '../../project/plan.ts';
import { readEnvFiles } from '../../project/read-env.ts';
import { keyOf, type OutsideServer, searchedEnvironments, serversIn } from './named-servers.ts';

/** Clients send their requests for other servers to the addresses in these variables. */
const proxyVariable = /^(?:(?:https?|all|ftp|grpc)_proxy|docker_host)$/i;

/** Resolves to the keys of the servers, as `keyOf` has them, and to the paths of their sockets. */
export async function sharedServers(plan: RunPlan, named: readonly OutsideServer[]): Promise<ReadonlySet<string>> {
  const { options, fileVariables } = plan;
  const given = [options.application?.env ?? {}, options.variables];
  const typed = options.hasTypedEnvFiles === true ? effective(fileVariables) : null;
  const ofStart = new Set(typed === null ? [] : serversIn(await variablesOfStart(plan)).map(keyOf));
  const setsFor = (key: string): readonly EnvironmentVariables[] =>
    typed === null || ofStart.has(key) ? given : [...given, typed];

  const isShared = (server: OutsideServer): boolean =>
    server.service === null
      ? server.mentions.every(({ variable, value }) =>
          setsFor(keyOf(server)).some((env) => env[variable ?? ''] === value),
        )
      : server.service.shareData === true;
  const namedKeys = new Set(named.map(keyOf));
  const unnamed = [...given, typed ?? {}].flatMap((env) =>
    serversIn(env).filter((server) => !namedKeys.has(keyOf(server)) && setsFor(keyOf(server)).includes(env)),
  );
  const proxies = searchedEnvironments(plan)
    .flatMap((env) => Object.entries(env))
    .flatMap(([name, value = '']) => (proxyVariable.test(name) ? addressesIn(value) : []))
    .map((address) => ({ address, sockets: [] }));
  return new Set(
    [...named.filter(isShared), ...unnamed, ...proxies].flatMap((server) => [keyOf(server), ...server.sockets]),
  );
}

/** Resolves to the variables of the env files that `start` reads without flags. A file with an error names no server for `start` either. */
async function variablesOfStart({ options }: RunPlan): Promise<EnvironmentVariables> {
  const variables = readEnvFiles(await withDeclaredFiles({ ...options, envFiles: null }), () => {});
  return variables.ok ? effective(variables.value) : {};
}
