/** Finds the servers on other machines, which the actions of a search could fill with test data and mails. */
import { lookup } from 'node:dns/promises';
import { groupBy } from '../../base/group-by.ts';
import { isSecretName } from '../../base/shown-url.ts';
import type { RunPlan } from '../../run/plan.ts';
import { parseConnectionString } from '../../supervisor/services/connection-string.ts';
import { localAddressesOf } from '../../supervisor/services/network.ts';
import { dependencyVariable, protocolOfScheme } from '../../supervisor/services/protocols.ts';
import { assignmentsIn } from '../evidence/scenario-copy.ts';
import { environmentsOf } from '../runner/options/secrets.ts';
import type { ReportedTopology } from '../topology.ts';
import { hostOf } from './reach.ts';

export interface OtherHost {
  readonly host: string;
  /** The variable or the service that names it, or who has called it. */
  readonly source: string;
}

/** Resolves to those of the declared services, and of the variables that name a database, a broker or a mail server. */
export function configuredHosts(plan: RunPlan): Promise<readonly OtherHost[]> {
  const environments = [
    ...environmentsOf(plan),
    plan.options.application?.env ?? {},
    ...plan.planned.specs.map(({ command }) => assignmentsIn(command)),
  ];
  return elsewhere([
    ...plan.services.flatMap(({ name, addresses }) =>
      addresses.map(({ host }) => ({ host, source: `service ${name}` })),
    ),
    ...environments
      .flatMap((env) => Object.entries(env))
      .flatMap(([source, value = '']) => hostsIn(source, value).map((host) => ({ host, source }))),
  ]);
}

/** Resolves to those that a run has called. Connections show only IP addresses, so the `known` hosts are resolved. */
export async function calledHosts(
  { undeclared = [] }: ReportedTopology,
  known: readonly string[],
): Promise<readonly OtherHost[]> {
  const called = await elsewhere(
    undeclared.map(({ address, callers }) => ({ host: hostOf(address), source: `called by ${callers.join(', ')}` })),
  );
  if (called.length === 0) return [];
  const resolved = await Promise.all(known.map((host) => lookup(host, { all: true }).catch(() => [])));
  return called.filter(({ host }) => !resolved.flat().some(({ address }) => address === host));
}

export function hostsIn(variable: string, value: string): readonly string[] {
  const [, scheme = ''] = /^(?:jdbc:|r2dbc:)?([a-z][\w+]*):\/\//.exec(value) ?? [];
  const isStoreUrl = protocolOfScheme(scheme) !== undefined && !/^(?:http|ws)/.test(scheme);
  if (!isStoreUrl && !dependencyVariable.test(variable)) return [];
  if (/(?:HOST|HOSTNAME|SERVER|SMTP_ADDRESS)$/.test(variable) && /^[\w.-]+$/.test(value)) return [value];
  // A password can look like HOST:PORT.
  if (scheme === '' && isSecretName(variable)) return [];
  const parsed = parseConnectionString(value.replace('+srv://', '://').replace(/^smtps:/, 'smtp:'));
  return parsed.ok ? parsed.value.addresses.map(({ host }) => host) : [];
}

async function elsewhere(all: readonly OtherHost[]): Promise<readonly OtherHost[]> {
  const distinct = [...groupBy(all, ({ host }) => host).values()].flatMap(([first]) => first ?? []);
  const local = await Promise.all(distinct.map(({ host }) => localAddressesOf({ host, port: 0 })));
  return distinct.filter((_, at) => local[at]?.length === 0);
}
