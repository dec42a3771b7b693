/** A chaos scenario: what to start, how to break it, and what must hold. See parse.ts and schedule.ts. */

import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { Problem } from '../../base/files/problem.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import type { QualifierCode, WarningPolicy } from '../../base/notices/qualifier.ts';
import type { Recovery } from '../../etcd/recovery.ts';
import type { ReleaseName } from '../../etcd/releases.ts';
import type { CallCommand } from '../../faults/calls/call-words.ts';
import type { WrittenCommands } from '../../faults/remote/read-commands.ts';
import type { FaultCommand } from '../../faults/table.ts';
import type { Check, Timing } from '../../supervisor/ready/check.ts';
import type { ReadySetting } from '../../supervisor/ready/setting.ts';
import type { ReadKeys, WrittenValues } from '../load/chosen-writes.ts';
import type { LoadPlan } from '../load/etcd/api.ts';
import type { WorkloadPlan } from '../load/workloads/plan.ts';
import type { Answers } from './answers.ts';
import type { MemberState } from './member-state.ts';
import type { NamedRoles } from './names.ts';

export interface Scenario {
  readonly name: string;
  /** Decides everything that is left to chance. Null if the file does not name a seed. */
  readonly seed: number | null;
  /** How often `chaos run` runs the scenario, unless a round fails earlier. The default is once. */
  readonly rounds?: number;
  /** The folder of the scenario's commands and paths, relative to the file. */
  readonly cwd: string;
  /** `cwd` is relative to the working folder instead, so that the file may be anywhere. */
  readonly isPortable?: true;
  /** Whether probes are excused while faults take away what the probes need. */
  readonly isFair: boolean;
  /** Present if a search has written the file, as a trial or as a finding. */
  readonly isFromSearch?: true;
  /** The processes without a ready check whose first call is awaited before a fault. `true` stands for all. */
  readonly awaitCalls: true | readonly string[];
  /** `true` requires nothing, and observes the processes until the processes' use of etcd is known. */
  readonly awaitEtcd?: true | AwaitedEtcd | undefined;
  readonly listsFileCalls?: true;
  /** Absent if a step repeats its requests to a deposed leader until the step's timeout. */
  readonly asksDeposed?: false;
  /** Absent if the first sequence has to measure the election timeout. */
  readonly electionTimeoutMs?: number;
  readonly policy: WarningPolicy;
  readonly explore: ExplorePlan;
  readonly cluster: ClusterPlan;
  /** The application under test, or null if there is none. */
  readonly app: AppPlan | null;
  readonly load: LoadChoice;
  /** These steps run when the etcds are ready, before any other process starts. */
  readonly setup: readonly Step[];
  readonly probes: readonly Probe[];
  readonly actions: readonly ActionPlan[];
  readonly steps: readonly Step[];
  /** How long the application is watched after the last fault is over. Null leaves the time to the faults. */
  readonly settleMs: number | null;
  readonly expect: Expectations;
  /** Returns complaints with the places in the file that the complaints point at. */
  problemsOf(complaints: readonly Complaint[]): readonly Problem[];
}

/** A complaint that does not keep the scenario from running. */
export interface LintWarning extends Complaint {
  readonly code: QualifierCode;
}

/** What must exist before the first fault. Watchers and lease holders are only counted, because roles change. */
export interface AwaitedEtcd {
  /** The processes or entries that must have had a response from etcd. */
  readonly callers: readonly string[];
  readonly watchers: number;
  readonly leaseHolders: number;
}

/** Narrows `chaos explore`. Each pattern has words, all of which a fault must match. */
export interface ExplorePlan {
  /** Empty for all faults. */
  readonly only: readonly string[];
  readonly except: readonly string[];
  /** The paths, services and addresses that trials may use at the same time. */
  readonly notData: readonly string[];
  readonly hasRaces?: true;
  /** `--action` without `--only`: the search tries only the databases, calls and races of the actions. */
  readonly isOfActions?: true;
  readonly failsOnNotes?: true;
  /** How long a fault lasts. Null leaves the duration to the limits of the scenario. */
  readonly holdMs: number | null;
}

export interface ClusterPlan {
  /** Null leaves the number of members to the Procfile, or to the default. */
  readonly members: number | null;
  readonly procfile: string | null;
  /** `bundled`, `system` or a path, or null for whatever the command line says. */
  readonly etcd: string | null;
  readonly etcdVersion: ReleaseName | null;
  readonly recovery: Recovery | null;
  /** Flags for all members, in shell syntax. */
  readonly flags: string;
  readonly tls: boolean;
  readonly fsync: boolean;
  /** Null leaves authentication off. */
  readonly auth: AuthPlan | null;
  readonly remote: RemotePlan;
  /**
   * Without the tap: whether declared clusters bypass the relay. Null: only if the clusters do not form behind the
   * relay.
   */
  readonly realAddresses: boolean | null;
  /** How long the members and the processes of the Procfile may take to be ready. */
  readonly readyWithinMs: number;
}

/** The settings of a remote cluster. Flags may add to the settings. Paths are relative to the scenario. */
export interface RemotePlan {
  readonly endpoints?: readonly string[] | undefined;
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly writePrefix?: string | undefined;
  readonly faults?: string | WrittenCommands | undefined;
}

export interface AuthPlan {
  /** The password of root. */
  readonly password: string;
}

export interface AppPlan {
  readonly command: string;
  readonly env: Readonly<Record<string, string>>;
  /** Whether the application gets a free PORT, if `env` has none. */
  readonly hasPort: boolean;
  /** The steps begin when this check passes. Null if the steps do not wait. */
  readonly ready: ReadySetting | null;
  readonly readyWithinMs: number;
  readonly shareData?: true;
}

export type LoadChoice =
  | { readonly type: 'none' }
  /** `isDefault`: the scenario says nothing about its load. */
  | { readonly type: 'plan'; readonly plan: LoadPlan; readonly isDefault: boolean }
  | { readonly type: 'workload'; readonly plan: WorkloadPlan }
  /** A program of the user, which writes its own history. */
  | { readonly type: 'command'; readonly command: string };

/** A request or a command that makes the application do one piece of work. */
export interface ActionPlan {
  readonly name: string;
  /** This check passes if the action reports success. */
  readonly check: Check<string>;
  /** If false, any status below 400 is a success. */
  readonly hasStatus: boolean;
  readonly timeoutMs: number;
  readonly settleWithinMs: number;
  /** A command that runs before each run, with the same id. */
  readonly prepare: string | null;
  readonly atomic: Answers | null;
}

/** A second run, which starts while a fault holds the first. */
export interface Overlap {
  readonly action: string;
  readonly hasSameId: boolean;
  /**
   * The first run also stops renewing its lock, and the second run gets this long to take the lock. Null if the first
   * run keeps renewing.
   */
  readonly stallMs: number | null;
}

/** Returns the variables that describe an action's last run to checks. The default applies before the first run. */
export function actionVariables(
  last = { name: '', id: 0, outcome: 'none', successes: 0, failures: 0 },
): Readonly<Record<string, string>> {
  return {
    CLUSTERCTL_ACTION: last.name,
    CLUSTERCTL_ACTION_ID: String(last.id),
    CLUSTERCTL_ACTION_OUTCOME: last.outcome,
    CLUSTERCTL_ACTION_SUCCESSES: String(last.successes),
    CLUSTERCTL_ACTION_FAILURES: String(last.failures),
  };
}

/** Something that must hold during the whole run. */
export type Probe = PolledProbe | LogProbe;

export interface PolledProbe {
  readonly type: 'polled';
  readonly name: string;
  readonly check: Check<string> | ReadyReference;
  /** Each attempt first writes this key of etcd. `value` has `$CLUSTERCTL_ACTION_ID`, which the check must then show. */
  readonly put?: { readonly key: string; readonly value: string };
  /** As for an action. It matters only if the check has a `request`. */
  readonly hasStatus?: boolean;
  /** The time from the start of one attempt to the next. Attempts never overlap. */
  readonly everyMs: number;
  readonly timeoutMs: number;
  readonly limits: ProbeLimits;
  /**
   * Whether a wrong answer always fails the probe. If absent, a wrong answer does not fail the probe, but the result
   * quotes the answer.
   */
  readonly isInvariant?: boolean | undefined;
  /**
   * Processes and clusters whose loss excuses the probe in a fair scenario. Default: the dependencies of the probe's
   * process.
   */
  readonly needs?: readonly string[];
}

/** The ready check of a process, which runs in that process's folder and environment. */
export interface ReadyReference {
  readonly type: 'ready';
  readonly process: string;
  /** What the probe sets itself. The defaults depend on the type of the ready check. */
  readonly timing: Partial<Timing>;
}

/** If `outageMs` and `goodPercent` are both null, every attempt must succeed. */
export interface ProbeLimits {
  readonly outageMs: number | null;
  readonly goodPercent: number | null;
  /** Successful responses must arrive within `ms` for `percentile` percent of the time. */
  readonly latency: { readonly ms: number; readonly percentile: number } | null;
}

/** No line of output may match the pattern. */
export interface LogProbe {
  readonly type: 'log';
  readonly name: string;
  readonly pattern: RegExp;
  /** Present if the pattern is written like `/panic/`. */
  readonly isInSlashes?: true;
  /** The process or entry of the Procfile whose output is read, or null for all. */
  readonly process: string | null;
}

/** Whether a process has this name, or is an instance of this entry, as `web.2` is of `web`. */
export function isInstanceOf(process: string, name: string): boolean {
  return process === name || process.replace(/\.\d+$/, '') === name;
}

/** A duration, drawn from the seed unless both bounds are equal. */
export interface TimeSpan {
  readonly minMs: number;
  readonly maxMs: number;
  /** Present if the duration is written in election timeouts. */
  readonly text?: string;
}

export interface Step {
  /** The step's line in the file. */
  readonly line: number;
  /** The keys that lead to the step in the file. */
  readonly path: YamlPath;
  /** When to begin, counted from the beginning of the list that the step is in. Null: when the step before is done. */
  readonly atMs: number | null;
  readonly action: Action;
  /** A sentence for people about what the step is for. */
  readonly says?: string;
  readonly expect: StepExpectations;
}

export type Action =
  /** `text` is the command as its author has written it, by which reports name the step. */
  | {
      readonly type: 'fault';
      readonly command: FaultCommand;
      readonly text: string;
      readonly time: TimeSpan | null;
      /** Probes pause from before the fault until this long after all processes are ready again. */
      readonly idleMs?: number;
      /**
       * The fault ends when the other members have taken over, but not before `minMs`. `time` is then the fault's
       * limit.
       */
      readonly untilFailover?: { readonly minMs: number };
      /** The fault is never healed. */
      readonly staysDown?: true;
      /** The fault is `elect`, and the next steps require the candidate's victory. */
      readonly mustElect?: true;
    }
  | { readonly type: 'pause'; readonly time: TimeSpan }
  /** With `afterFaults`, the time counts from the moment when the faults with `for` are due to heal. */
  | { readonly type: 'wait'; readonly until: Milestone; readonly withinMs: number; readonly afterFaults?: true }
  /** Runs a line for the shell. The command has to exit with 0. */
  | { readonly type: 'run'; readonly command: string; readonly withinMs: number; readonly on?: Addressee }
  /** `line` has the arguments of `etcdctl`, in shell syntax. */
  | { readonly type: 'etcdctl'; readonly line: string; readonly withinMs: number; readonly on?: Addressee }
  /** Runs an entry of `actions`. The faults last only for this step. */
  | {
      readonly type: 'action';
      readonly name: string;
      readonly faults: readonly CallCommand[];
      readonly overlap?: Overlap;
      /** After the heal, the action must work again several times in a row. */
      readonly recovers?: true;
    }
  /** Names the members that have these roles, as soon as there are enough. */
  | { readonly type: 'names'; readonly roles: NamedRoles; readonly withinMs: number }
  | { readonly type: 'state'; readonly state: MemberState; readonly text: string; readonly withinMs: number }
  /** `to` is a member, a name or `leader`. Without `withinMs`, the step does not wait for the responses. */
  | {
      readonly type: 'writes';
      readonly count: number | typeof pastSnapshot;
      readonly to: string;
      readonly isAlone: boolean;
      readonly withinMs: number | null;
      /** No write begins after this time, and fewer than `count` are then enough. */
      readonly forMs?: number;
      /** The member has to lead, and to take the writes. */
      readonly mustAppend?: true;
      readonly values?: WrittenValues;
    }
  /** The same for reads of the last written key, or of all keys. */
  | { readonly type: 'reads'; readonly keys: ReadKeys; readonly to: string; readonly withinMs: number | null }
  /** `steps` are only for lint: their times assume an election timeout, which `stepsAt` takes. */
  | {
      readonly type: 'sequence';
      readonly tries: number;
      /** The sequence passes although it has missed its state. */
      readonly isOptional: boolean;
      /** No try can succeed on a leader that does not step down without a majority. */
      readonly needsStepDown: boolean;
      readonly steps: readonly Step[];
      stepsAt(electionMs: number): readonly Step[];
    }
  | { readonly type: 'repeat'; readonly times: number; readonly steps: readonly Step[] }
  /** One of the steps. */
  | { readonly type: 'random'; readonly steps: readonly Step[] }
  /** All steps at the same time. */
  | { readonly type: 'parallel'; readonly steps: readonly Step[] };

/** The number of writes after which the leader has dropped from its log all entries that it had before those writes. */
export const pastSnapshot = 'past-snapshot';

/**
 * The members that a command can be limited to. Without an addressee, the command gets the endpoints of all members.
 */
export const addressees = ['majority', 'minority', 'leader'] as const;
export type Addressee = (typeof addressees)[number];

/** What a step can wait for. */
export const milestones = ['leader', 'new-leader', 'caught-up', 'healed', 'recovered'] as const;
export type Milestone = (typeof milestones)[number];

/** Whether writes are acknowledged. */
export type WriteAnswer = 'accepts' | 'refuses';

/** What must hold while a fault lasts, or right after any other step. */
export interface StepExpectations {
  /** A key whose list of checks is empty, as in `exec: []`. */
  readonly emptyKey?: 'http' | 'exec' | 'command';
  /** The members that can agree on something. */
  readonly majority: WriteAnswer | null;
  /** The running members that are cut off from a majority. */
  readonly minority: WriteAnswer | null;
  readonly checks: readonly ExpectedCheck[];
}

export type ExpectedCheck = Check<string> & Partial<Timing>;

export const nothingExpected: StepExpectations = { majority: null, minority: null, checks: [] };

/** The checkable properties of a history. All must hold unless the scenario says otherwise. */
export const promises = ['lostWrites', 'linearizable', 'watches', 'leases', 'locks', 'hashes'] as const;
export type PromiseName = (typeof promises)[number];

/** The longest time that a cluster may be without a leader. */
export interface LeaderlessLimit {
  /** The name of a declared cluster, or `etcd`. Null for the clusters that the word `leader` is about. */
  readonly cluster: string | null;
  readonly limitMs: number;
}

/** `always`: at most one leader at a time. `per-term`: at most one per term, which is all that Raft guarantees. */
export type OneLeader = 'always' | 'per-term';

/** What must hold in the end. */
export interface Expectations extends StepExpectations {
  /**
   * True: the promise must be checked. False: the promise is skipped. Absent: the promise is checked if the load can
   * test it.
   */
  readonly promises: ReadonlyMap<PromiseName, boolean>;
  readonly leaderless: readonly LeaderlessLimit[];
  /** Null if several members may claim to lead. */
  readonly oneLeader: OneLeader | null;
  /** The longest time that may pass without an acknowledged write, or null for no limit. */
  readonly writeGapMs: number | null;
  /** How long a Raft without one member may take to elect a leader and accept a write. */
  readonly failoverMs?: number;
  /** Whether the check of `failoverMs` is inconclusive unless the check has observed a failover. */
  readonly requiresFailover?: boolean;
  /** No member of a Raft may campaign or lead below a term that it has led. */
  readonly hasMonotonicTerms?: true;
  /** Turns the symptoms that make a sequence miss its state into failures. */
  readonly progress?: ProgressLimits;
}

export interface ProgressLimits {
  /** How long the members of a connected majority may make no progress. */
  readonly catchUpMs: number;
  /** How long those members may be without a leader. Null for no limit. */
  readonly electionMs: number | null;
}

export const catchUpDefaultMs = 30_000;

export function isRacePattern(pattern: string): boolean {
  return pattern.trim().split(/\s+/)[0] === 'race';
}

/** Adds the races to whatever `only` has chosen, unless `only` chooses among the races. */
export function withRaces(explore: ExplorePlan): ExplorePlan {
  const { only } = explore;
  return { ...explore, hasRaces: true, only: only.length === 0 || only.some(isRacePattern) ? only : [...only, 'race'] };
}

/** The word by which `only` and `except` name the trial of routine operations. */
export const operationsPattern = 'operations';
/** The word by which `only` and `except` name the storm on a Raft. */
export const stormPattern = 'storm';
/** The word by which `only` and `except` name the trial that cuts the replication before it kills the leader. */
export const replicationPattern = 'replication';
/** The word by which `only` and `except` name all election sequences. */
export const sequencePattern = 'sequence';
