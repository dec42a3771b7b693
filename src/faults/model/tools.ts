/** What a fault can use while it is carried out. Names are process names. */

import { ok, type Result } from '../../base/result.ts';
import type { AdminClockRule, AdminStatus } from '../../etcd/admin-protocol.ts';
import type { ClientOptions, EtcdClient } from '../../etcd/client/etcd-client.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { ReleaseName } from '../../etcd/releases.ts';
import type { RestoreOptions, RestoreProblem } from '../../server/restore/restore.ts';
import type { CommandKey } from '../../supervisor/config/clusters.ts';
import type { FaultReply } from '../../supervisor/control/protocol.ts';
import type { CallFacts, MemberFacts } from '../../supervisor/observe/model.ts';
import type { CallFault } from './call.ts';
import type { FileAim, FileCall, KeptPages } from './file-call.ts';
import type { Link, LinkBackend, LinkRule } from './link-backend.ts';
import type { FaultProcesses, GeneratedMember, ProcessHandle } from './processes.ts';

/** The result of work that has no value. The error is a sentence for the user. */
export type Outcome = Result<void, string>;

export const success: Outcome = ok(undefined);

/** Returns the first failure among these outcomes, or success. */
export function firstFailure(outcomes: readonly Result<unknown, string>[]): Outcome {
  return outcomes.find((outcome) => !outcome.ok) ?? success;
}

export interface ProcessTools {
  readonly processes: FaultProcesses;
  /** Fails if the process is neither traced nor a bundled member. */
  diskOf(name: string): Result<Disk, string>;
}

export interface LinkTools {
  readonly processes: FaultProcesses;
  readonly links: LinkBackend;
  /** Absent if the run has no relay. */
  readonly relay?: RelayBackend;
}

/** Faults on single connections and calls, which the rules of links cannot express. */
interface RelayBackend {
  /** Silences the open connections on these links for good. Resolves to whether there was any. */
  silence(links: readonly Link[]): Promise<boolean>;
  /** Call this before a rule with `isStale` is set. `tlsCallers` keep their TLS. Fails if the relay has failed. */
  prepareStalePrimary(tlsCallers: readonly string[]): Promise<Outcome>;
  /** Returns the calls between the ends of these links. The calls' facts lag by some milliseconds. */
  callsOn(links: readonly Link[]): readonly CallFacts[];
  /** The same without the lag. Never rejects. */
  freshCallsOn(links: readonly Link[]): Promise<readonly CallFacts[]>;
  readonly calls: { steps(fault: CallFault, links: readonly Link[]): Steps };
}

/** The fault must require `relayed-link`. */
export function relayOf({ relay }: LinkTools): RelayBackend {
  if (relay === undefined) throw new Error('the run has no relay');
  return relay;
}

/** How an armed fault reports its progress. */
export interface Trigger {
  /** The fault has hit a call of this process. Resolves when the fault that it sets off, if any, has taken effect. */
  hit(caller: string): Promise<void>;
  /** The fault's last effect is over. */
  spent(): Promise<void>;
  /** The fault's call can no longer come. */
  missed(reason: string): Promise<void>;
  /** The fault is being healed, and has hit no call. `calls` is a clause about those that it has seen. */
  unhit(calls: string): void;
}

/** The full set of tools, which only faults on etcd get. */
export interface FaultTools extends ProcessTools, LinkTools {
  /** Only commands that require `bundled` may use this backend. */
  readonly members: MemberBackend;
  /** Sets the release of a bundled member from its next start on. Returns the function that reverts the choice. */
  chooseRelease(name: string, release: ReleaseName): Result<() => void, string>;
  /** Returns a client of these members, which the caller has to close. */
  connect(endpoints: readonly MemberEndpoint[], options?: Pick<ClientOptions, 'reconnectDelayMs'>): Promise<EtcdClient>;
  /** Absent unless the cluster runs elsewhere. */
  readonly remote?: {
    steps(plan: { readonly command: { readonly type: string }; readonly targets: readonly string[] }): Steps;
  };
  /** Only plans with `isDeclared` use this tool. */
  readonly declared?: DeclaredChanges;
  /** Returns a member's metrics page. Empty if the member does not respond. */
  metricsOf(endpoint: MemberEndpoint): Promise<string>;
  /** Writes a snapshot of the member that this client talks to into a file. Rejects if the file cannot be written. */
  saveSnapshot(
    client: EtcdClient,
    path: string,
    signal: AbortSignal,
  ): Promise<Result<void, { readonly message: string }>>;
  /** Makes a data directory from a snapshot. */
  restoreMember(options: RestoreOptions): Promise<Result<void, RestoreProblem>>;
  /** Creates a new authority and certificates in memory. Null if the run has no generated certificates. */
  newCertificates(): NewCertificates | null;
  /** Gives a member of a generated cluster new ports, which the member uses from its next start on. */
  giveNewAddress(name: string): Promise<Outcome>;
  /** Returns who leads the cluster of these members, or null. */
  leaderOf(names: readonly string[]): Promise<string | null>;
  /** Asks these members for their roles and terms now. A paused member keeps what it has reported last. */
  reports(names: readonly string[]): Promise<ReadonlyMap<string, Pick<MemberFacts, 'role' | 'term' | 'raftIndex'>>>;
  /** Opens and cuts these links, in place of those of the previous call. Null ends that. Fails once the run is closing. */
  steerLinks(links: SteeredLinks | null): Promise<Outcome>;
  /** Whether a `partition --only` is active and effective. */
  hasOnlyLinks(): boolean;
  /** Resolves when the leadership has moved. */
  moveLeader(from: string, to: string): Promise<Outcome>;
}

/** How long a fault with `--ask` waits for the response to its request, which goes on afterwards. */
export const requestSendMs = 300;

/** Runs the commands of declared clusters. Each method but `request` retries for a bounded time, and asks the leader. */
export interface DeclaredChanges {
  /** The members for which this run has started `remove`, and that are not back yet. */
  readonly absent: readonly string[];
  remove(member: string, signal: AbortSignal): Promise<Outcome>;
  /** Removes the member once more, adds it again, and starts its process if the process is down. */
  addAgain(member: string, signal: AbortSignal): Promise<Outcome>;
  /** Succeeds when the member leads. */
  moveLeader(member: string, signal: AbortSignal): Promise<Outcome>;
  /** Runs a command once, and ignores its result. Resolves after `requestSendMs` at most. */
  request(
    request: { readonly key: CommandKey; readonly member: string; readonly node: string },
    signal?: AbortSignal,
  ): Promise<void>;
  /** Kills the commands, and starts no more. */
  close(): void;
}

/** `open` overrides `partition --only`, but no other fault. */
export interface SteeredLinks {
  readonly open: readonly Link[];
  readonly cut: readonly LinkRule[];
}

export interface NewCertificates {
  readonly authority: FileText;
  /** The certificates that the authority has signed, and their keys. */
  readonly issued: readonly FileText[];
}

export interface FileText {
  readonly path: string;
  readonly text: string;
  /** Only its owner may read the file. */
  readonly isSecret: boolean;
}

/** What is wrong with a disk. */
export interface DiskRule {
  readonly slowMs: number;
  /** The error with which syncs fail, or null. */
  readonly error: string | null;
  readonly isFull: boolean;
  /** The first write that a full disk would refuse is short instead. */
  readonly writesShort?: boolean | undefined;
}

/** Whether a rule fails calls, so that the process may exit. */
export function failsCalls(rule: DiskRule | null): boolean {
  return rule !== null && (rule.error !== null || rule.isFull);
}

/** What applying a fault has revealed. `summary` and `doubt` become a part of the fault's text. */
export interface FaultReport extends Pick<FaultReply, 'doubt' | 'lostWrites' | 'isElected' | 'isUndeposed'> {
  readonly summary?: string;
}

export type Applied = Outcome | Result<FaultReport, string>;

/** How a power failure differs from losing all that is unsynced. */
export interface PowerLoss {
  /** A file that has replaced another file without a sync ends up empty, as POSIX allows. */
  readonly isStrict?: boolean | undefined;
  readonly keeps?: KeptPages | undefined;
}

export interface FileCalls {
  /** Holds the chosen call and all later calls. Null releases the calls. */
  setAim(aim: FileAim | null): Promise<Outcome>;
  isHeld(): Promise<Result<boolean, string>>;
  /** Resolves to the calls on data files that this method has not returned before. */
  takeNew(): Promise<readonly FileCall[]>;
  /** Returns lines about the last power failure, held call or disk error, if any. */
  lastCut(): readonly string[];
  /** Returns the data files whose unsynced writes a power failure could not take back. */
  untested(): readonly string[];
}

export interface Disk {
  /** Absent unless the process is traced. */
  readonly calls?: FileCalls;
  /** Refuses a fault that could destroy data outside the state folder, unless the fault is forced. */
  admitDamage(isForced: boolean): Outcome;
  /** Null makes the disk healthy. */
  setRule(rule: DiskRule | null): Promise<Outcome>;
  /** Resolves to a function that tells whether this rule has hit a call since. */
  watchHits(rule: DiskRule): Promise<() => Promise<boolean>>;
  /** Kills the process, and takes back its unsynced writes. After an error, the process is still alive. */
  cutPower(loss: PowerLoss): Promise<Applied>;
}

/** Faults that a bundled member carries out within itself. */
export interface MemberBackend {
  /** Returns what a bundled member reports about itself. Null if the member is not bundled, or does not respond. */
  status(name: string): Promise<AdminStatus | null>;
  /** Sets a member's disk fault. Null clears the fault. */
  setDisk(name: string, rule: DiskRule | null): Promise<Outcome>;
  /** Sets a member's clock fault. Null clears the fault. */
  setClock(name: string, rule: AdminClockRule | null): Promise<Outcome>;
  /** Rewrites the fault files that members read at startup, after the files were lost. */
  rewriteOrders(): void;
  /**
   * Makes a member lose what it has not synced. The member has to be killed then. Resolves to the number of bytes, or
   * to null if the member has not responded in time, and may still lose the writes.
   */
  losePower(name: string): Promise<Result<number | null, string>>;
  /** Resolves to the number of syncs and writes that rules have hit in this run. Null if the member is unreachable. */
  syncsHit(name: string): Promise<number | null>;
}

/** The steps of one fault. An error that the steps throw counts as their failure. */
export interface Steps {
  /** Succeeds when the effect has been observed. Ends soon after `signal` is aborted. Armed faults get a trigger. */
  begin(signal: AbortSignal, trigger?: Trigger): Promise<Applied>;
  /**
   * Undoes what must not stay. Called after `begin` has ended, and again if this method has failed. Nothing may be
   * started once the run is closing, but the next run of the cluster must find everything in order.
   */
  end?(closing: Closing): Promise<Outcome>;
}

/** Tells whether the run is closing. */
export interface Closing {
  /** Aborted when the closing begins, which can happen at any time. */
  readonly begun: AbortSignal;
  /** Aborted some seconds later. What is not undone by then is left to the next run. */
  readonly deadline: AbortSignal;
}

/** Returns undefined if a reload has taken the process out of the run. */
export function findProcess(
  name: string | undefined,
  { processes }: Pick<FaultTools, 'processes'>,
): ProcessHandle | undefined {
  return processes.all().find((process) => process.name === name);
}

export function processCalled(name: string, tools: ProcessTools): ProcessHandle {
  const found = findProcess(name, tools);
  if (found === undefined) throw new Error(`${name} was removed from the run: clusterctl status lists the processes`);
  return found;
}

/** Returns a function that tells whether the process has exited since this call. */
export function watchEnd(name: string, tools: ProcessTools): () => boolean {
  const starts = findProcess(name, tools)?.starts ?? 0;
  return () => {
    const process = findProcess(name, tools);
    if (process === undefined || process.starts > starts) return true;
    return process.state === 'stopped' && (process.containers?.states().length ?? 0) === 0;
  };
}

/** Returns the data folder and peer URL of a member. The fault must require `generated`. */
export function ownMember(name: string, tools: ProcessTools): GeneratedMember {
  const { generated } = processCalled(name, tools);
  if (generated === null) throw new Error(`${name} is not a member of a generated cluster`);
  return generated;
}
