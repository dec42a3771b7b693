/** The inventory of a run that has been planned but not opened. `Run.participants` has the same with addresses. */
import { clustersWith, etcdCluster } from '../supervisor/config/clusters.ts';
import { dependenciesOf } from '../supervisor/config/settings.ts';
import { isMember } from '../supervisor/etcd/endpoint.ts';
import { peerScheme } from '../supervisor/etcd/members.ts';
import { type Participant, remoteParticipant } from '../supervisor/participant.ts';
import { programWord, type Spec } from '../supervisor/plan.ts';
import { serviceParticipant } from '../supervisor/services/service.ts';
import { dataFolderOf } from './data-folder.ts';
import type { Etcds } from './etcds.ts';
import type { RunPlan } from './plan.ts';
import { etcdNameOf } from './planned-specs.ts';
import { processSettings } from './process-settings.ts';

/** A cluster that runs elsewhere has not been contacted yet, so one participant called `etcd` stands for it. */
export function plannedParticipants(plan: RunPlan, etcds: Etcds): readonly Participant[] {
  return [
    ...(plan.options.remote === null ? [] : [remoteParticipant({ name: etcdCluster })]),
    ...plan.planned.specs.map((spec) => plannedParticipant(spec, plan, etcds)),
    ...plan.services.map(serviceParticipant),
  ];
}

/** Whether a command runs a member with the chosen etcd. A program with a folder may be any etcd. */
export function runsChosenEtcd(command: string): boolean {
  return programWord(command) === 'etcd' && isMember(command);
}

function plannedParticipant(spec: Spec, plan: RunPlan, etcds: Etcds): Participant {
  const { options, planned, config } = plan;
  const { name, entry, command } = spec;
  const isApplication = spec === planned.application;
  const runtime = options.inProcess === undefined ? process.platform : 'in-process';
  const dependsOn = isApplication
    ? []
    : dependenciesOf(config, spec, [...planned.specs, ...plan.services.map(serviceParticipant)]);
  const isDefaultEtcd = options.etcd === null && options.memberEtcds.length === 0;
  const isBundled = runsChosenEtcd(command) && (isDefaultEtcd || etcds.of(name).isBundled);
  const data = isApplication ? null : dataFolderOf(spec, plan, isBundled);
  const participant: Participant = {
    name,
    entry,
    addresses: [],
    process: { runtime, dependsOn, ...(data && { data }) },
  };
  if (isApplication) return participant;
  if (!isMember(command) && processSettings(spec, config, options).all.etcd.endpoint === null) {
    const [declared] = clustersWith(config.clusters, spec);
    return { ...participant, ...(declared && { cluster: declared.name }) };
  }
  const isGenerated = spec.cluster !== null;
  const etcd = {
    name: isGenerated ? name : etcdNameOf(command),
    isBundled,
    isGenerated,
    hasTls: options.tls,
    hasPeerTls: isGenerated && (options.tls || peerScheme(command) === 'https'),
    hasFsync: options.fsync !== false,
  };
  return { ...participant, cluster: etcdCluster, etcd };
}
