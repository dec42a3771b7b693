/** Opens what the processes of a run have in common: the `etcd` that they find, their admin sockets, the fault fabric and the relay. */
import { join } from 'node:path';
import { ok, type Result } from '../base/result.ts';
import { within } from '../base/within.ts';
import { ClusterFabric } from '../faults/fabric/cluster-fabric.ts';
import { type AdminFolder, openAdminFolder } from '../supervisor/etcd/admin-folder.ts';
import { isMember } from '../supervisor/etcd/endpoint.ts';
import { programOf } from '../supervisor/plan.ts';
import { releasePort } from '../supervisor/ports/claims.ts';
import { Etcds } from './etcds.ts';
import type { RunPlan } from './plan.ts';
import { processSettings } from './process-settings.ts';
import type { RunResources } from './process-specs.ts';
import { programsFolder } from './programs.ts';
import type { Say } from './say.ts';

export interface OpenResources extends RunResources {
  /** Call this when none of the processes is alive any more. */
  close(): Promise<void>;
}

/** How long to wait for the fabric to close. No process that could need it is running any more. */
const farewellMs = 1_000;

export async function openResources(plan: RunPlan, say: Say): Promise<Result<OpenResources, string>> {
  const { options, planned } = plan;
  const needsEtcd = planned.specs.some((spec) => programOf(spec.command) === 'etcd');
  const opened = Etcds.open(plan, needsEtcd || options.etcd !== null);
  if (!opened.ok) return opened;
  const etcds = opened.value;
  // In a run for a program, a member may be changed to the bundled etcd later.
  const admin = etcds.haveBundled || options.isIsolated ? adminFolder(say) : null;
  const fabric = new ClusterFabric(options.fabric, etcds.haveReal, join(programsFolder, 'fabric.js'), say);
  const relay = wantsRelay(plan) ? new (await import('../faults/relay/relay-ports.ts')).RelayPorts(say) : null;
  const ports = new Set<number>();
  return ok({
    etcds,
    admin,
    fabric,
    relay,
    ports,
    close: async () => {
      await within(fabric.close(), farewellMs);
      await relay?.close();
      await Promise.all([...ports].map(releasePort));
      admin?.close();
      etcds.close();
    },
  });
}

function wantsRelay({ options, planned, config }: RunPlan): boolean {
  const { links } = options;
  if (typeof links === 'boolean') return links;
  return planned.specs
    .filter(({ name, entry }) => links.includes(name) || links.includes(entry))
    .some(
      (spec) =>
        spec === planned.application ||
        (!isMember(spec.command) && processSettings(spec, config, options).all.etcd.endpoint === null),
    );
}

/** Creates the folder for admin sockets. If that fails, says why and returns null: the members run without them. */
function adminFolder(say: Say): AdminFolder | null {
  const folder = openAdminFolder();
  if (folder.ok) return folder.value;
  say(`warning: faults do not work, and elections are reported late: ${folder.error}`);
  return null;
}
