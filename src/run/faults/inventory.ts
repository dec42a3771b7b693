/** Builds the inventory of a run from its plan. Lint uses it as it is, and a run adds the addresses. */

import { locateDataFolder } from '../../faults/disk/folder.ts';
import { clustersWith, etcdCluster, isListed, memberKindOf } from '../../supervisor/config/clusters.ts';
import { dependenciesOf } from '../../supervisor/config/settings.ts';
import { memberDataDir } from '../../supervisor/etcd/cluster-state.ts';
import { commandOption, runsEtcdMember } from '../../supervisor/etcd/endpoint.ts';
import { clusterHintOf, peerScheme } from '../../supervisor/etcd/members.ts';
import { type DataFolder, type Participant, remoteParticipant } from '../../supervisor/participant.ts';
import { programWord, type Spec } from '../../supervisor/plan.ts';
import { serviceParticipant } from '../../supervisor/services/service.ts';
import type { Etcds } from '../etcd/etcds.ts';
import { stateDirOf } from '../options.ts';
import type { RunPlan } from '../project/plan.ts';
import { processSettings, settingPath } from '../project/process-settings.ts';

/** A cluster that runs elsewhere has not been contacted yet, so one participant called `etcd` stands for it. */
export function plannedParticipants(plan: RunPlan, etcds: Etcds): readonly Participant[] {
  const isDefaultEtcd = plan.options.etcd === null && plan.options.memberEtcds.length === 0;
  return [
    ...(plan.options.remote === null ? [] : [remoteParticipant({ name: etcdCluster })]),
    ...plan.planned.specs.map((spec) => plannedParticipant(spec, plan, isDefaultEtcd || etcds.of(spec.name).isBundled)),
    ...plan.services.map(serviceParticipant),
  ];
}

/** `findsBundledEtcd`: whether `etcd` on the PATH of the process is the bundled one. */
export function plannedParticipant(spec: Spec, plan: RunPlan, findsBundledEtcd: boolean): Participant {
  const { options, planned, config } = plan;
  const { name, entry, command } = spec;
  const isApplication = name === planned.application?.name;
  const runtime = options.inProcess === undefined ? process.platform : 'in-process';
  const dependsOn = isApplication
    ? []
    : dependenciesOf(config, spec, [...planned.specs, ...plan.services.map(serviceParticipant)]);
  // A program with a path may be any etcd.
  const isBundled = findsBundledEtcd && programWord(command) === 'etcd' && runsEtcdMember(command);
  const data = isApplication ? null : dataFolderOf(spec, plan, isBundled);
  const participant: Participant = {
    name,
    entry,
    addresses: [],
    process: { runtime, dependsOn, ...(data && { data }) },
  };
  if (isApplication) return participant;
  const settings = processSettings(spec, config, options).all;
  if (!runsEtcdMember(command) && settings.etcd.endpoint === null) {
    const [declared] = clustersWith(config.clusters, spec);
    if (declared === undefined) return participant;
    const omitted = omittedFrom(
      plan,
      (other) => isListed(other, declared.members) && !isListed(other, declared.learners),
    );
    const memberKind = memberKindOf(declared, spec);
    return {
      ...participant,
      cluster: declared.name,
      declared: declared.traits,
      ...(memberKind && { memberKind }),
      ...omitted,
    };
  }
  const isGenerated = spec.cluster !== null;
  const env = { ...plan.environment, ...(isGenerated && options.variables), ...settings.env };
  const etcd = {
    name: isGenerated ? name : commandOption(command, env)('name'),
    isBundled,
    isGenerated,
    hasTls: options.tls,
    hasPeerTls: isGenerated && (options.tls || peerScheme(command) === 'https'),
    hasFsync: options.fsync !== false && env['ETCD_UNSAFE_NO_FSYNC'] !== 'true',
  };
  const hint = clusterHintOf(command, env);
  const isPeer = (other: Spec) => {
    if (isGenerated || other.cluster !== null) return other.cluster === spec.cluster;
    const { token, peers } = clusterHintOf(other.command, plan.environment);
    return token === hint.token && [...peers].some((peer) => hint.peers.has(peer));
  };
  return { ...participant, cluster: etcdCluster, etcd, ...omittedFrom(plan, isPeer) };
}

function omittedFrom({ planned }: RunPlan, isVoter: (spec: Spec) => boolean): Pick<Participant, 'omittedVoters'> {
  const chosen = new Set(planned.specs.map(({ name }) => name));
  const omittedVoters = planned.all.filter((spec) => !chosen.has(spec.name) && isVoter(spec)).map(({ name }) => name);
  return omittedVoters.length === 0 ? {} : { omittedVoters };
}

/** Returns the folder that disk faults hit. A bundled member has one only if its Procfile entry sets `data`. */
function dataFolderOf(spec: Spec, { config, options }: RunPlan, isBundled: boolean): DataFolder | null {
  if (options.inProcess !== undefined) return null;
  const { all, port } = processSettings(spec, config, options);
  const stateDir = stateDirOf(options);
  // The run chooses where a generated member keeps its data.
  if (spec.cluster !== null) return isBundled ? null : locateDataFolder(memberDataDir(stateDir, spec.name), stateDir);
  return all.data === null ? null : locateDataFolder(settingPath(all.data, spec, port, options), stateDir);
}
