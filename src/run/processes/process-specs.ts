/** Works out everything that is needed to start the processes of a run: ports, environment, folder and ready check. */

import type { Notice } from '../../base/notices/notice.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { adminSocketVariable, stopEarlyVariable } from '../../etcd/admin-protocol.ts';
import type { DiskTracers } from '../../faults/disk/tracers.ts';
import type { ClusterFabric } from '../../faults/links/cluster-fabric.ts';
import type { Relay } from '../../faults/links/relay.ts';
import type { ProxyThread } from '../../faults/proxy/thread.ts';
import { membershipOf } from '../../supervisor/config/clusters.ts';
import type { Settings } from '../../supervisor/config/setting-table.ts';
import { restartPolicy } from '../../supervisor/config/settings.ts';
import { filledIn, type Templates, textOf } from '../../supervisor/env-file/template.ts';
import type { AdminFolder } from '../../supervisor/etcd/admin-folder.ts';
import { memberDataDir } from '../../supervisor/etcd/cluster-state.ts';
import { endpointsVariable, neighbourEnv } from '../../supervisor/etcd/endpoint.ts';
import { hasToBeReplaced, hasToJoin, joiningEnvOf, undoDamage } from '../../supervisor/etcd/fault-notes.ts';
import type { GeneratedCluster } from '../../supervisor/etcd/members.ts';
import { type Participant, withAddresses } from '../../supervisor/participant.ts';
import { programOf, programWord, type Spec } from '../../supervisor/plan.ts';
import { loadTerminals } from '../../supervisor/process/on-terminal.ts';
import { defaultRestart, type RestartPolicy } from '../../supervisor/process/restart-policy.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import type { ReadyCheck } from '../../supervisor/ready/check.ts';
import { assignedPorts } from '../../supervisor/ready/checked-addresses.ts';
import { keepPorts } from '../../supervisor/reload-plan.ts';
import type { ServiceMonitor } from '../../supervisor/services/monitor.ts';
import { seenBy, withOwnAddresses } from '../addresses/own-addresses.ts';
import { certificateVariables, portVariables, runVariable, unlessSet } from '../addresses/variables.ts';
import type { Etcds } from '../etcd/etcds.ts';
import { asObject } from '../etcd/in-process.ts';
import { etcdOptionOf } from '../etcd/process-endpoint.ts';
import { plannedParticipant } from '../faults/inventory.ts';
import type { OpenTap } from '../faults/open-relay.ts';
import type { Isolation } from '../isolation/isolation.ts';
import type { RunOptions } from '../options.ts';
import { applicationProcess } from '../project/application.ts';
import { isolatedData } from '../project/isolated.ts';
import type { RunPlan } from '../project/plan.ts';
import { clustersOf, portOptions } from '../project/planned-specs.ts';
import { lifecycleSettings, processSettings, settingsEnv } from '../project/process-settings.ts';
import { withRelayedServices } from '../project/services.ts';
import type { RemoteCluster } from '../remote/remote-cluster.ts';
import { generatedEnv, makeCertificates } from '../state/certificates.ts';
import type { StateFolder } from '../state/state-folder.ts';
import { readyCheckOf } from './process-ready.ts';
import { unsetVariables } from './unset-variables.ts';

/** A spec, and what is needed to spawn its process. */
export interface Prepared {
  readonly spec: Spec;
  readonly process: ProcessSpec;
  /** A warning for each unset clusterctl variable that the process references. */
  readonly unset?: readonly string[];
}

/** Returns what the user should know about these processes, once for each entry. */
export function warningsOf(prepared: readonly Prepared[]): readonly Notice[] {
  const texts = prepared.flatMap(({ spec, unset = [] }) => unset.map((text) => `${spec.entry}: ${text}`));
  return [...new Set(texts)].map((text) => qualifier('unset-variable', text));
}

/** What the processes of a run have in common. */
export interface RunResources {
  readonly stateFolder: StateFolder;
  readonly etcds: Etcds;
  /** For the admin sockets of bundled members. Null if the members offer no admin socket. */
  readonly admin: AdminFolder | null;
  /** Carries the links of the fabric and the relay. */
  readonly proxy: ProxyThread;
  readonly fabric: ClusterFabric;
  readonly tracers: DiskTracers;
  /** Null if processes reach each other directly. */
  readonly relay: Relay | null;
  /** Null unless the processes run under the tap: for the relay, or for the guard of a test. */
  readonly tap: OpenTap | null;
  /** Null unless the cluster runs elsewhere. */
  readonly remote: RemoteCluster | null;
  readonly services: ServiceMonitor;
  readonly isolation: Isolation;
  /** The ports that this process may have claimed for the run. */
  readonly ports: Set<number>;
}

/** Returns all processes of the plan, or why the processes cannot run. The running processes in `before` keep their ports. */
export async function prepare(
  plan: RunPlan,
  before: readonly Spec[],
  resources: RunResources,
): Promise<Result<readonly Prepared[], string>> {
  const { options, planned } = plan;
  const { stateFolder, isolation } = resources;
  const provided = await isolation.provide(plan, keepPorts(before, planned.specs));
  if (!provided.ok) return provided;
  const specs = provided.value;
  const starting = specs.filter((spec) => !before.some((running) => running.name === spec.name));
  const services = isolation.servers.services(true);
  const stateDir = stateFolder.path;
  if (before.length > 0 && stateFolder.isIncomplete) stateFolder.restore();
  const clusters = await clustersFor(options, specs, starting, resources);
  if (!clusters.ok) return clusters;
  if (starting.length > 0) stateFolder.restore();
  const relay = resources.relay?.tap === null ? resources.relay : null;
  const elsewhere = resources.remote?.members.map(({ spec }) => spec) ?? [];
  const prepared: Prepared[] = [];
  for (const spec of specs) {
    const others = prepared.map(({ process }) => process);
    const findsBundledEtcd = resources.etcds.of(spec.name).isBundled && resources.admin !== null;
    const outline = plannedParticipant(spec, plan, findsBundledEtcd);
    const process =
      options.application !== null && spec.name === planned.application?.name
        ? applicationProcess(
            options.application,
            spec,
            {
              direct: [...elsewhere, ...others],
              own: [...elsewhere, ...(relay === null ? others : await seenBy(spec.name, others, relay))],
            },
            stateDir,
          )
        : await processSpec(spec, outline, plan, { ...resources, clusters: clusters.value, stateDir });
    if (!process.ok) return err(`${spec.name}.${process.error}`);
    const hasRealAddresses = relay !== null && options.realAddresses === true && outline.declared !== undefined;
    const participant = {
      ...withAddresses(outline, assignedPorts(process.value), process.value),
      ...(hasRealAddresses && { hasRealAddresses }),
    };
    const adapted = withRunOptions({ ...process.value, participant }, options);
    const traced = adapted.ok ? await resources.tracers.wrap(adapted.value) : adapted;
    if (!traced.ok) return err(`${spec.name}.${traced.error}`);
    prepared.push({ spec, process: underTap(traced.value, resources) });
  }
  const all = prepared.map(({ process }) => process);
  for (const { ports = {} } of all) for (const port of Object.values(ports)) resources.ports.add(port);
  if (options.fsync === false && all.every(({ endpoint }) => endpoint === null))
    return err('fsync can be turned off only for etcd, and none runs here: leave it on, or add members');
  const inherited = process.env[endpointsVariable];
  const ofCopies = await isolation.servers.refusalOfCopies(all, isolation.sharing.copies);
  if (ofCopies !== null) return err(ofCopies);
  const added = neighbourEnv(all, inherited);
  const ports = portVariables(all);
  const withAddressVariables = async (process: ProcessSpec): Promise<ProcessSpec> =>
    relay === null || process.endpoint !== null
      ? {
          ...process,
          env: { ...process.env, ...added(process), ...(process.generated === null && unlessSet(ports, process.env)) },
        }
      : withOwnAddresses(process, all, relay);
  const completed = async ({ spec, process }: Prepared): Promise<Prepared> => {
    const { env, ...rest } = await withAddressVariables(process);
    // Variables that the run has overridden keep their values.
    const own = Object.entries(templatesOf(spec, plan, resources)).filter(
      ([name, template]) => env[name] === textOf(template),
    );
    const templates = Object.fromEntries(own);
    // Members lack the addresses of the run on purpose, and the shared files are not written for members.
    const ofEntry = rest.endpoint === null ? templates : processSettings(spec, plan.config, options).own.env;
    const unset = unsetVariables(spec.command, Object.fromEntries(own.filter(([name]) => name in ofEntry)), env);
    const filled = { ...rest, env: { ...env, ...filledIn(templates, env) } };
    const led = await isolation.servers.lead(filled, spec.name === planned.application?.name);
    return { spec, process: await withRelayedServices(led, services, resources.relay), unset };
  };
  const isTestOfEtcd = options.isIsolated && all.some(({ endpoint }) => endpoint !== null);
  const withOwnCluster = async (one: Prepared): Promise<Prepared> => {
    const done = await completed(one);
    // A scenario's application reads no env file: its value is from the run, or from its own `env`.
    const isShared = one.spec.name !== planned.application?.name && one.process.env[endpointsVariable] !== inherited;
    if (!isTestOfEtcd || !isShared || !(await isolation.bypassesCluster(done, all, plan))) return done;
    return completed({
      ...one,
      process: { ...one.process, env: { ...one.process.env, [endpointsVariable]: inherited } },
    });
  };
  await publishServices(resources);
  return isolation.admit(await Promise.all(prepared.map(withOwnCluster)), starting, plan);
}

/** Tells the monitor and the relay the current services. The relay must also know the private servers that nobody has used yet. */
export async function publishServices({ services, relay, isolation }: RunResources): Promise<void> {
  await Promise.all([
    services.watch(isolation.servers.services(true)),
    relay?.setServices(isolation.servers.services(false)),
  ]);
}

function templatesOf(
  spec: Spec,
  { config, options, environment }: RunPlan,
  { etcds }: Pick<RunResources, 'etcds'>,
): Templates {
  const { all } = processSettings(spec, config, options);
  if (Object.keys(all.env).length === 0) return {};
  return settingsEnv(all, { ...environment, PATH: etcds.of(spec.name).path, ...spec.env });
}

/** Returns the process without syncs, or as an object, if the options say so. */
function withRunOptions(spec: ProcessSpec, { fsync = true, inProcess }: RunOptions): Result<ProcessSpec, string> {
  const synced = fsync ? ok(spec) : withoutFsync(spec);
  return synced.ok && inProcess !== undefined ? asObject(synced.value, inProcess, process.cwd()) : synced;
}

/** Adds the tap's launcher, if there is a tap. Bundled members and members on the fabric do not need it, nor does any etcd without a relay. */
function underTap(process: ProcessSpec, resources: RunResources): ProcessSpec {
  const { name, adminSocket, endpoint } = process;
  const { tap, relay, fabric } = resources;
  if (tap === null || adminSocket !== null || fabric.supports(name).ok || (relay === null && endpoint !== null))
    return process;
  return { ...process, launcher: [...tap.launcher, name] };
}

/** Loads or creates the generated clusters, claims their ports, and sets up the fabric and the certificates. */
async function clustersFor(
  options: RunOptions,
  specs: readonly Spec[],
  starting: readonly Spec[],
  { stateFolder, fabric, ports }: RunResources,
): Promise<Result<ReadonlyMap<string, GeneratedCluster>, string>> {
  const stateDir = stateFolder.path;
  const links = { route: fabric.route, tls: options.tls };
  const clusters = await clustersOf(specs, stateFolder.clusters, starting, links, portOptions(options));
  if (!clusters.ok) return clusters;
  const all = [...clusters.value.values()];
  for (const { members } of all) for (const { clientPort } of members) ports.add(clientPort);
  for (const { port } of specs) if (port !== null) ports.add(port);
  if (options.tls && all.some(({ peers }) => peers.scheme === 'http'))
    return err(
      `the cluster in ${stateDir} was created without TLS: choose another --state-dir, or begin with empty data (--fresh)`,
    );
  if (options.tls) makeCertificates(stateDir);
  stateFolder.rememberCertificates();
  for (const { name, cluster } of starting) if (cluster !== null) undoDamage(memberDataDir(stateDir, name));
  const joined = await fabric.join(clusters.value);
  return joined.ok ? clusters : joined;
}

/** Ports and folders that two etcds cannot share. Other variables of this kind are set for each member anyway. */
const unsetExclusiveVariables = {
  ETCD_WAL_DIR: undefined,
  ETCD_LISTEN_METRICS_URLS: undefined,
  ETCD_LISTEN_CLIENT_HTTP_URLS: undefined,
};

interface SpecContext extends RunResources {
  readonly clusters: ReadonlyMap<string, GeneratedCluster>;
  readonly stateDir: string;
}

async function processSpec(
  spec: Spec,
  participant: Participant,
  plan: RunPlan,
  { clusters, stateDir, etcds, admin, fabric, remote }: SpecContext,
): Promise<Result<Omit<ProcessSpec, 'participant'>, string>> {
  const { options, environment, config } = plan;
  const cluster = spec.cluster === null ? undefined : clusters.get(spec.cluster);
  const member = cluster?.members.find((candidate) => candidate.name === spec.name);
  const dataDir = memberDataDir(stateDir, spec.name);
  const isEtcd = programOf(spec.command) === 'etcd';
  const hasTls = clusters.values().some(({ peers }) => peers.scheme === 'https');
  const etcd = etcds.of(spec.name);
  const adminSocket = participant.etcd?.isBundled && admin !== null ? admin.socketOf(spec.name) : null;
  const stopEarlyFile = admin === null ? undefined : `${admin.socketOf(spec.name)}.stop-early`;
  const ofProcess = processSettings(spec, config, options);
  const { all: settings, cwd, port, ports, graceMs, stopSignal } = ofProcess;
  const told = cluster === undefined || member === undefined ? {} : generatedEnv(cluster, member, stateDir);
  // The cluster's members, or the project's own etcd beside this run, would get the same ports and folders from the environment.
  const isOneOfSeveral = cluster !== undefined && (cluster.members.length > 1 || options.isIsolated);
  // A port or a folder that the caller names is meant for the member only if there is no other.
  const meant = (cluster?.members.length ?? 1) === 1 ? options.variables : {};
  const own = filledIn(templatesOf(spec, plan, { etcds }), {});
  const hasOwnData = options.isIsolated && (member !== undefined || settings.shareData !== true);
  const env: Record<string, string | undefined> = {
    ...environment,
    ...remote?.variables,
    ...(isOneOfSeveral && unsetExclusiveVariables),
    ...(cluster !== undefined && meant),
    ...(hasTls && !isEtcd && certificateVariables(stateDir)),
    PATH: etcd.path,
    CLUSTERCTL_STATE_DIR: stateDir,
    ...(options.isIsolated && { [runVariable]: stateDir }),
    ...spec.env,
    ...own,
    ...(hasOwnData && isolatedData(spec.command, { ...environment, ...own }, dataDir, meant)),
    ...told,
    // With a config file, etcd would ignore these settings, and might open another member's data.
    ...(member !== undefined && { ETCD_CONFIG_FILE: undefined }),
    ...(hasToJoin(dataDir) && joiningEnvOf(dataDir)),
    ...fabric.envOf(spec.name),
    ...etcds.releaseEnv(spec.name),
    ...(adminSocket !== null && { [adminSocketVariable]: adminSocket }),
    ...(stopEarlyFile !== undefined && { [stopEarlyVariable]: stopEarlyFile }),
  };
  const checked = await readyCheckOf(spec.command, env, ofProcess, options);
  if (!checked.ok) return checked;
  const { endpoint, ready } = checked.value;
  const membership = membershipOf(config.clusters, { ...spec, env, host: settings.host, isEtcd: endpoint !== null });
  if (!membership.ok) return membership;
  const etcdName = endpoint === null ? null : (await etcdOptionOf({ command: spec.command, env, cwd }))('name');
  if (settings.tty === true) {
    const terminals = await loadTerminals();
    if (!terminals.ok) return err(`tty: ${terminals.error}`);
  }
  const { data, dependsOn = [] } = participant.process ?? {};
  return ok({
    name: spec.name,
    command: spec.command,
    cwd,
    env,
    entry: spec.entry,
    port,
    ...(ofProcess.own.port !== null && { isPortDeclared: true }),
    ...(Object.keys(ports).length > 0 && { ports }),
    endpoint,
    ...(etcdName !== null && { etcdName }),
    ...(membership.value !== null && { membership: membership.value }),
    adminSocket,
    ...(stopEarlyFile !== undefined && { stopEarlyFile }),
    ...(data && { data }),
    generated: member === undefined ? null : { dataDir, peerUrl: told['ETCD_INITIAL_ADVERTISE_PEER_URLS'] ?? '' },
    graceMs,
    ...(ofProcess.isGraceChosen && { isGraceChosen: true as const }),
    ...(ofProcess.own.graceMs !== null && { hasOwnGrace: true as const }),
    greeting: [
      greeting({ ...spec, port }, told['ETCD_ADVERTISE_CLIENT_URLS'], dataDir),
      ...(programWord(spec.command) === 'etcd' ? [`etcd is ${etcd.description}`] : []),
    ],
    ready,
    // A member that was removed waits for itself, until the faults have put a new member in its place.
    dependsOn: [...dependsOn, ...(hasToBeReplaced(dataDir) ? [spec.name] : [])],
    restart: restartOf(settings, ready),
    tty: settings.tty ?? false,
    stopSignal,
    ...lifecycleSettings(spec, ofProcess, options),
  });
}

/** Returns the restart policy. A successful task is done, so `always` repeats a task only after a failure. */
function restartOf(settings: Settings, ready: ReadyCheck): RestartPolicy {
  const policy = restartPolicy(settings) ?? defaultRestart;
  return ready.type === 'finished' && policy.when === 'always' ? { ...policy, when: 'on-failure' } : policy;
}

/** `clientUrl` is the client URL of a member of a generated cluster. */
function greeting(spec: Spec, clientUrl: string | undefined, dataDir: string): string {
  if (clientUrl !== undefined) return `Starting ${spec.name}: clients at ${clientUrl}, data in ${dataDir}`;
  return spec.port === null ? `Starting ${spec.name}` : `Starting ${spec.name} on port ${spec.port}`;
}

/** Turns fsync off for a generated member. Other etcds are refused, because their data may matter. */
function withoutFsync(spec: ProcessSpec): Result<ProcessSpec, string> {
  if (spec.endpoint === null) return ok(spec);
  // etcd refuses to have both a flag and its variable.
  const [flag, value = 'true'] = /\s--?unsafe-no-fsync(?:=(\S*))?/.exec(spec.command) ?? [];
  if (flag !== undefined)
    return value === 'true' ? ok(spec) : err(`fsync: false conflicts with${flag}: remove one of the two`);
  if (spec.generated === null)
    return err('fsync: it can be turned off only for generated clusters: give this etcd --unsafe-no-fsync itself');
  return ok({ ...spec, env: { ...spec.env, ETCD_UNSAFE_NO_FSYNC: 'true' } });
}
