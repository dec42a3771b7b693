/** Finds the mistakes in the command of an atomic action that would make its verdict meaningless. Pure. */

import type { Complaint } from '../../../base/files/checked-yaml.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { Scope } from '../../scenario/references.ts';
import type { Scenario } from '../../scenario/scenario.ts';

/** Not one with a default, and not those of actions, which every command is checked for. */
const requiredVariable = /(?<=\$\{?)CLUSTERCTL_(?!ACTION)\w+\b(?!:?[-=+][^\s{]*\})/g;
/** `-f`, also among other flags without a value. */
const failFlag = /^--fail(?:-with-body)?$|^-[sSLkviIgGNjJOnq46#]*f/;

export function* atomicComplaints(
  { actions, cluster }: Scenario,
  { variables, chosenPorts = [] }: Scope,
  env: EnvironmentVariables,
): Generator<Complaint> {
  const known = [...new Set([...variables, ...chosenPorts])];
  for (const { name, check, atomic } of actions) {
    if (atomic === null) continue;
    const at = { path: ['actions', name], target: 'key' } as const;
    if (cluster.remote.endpoints !== undefined)
      yield { ...at, message: 'atomic cannot read the writes to a remote cluster', hint: 'use expect' };
    if (check.type !== 'exec') continue;
    const hint = `there are ${known.map((variable) => `$${variable}`).join(', ')}`;
    for (const variable of new Set(check.command.match(requiredVariable)))
      if (!known.includes(variable) && env[variable] === undefined)
        yield { ...at, message: `${name}: $${variable} is not set`, hint };
    if (/\b(?:localhost|127\.0\.0\.1):(?:\/|\s|$)/.test(check.command))
      yield {
        ...at,
        message: `${name}: the URL has an empty port`,
        hint: 'put the command in single quotes, so that your shell does not expand its variables',
      };
    if (ignoresStatus(check.command))
      yield {
        ...at,
        message: `${name}: curl without -f exits with 0 on an HTTP error, so a failed request would count as a success`,
        hint: 'use curl -f',
      };
  }
}

/** Whether the exit code is that of a curl without `-f`. */
function ignoresStatus(command: string): boolean {
  const unquoted = command.replace(/'[^']*'|"(?:[^"\\]|\\.)*"|\\.|\$\([^)]*\)/gs, ' ');
  const last = unquoted.split(/&&|[|;\n]/).findLast((part) => part.trim() !== '') ?? '';
  const [program = '', ...args] = last.trim().split(/\s+/);
  return /(?:^|\/)curl$/.test(program) && !args.some((word) => failFlag.test(word) || /^(?:-K|--config)/.test(word));
}
