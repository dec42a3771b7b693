/** Finds the cluster that `clusterctl etcdctl` uses if the command is given no endpoints. `bin/clusterctl` loads this module only then. */

import type { FolderCluster } from '../../base/launch/handover.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { messageOf } from '../../base/thrown.ts';
import { runVariable } from '../../run/addresses/variables.ts';
import { defaultAddressRefusal } from '../../run/isolation/files/rules.ts';
import { sharesAllData } from '../../run/isolation/policy/consent.ts';
import { clientCertificates } from '../../run/state/certificates.ts';
import { askSupervisor } from '../../supervisor/control/client.ts';
import type { ProcessStatus } from '../../supervisor/control/protocol.ts';
import { endpointsVariable } from '../../supervisor/etcd/endpoint.ts';
import { clustersOf } from '../../supervisor/observe/cluster-progress.ts';
import { valuesOf } from '../command-line/flags.ts';
import { targetFlags } from '../command-line/shared-flags.ts';
import { exitCode } from '../exit-codes.ts';
import { complain, failed } from '../output/complain.ts';
import { warnTest } from '../output/warn-test.ts';
import { type ControlTarget, findRunHere, severalRunsProblem } from './control-target.ts';

/** Resolves to null if there is no cluster. Ends the process if it is not clear which cluster is meant. */
export async function findFolderCluster(): Promise<FolderCluster | null> {
  const flags = valuesOf(targetFlags, new Map());
  // In a deleted working folder, the default address could be the cluster of another checkout.
  const run = await findRunHere(flags).catch((error: unknown) => process.exit(failed(messageOf(error))));
  // A process of a run has been told its cluster, which need not be the cluster of the process's folder.
  const told = (process.env[endpointsVariable] ?? '').split(',').filter((url) => url !== '');
  const members = run === null ? [] : await membersOf(run, told);
  const endpoints = members.flatMap(({ endpoint }) => endpoint ?? []);
  const [first] = endpoints;
  const certificates = first === undefined ? null : clientCertificates(first);
  if (told.length > 0) return { endpoints: told, running: told, certificates };
  if (first !== undefined) {
    const urls = endpoints.map(({ url, socket }) =>
      socket === null ? url : url.replace(/\/\/.*/s, () => `//${socket}`),
    );
    return {
      endpoints: urls,
      running: urls.filter((_, at) => members[at]?.ready && !members[at].paused),
      certificates,
    };
  }
  const several = run === null ? await severalRunsProblem(flags) : null;
  if (several !== null) {
    complain('several runs were started from this folder: give --endpoints, as clusterctl endpoints prints them');
    process.exit(exitCode.failed);
  }
  if (process.env[runVariable] && !sharesAllData()) {
    await warnTest(qualifier('default-endpoint', defaultAddressRefusal));
    process.exit(exitCode.failed);
  }
  return null;
}

/** Resolves to the etcds at the URLs that are `told`, or without such URLs to the etcds of the first cluster. */
async function membersOf({ status, address }: ControlTarget, told: readonly string[]): Promise<ProcessStatus[]> {
  const etcds = status.processes.filter(({ endpoint }) => endpoint !== null);
  if (told.length > 0) return etcds.filter(({ clientUrl }) => told.includes(clientUrl ?? ''));
  // The members of a generated cluster have one entry.
  if (new Set(etcds.map(({ entry }) => entry)).size < 2) return etcds;
  const reply = await askSupervisor(address, { command: 'observation' });
  const [cluster] = reply?.ok === true && reply.observation ? clustersOf(reply.observation.processes) : [];
  return etcds.filter(({ name }) => cluster?.some((one) => one.name === name) ?? true);
}
