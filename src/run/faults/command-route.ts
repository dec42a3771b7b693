/** Leads the connections of an action's command through the relay. */

import { invariant } from '../../base/assert.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { commandCaller } from '../../supervisor/participant.ts';
import { seenBy } from '../addresses/own-addresses.ts';
import { besideRunEnv } from '../addresses/variables.ts';
import { callerVariable } from '../isolation/routing/preloads.ts';
import { relayedServiceVariables } from '../project/services.ts';
import type { Run } from '../run.ts';

/** Resolves to the command line, and the variables to add to `env`. */
export async function relayedCommand(
  command: string,
  caller: string,
  env: EnvironmentVariables,
  stateDir: string,
  run: Run,
): Promise<{ readonly command: string; readonly env: EnvironmentVariables }> {
  const { relay } = run;
  invariant(relay !== null, 'a scenario with an atomic action has the relay');
  const specs = run.supervisor.processes.map(({ spec }) => spec);
  const addresses = relay.tap === null ? besideRunEnv(await seenBy(caller, specs, relay), stateDir) : {};
  const services = await relayedServiceVariables(caller, env, run.services.declared, relay);
  // Faults can name a client only while it has servers.
  if (caller === commandCaller) relay.ownServers.set(caller, new Set(run.participants.map(({ name }) => name)));
  else relay.ownServers.delete(caller);
  const launcher = relay.tap && [...relay.tap, caller, '/bin/sh', '/bin/sh', '-ec', command];
  return {
    command: launcher === null ? command : `exec ${launcher.map(shellWord).join(' ')}`,
    env: { ...addresses, ...services, ...(env[callerVariable] !== undefined && { [callerVariable]: caller }) },
  };
}
