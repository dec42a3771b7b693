/** Takes the global flags that the user has not given from ETCDCTL_ variables. */

import { commandOf, inheritedFlags, nameOf } from '../../../base/cobra/command.ts';
import type { FlagTable } from '../../../base/cobra/flags.ts';
import { assignFlag, type ParsedFlags } from '../../../base/cobra/parse-flags.ts';
import { goQuote } from '../../../base/go/quote.ts';
import { testEndpointsVariable } from '../../../etcd/member-endpoint.ts';
import { badArguments, exitCode, Failure } from '../cobra/failure.ts';
import type { Log } from '../cobra/log.ts';
import type { Call } from '../cobra/program.ts';

const prefix = 'ETCDCTL_';
/** The command `watch` reads these itself. */
const readByWatch = ['ETCDCTL_WATCH_KEY', 'ETCDCTL_WATCH_RANGE_END'];

/** Returns the flags with the values of the environment. Throws a Failure if a value is wrong, or if flag and variable contradict each other. */
export function withEnvironment({ path, parsed, host }: Call, log: Log): ParsedFlags {
  const flags = inheritedFlags(path);
  const names = new Map(Object.keys(flags).map((name) => [variableOf(name), name]));
  let merged = parsed;
  for (const [variable, value = ''] of Object.entries(host.env)) {
    const name = names.get(variable);
    if (name === 'endpoints' && parsed.given.has(name) && hasTestEndpoints(host)) continue;
    if (name !== undefined && parsed.given.has(name)) {
      log.fatal(
        'conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))',
        { 'environment-variable': variable },
      );
      throw new Failure(exitCode.failed, '');
    }
    if (name !== undefined && value !== '') merged = assigned(flags, merged, name, value);
    else if (variable.startsWith(prefix) && !isReadByCommand(nameOf(commandOf(path)), variable))
      log.warn('unrecognized environment variable', { 'environment-variable': `${variable}=${value}` });
  }
  return merged;
}

/** Whether a test has set ETCDCTL_ENDPOINTS in place of the developer's value. That is only a default. */
export function hasTestEndpoints({ env }: Call['host']): boolean {
  return env[testEndpointsVariable] !== undefined && env[testEndpointsVariable] === env[variableOf('endpoints')];
}

export function variableOf(flag: string): string {
  return prefix + flag.toUpperCase().replaceAll('-', '_');
}

function isReadByCommand(command: string, variable: string): boolean {
  return command === 'watch' && readByWatch.includes(variable);
}

function assigned(flags: FlagTable, parsed: ParsedFlags, name: string, value: string): ParsedFlags {
  const set = assignFlag(flags, parsed, name, value);
  if (set.ok) return set.value;
  throw badArguments(`invalid value ${goQuote(value)} for ${variableOf(name)}: ${set.error}`);
}
