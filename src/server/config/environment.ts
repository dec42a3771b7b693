/** Applies ETCD_* variables. A flag wins over a variable, and a variable over the default. To set both for one option is an error. */

import { assignFlag, type ParsedFlags } from '../../base/go/flags.ts';
import { goQuote } from '../../base/go/quote.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { Release } from '../../etcd/releases.ts';
import { allFlags, environmentName, type FlagName, flagsOf, hasFlag } from './flags.ts';
import type { StartupLines } from './startup-line.ts';

export type EtcdFlags = ParsedFlags<typeof allFlags>;

export type EnvironmentOutcome =
  | { readonly type: 'applied'; readonly flags: EtcdFlags }
  /** The value of a variable cannot be parsed. */
  | { readonly type: 'invalid'; readonly error: string }
  /** A variable and its flag are both set. The fatal log line has been added already. */
  | { readonly type: 'conflict' };

const caller = 'config/environment.ts';

/** Applies the variables on top of the command line. If several cannot be parsed, the last one is reported, as in etcd. */
export function applyEnvironment(
  flags: EtcdFlags,
  environment: EnvironmentVariables,
  lines: StartupLines,
  release: Release,
): EnvironmentOutcome {
  const version = environment['ETCD_VERSION'] ?? '';
  if (version !== '') {
    const fields = { key: 'ETCD_VERSION', value: version };
    lines.add('warn', caller, 'cannot set special environment variable', fields);
  }

  const table = flagsOf(release);
  let current = flags;
  let error: string | null = null;
  const used = new Set<string>(version === '' ? [] : ['ETCD_VERSION']);
  const shadowed = new Set([...flags.set].map(environmentName));
  for (const name of flagNames) {
    const variable = environmentName(name);
    const text = environment[variable] ?? '';
    if (text === '' || shadowed.has(variable) || used.has(variable) || !hasFlag(release, name)) continue;
    used.add(variable);
    const assigned = assignFlag(table, current, name, text);
    if (assigned.ok) {
      current = assigned.value;
      const fields = { 'variable-name': variable, 'variable-value': text };
      lines.add('info', caller, 'recognized and used environment variable', fields);
    } else {
      error = `invalid value ${goQuote(text)} for ${variable}: ${assigned.error}`;
    }
  }
  if (reportOthers(environment, used, shadowed, lines)) return { type: 'conflict' };
  return error === null ? { type: 'applied', flags: current } : { type: 'invalid', error };
}

const flagNames = (Object.keys(allFlags) as FlagName[]).sort(); // the keys of the table are the names of the flags

/** Warns of ETCD_* variables that match no flag. Returns true if a flag shadows a variable, which is fatal. */
function reportOthers(
  environment: EnvironmentVariables,
  used: ReadonlySet<string>,
  shadowed: ReadonlySet<string>,
  lines: StartupLines,
): boolean {
  for (const [variable, text] of Object.entries(environment)) {
    if (text === undefined || used.has(variable)) continue;
    if (shadowed.has(variable)) {
      const message =
        'conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))';
      lines.add('fatal', caller, message, { 'environment-variable': variable });
      return true;
    }
    if (variable.startsWith('ETCD_')) {
      lines.add('warn', caller, 'unrecognized environment variable', { 'environment-variable': `${variable}=${text}` });
    }
  }
  return false;
}
