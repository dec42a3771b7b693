/** Opens the resources that the processes of a run share: etcd binaries, admin sockets, the fabric, the relay and private servers. */

import { join } from 'node:path';
import { within } from '../base/async/within.ts';
import { qualifier } from '../base/notices/qualifier.ts';
import { ok, type Result } from '../base/result.ts';
import type { Feature } from '../base/system/platform.ts';
import { ClusterFabric } from '../faults/links/cluster-fabric.ts';
import { usesRelay } from '../faults/planning/dry-run.ts';
import { ProxyThread } from '../faults/proxy/thread.ts';
import { type AdminFolder, openAdminFolder } from '../supervisor/etcd/admin-folder.ts';
import { remoteParticipant } from '../supervisor/participant.ts';
import { programOf } from '../supervisor/plan.ts';
import { releasePort } from '../supervisor/ports/claims.ts';
import { ServiceMonitor } from '../supervisor/services/monitor.ts';
import { loopbackProxyWarning } from './addresses/loopback-proxy.ts';
import { Etcds } from './etcd/etcds.ts';
import { plannedParticipants } from './faults/inventory.ts';
import type { OpenRelay } from './faults/open-relay.ts';
import { openTracers } from './faults/open-tracers.ts';
import { Isolation } from './isolation/isolation.ts';
import type { RunResources } from './processes/process-specs.ts';
import { programsFolder } from './programs/programs.ts';
import type { RunPlan } from './project/plan.ts';
import type { RemoteCluster } from './remote/remote-cluster.ts';
import type { Report } from './report.ts';
import { StateFolder } from './state/state-folder.ts';

export interface OpenResources extends RunResources {
  /** The state of the features that the relay and the tracers need, if the run has a relay or tracers. */
  readonly features: readonly Feature[];
  /** Call this when none of the processes is alive any more. */
  close(): Promise<void>;
}

/** How long to wait for the proxy to close. No process that could need the proxy is running any more. */
const closeTimeoutMs = 1_000;

export async function openResources(plan: RunPlan, report: Report): Promise<Result<OpenResources, string>> {
  const { options, planned } = plan;
  const needsEtcd = planned.specs.some((spec) => programOf(spec.command) === 'etcd');
  const opened = Etcds.open(plan, needsEtcd || options.etcd !== null);
  if (!opened.ok) return opened;
  const etcds = opened.value;
  const remote = await remoteOf(plan, report);
  if (!remote.ok) {
    etcds.close();
    return remote;
  }
  const proxy = new ProxyThread(join(programsFolder, 'link-proxy.js'), report);
  const links = await relayOf(plan, etcds, proxy, report);
  if (!links.ok) {
    etcds.close();
    await remote.value?.close();
    await proxy.close();
    return links;
  }
  const { relay = null, tap = null } = links.value ?? {};
  // In a run for a program, a member may be changed to the bundled etcd later.
  const admin = etcds.haveBundled || options.isIsolated ? adminFolder(report) : null;
  const fabric = new ClusterFabric(options.fabric, etcds.haveReal, proxy);
  const { tracers, features } = await openTracers(plan, etcds, report);
  const hasFaults = options.links || options.plannedFaults.length > 0;
  const hasClients = planned.specs.some((spec) => programOf(spec.command) !== 'etcd');
  const proxyWarning = hasFaults && hasClients && !options.isIsolated ? loopbackProxyWarning(plan.environment) : null;
  if (proxyWarning !== null) report(qualifier('http-proxy', proxyWarning));
  const ports = new Set<number>();
  const services = new ServiceMonitor();
  const members = remote.value?.members.map(({ spec }) => remoteParticipant(spec)) ?? [];
  const requestFolder = admin?.path ?? null;
  const isolation = await Isolation.open(plan, { tap, relay, remote: members, requestFolder, services }, report);
  proxy.judgeCall = isolation.servers.judgeCall;
  return ok({
    stateFolder: new StateFolder(options, report),
    isolation,
    etcds,
    admin,
    proxy,
    fabric,
    tracers,
    features: [...(links.value?.features ?? []), ...features],
    relay,
    tap,
    remote: remote.value,
    ports,
    services,
    close: async () => {
      services.close();
      await isolation.close();
      await remote.value?.close();
      await within(proxy.close(), closeTimeoutMs);
      links.value?.close();
      await tracers.close();
      await Promise.all([...ports].map(releasePort));
      admin?.close();
      etcds.close();
    },
  });
}

async function remoteOf(
  { options, planned, remote }: RunPlan,
  report: Report,
): Promise<Result<RemoteCluster | null, string>> {
  if (options.remote === null || remote === undefined) return ok(null);
  const taken = planned.all.flatMap(({ name, entry }) => [name, entry]);
  return (await import('./remote/remote-cluster.ts')).openRemote(options.remote, remote, taken, report);
}

async function relayOf(
  plan: RunPlan,
  etcds: Etcds,
  proxy: ProxyThread,
  report: Report,
): Promise<Result<OpenRelay | null, string>> {
  const { links, plannedFaults } = plan.options;
  const relays = links || plannedFaults.some((command) => usesRelay(command, plannedParticipants(plan, etcds)));
  const guards = Isolation.guards(plan);
  return relays || guards
    ? (await import('./faults/open-relay.ts')).openRelay(proxy, { relays, guards }, report)
    : ok(null);
}

/** Creates the folder for admin sockets. If creating fails, says why and returns null: the members run without admin sockets. */
function adminFolder(report: Report): AdminFolder | null {
  const folder = openAdminFolder();
  if (folder.ok) return folder.value;
  report(qualifier('no-control', `faults do not work, and elections are reported late: ${folder.error}`));
  return null;
}
