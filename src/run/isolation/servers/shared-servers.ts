/** The servers of this machine that the user lets a test use as they are. Consent is for a host and a port, or for a unix socket. */
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { effective } from '../../../supervisor/env-file/merge.ts';
import type { Address } from '../../../supervisor/participant.ts';
import { usesContainers } from '../../../supervisor/ready/container-command.ts';
import { withDeclaredFiles } from '../../project/declared-files.ts';
import type { RunPlan } from '../../project/plan.ts';
import { processSettings } from '../../project/process-settings.ts';
import { readEnvFiles } from '../../project/read-env.ts';
import type { ObservedFacts } from '../policy/policy.ts';
import { keyOf, type OutsideServer, serversIn } from './named-servers.ts';
import { containerAt } from './place.ts';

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
  return new Set([...named.filter(isShared), ...unnamed].flatMap((server) => [keyOf(server), ...server.sockets]));
}

/** Resolves to what the entries with `shareData` say about the container at this address. */
export async function sharedContainerAt(address: Address, plan: RunPlan): Promise<ObservedFacts['sharedContainer']> {
  const sharing = plan.planned.specs.filter(
    (spec) => usesContainers(spec.command) && processSettings(spec, plan.config, plan.options).all.shareData === true,
  );
  const container = sharing.length === 0 ? null : await containerAt(address);
  if (container === null) return 'none';
  const words = sharing.flatMap(({ command }) => command.split(/\s+/));
  return container.names.some((name) => words.includes(name)) ? 'named' : 'unnamed';
}

/** Resolves to the variables of the env files that `start` reads without flags. A file with an error names no server for `start` either. */
async function variablesOfStart({ options }: RunPlan): Promise<EnvironmentVariables> {
  const variables = readEnvFiles(await withDeclaredFiles({ ...options, envFiles: null }), () => {});
  return variables.ok ? effective(variables.value) : {};
}
