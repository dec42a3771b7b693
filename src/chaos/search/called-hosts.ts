/** Ends a search whose application calls another machine, which its actions could fill with test data and mails. */
import { lookup } from 'node:dns/promises';
import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import {
  type AllowedHost,
  allowedHosts,
  elsewhere,
  isAllowed,
  type OtherHost,
  testHostsRemedy,
} from '../../run/isolation/servers/other-hosts.ts';
import type { RunPlan } from '../../run/project/plan.ts';
import type { ReportedTopology } from '../topology.ts';
import { hostOf } from './reach.ts';

export async function otherHostQualifiers(
  topology: ReportedTopology,
  plan: RunPlan | null,
): Promise<readonly Qualifier[]> {
  const hosts = await calledHosts(topology, plan === null ? [] : allowedHosts(plan));
  if (hosts.length === 0) return [];
  const list = hosts.map(({ host, source }) => `${host} (${source})`).join(', ');
  const remedy = testHostsRemedy(hosts, plan?.config.testHosts ?? []);
  return [
    qualifier(
      'other-host',
      `not on this machine: ${list}. The search runs each action hundreds of times, with its mails and half-done writes: ${remedy}`,
    ),
  ];
}

/** Resolves to the other machines that a run has called. Connections show only IP addresses, so the `allowed` hosts are resolved. */
export async function calledHosts(
  { undeclared = [] }: ReportedTopology,
  allowed: readonly AllowedHost[],
): Promise<readonly OtherHost[]> {
  const called = undeclared.map(({ address, callers }) => ({
    host: hostOf(address),
    port: Number(address.replace(/.*:/, '')),
    source: `called by ${callers.join(', ')}`,
  }));
  if ((await elsewhere(called)).length === 0) return [];
  const resolved = allowed.map(async (one) =>
    (await lookup(one.host, { all: true }).catch(() => [])).map(({ address }) => ({ ...one, host: address })),
  );
  const addresses = (await Promise.all(resolved)).flat();
  return elsewhere(called.filter((call) => !isAllowed(call, addresses)));
}
