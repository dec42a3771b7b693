/** The definition of a fault kind: syntax, planning and execution. Only functions that take tools are impure. */
import type { Fields } from '../../base/json/json-check.ts';
import { ok, type Result } from '../../base/result.ts';
import type { Aftermath, Holder } from '../../supervisor/observe/model.ts';
import type { LinkRule } from './link-backend.ts';
import type { ProcessHandle } from './processes.ts';
import type { Requirement, Requires } from './requirements.ts';
import type { Target, TargetResolver } from './target-resolver.ts';
import type { Applied, DeclaredChanges, FaultTools, Outcome, ProcessTools, Steps } from './tools.ts';
import type { Flags, Words } from './words.ts';

export interface Timed {
  /** The fault heals by itself after this time. */
  readonly forMs?: number;
  /** The fault comes and goes: present for this time, then absent for as long, and so on. */
  readonly flapMs?: number;
}

export interface Command extends Timed {
  /** The verb. */
  readonly type: string;
}

/** The command of a fault that hits one process. */
export interface CommandOn<Type extends string> {
  readonly type: Type;
  readonly target: Target;
}

/** A subcommand of `clusterctl fault`, and its arguments. */
export interface Verb<C extends Command> {
  readonly type: C['type'];
  /** The verb and its operands, as in `kill NAME`. */
  readonly usage: string;
  readonly summary: string;
  /** Example arguments for the help. By default, `usage` with a member's name. */
  readonly example?: string;
  /** What completion offers after the verb: targets, ids of active faults, or flags. */
  readonly operands?: 'targets' | 'faults' | 'flags';
  /** The operand may be a group, such as `all` or `minority:etcd`. */
  readonly takesAll?: true;
  readonly flags?: Flags;
  /**
   * The fault stays until it is healed, and takes `--for`. Without this trait, the fault is over as soon as its steps
   * are done.
   */
  readonly lasts?: true;
  /**
   * The effect may need a later request, so a step passes without an effect, and is judged at the heal. With `steps`,
   * the command returns once the fault is armed, and a `Trigger` reports the effect.
   */
  readonly isArmed?: true;
  /**
   * The armed fault only postpones the fault that it sets off. The postponed fault gets the `--for`, and both end
   * together.
   */
  readonly defers?: true;
  /** Returns another kind with the same words, if that kind carries out this command. */
  variantFor?(command: C): FaultKind<C> | undefined;
  /** Returns the words of the fault that this fault injects when it hits a call. `caller` is absent before the hit. */
  setsOff?(command: C, caller?: string): string | null;
  /** The fault takes `--flap`. Only the rules of links can come and go. */
  readonly flaps?: true;
  /** The error is a sentence that says what is possible. */
  parse(words: Words): Result<C, string>;
  /** Returns the arguments after the verb that `parse` reads as this command. */
  format(command: C): readonly string[];
  /** The checks of the command as JSON. docs/spec/control-protocol.md describes the command's fields. */
  readonly fields: Fields<Omit<C, keyof Command>>;
  /** Returns the command as logs and the timeline may show it. */
  withoutSecrets?(command: C): C;
  /** Checks what depends on several fields. */
  checkTogether?(command: C): Outcome;
  /** Replaces each target of the command. Needed only for targets that are not in the field `target`. */
  retarget?(command: C, replace: (target: Target) => Target): C;
  /**
   * Whether the command can be planned only while a member leads, even if none of the command's targets is `leader`.
   */
  needsLeader?(command: C): boolean;
}

/** A kind as the controller sees it. Kinds are written with one of the `define…Fault` functions. */
export type FaultKind<C extends Command> = Definition<C, FaultTools> &
  ProcessEffects<C> &
  ClusterEffects & { readonly family: 'process' | 'link' | 'etcd'; readonly requires: Requires<C> };

type Definition<C extends Command, Tools> = Verb<C> & Traits<C, Tools> & (Immediate<C, Tools> | Stepwise<C, Tools>);

/** Defines a fault on any process of the run. */
export function defineProcessFault<C extends Command>(
  kind: Definition<C, ProcessTools> & ProcessEffects<C>,
): FaultKind<C> {
  return { ...kind, family: 'process', requires: ['supervised', ...(kind.requires ?? [])] };
}

/** Defines a fault on etcd members or on their cluster. With `declaredSteps`, it also works on declared clusters. */
export function defineEtcdFault<C extends Command>(
  kind: Definition<C, FaultTools> & ProcessEffects<C> & ClusterEffects,
): FaultKind<C> {
  const own = kind.requires ?? [];
  return { ...kind, family: 'etcd', requires: kind.declaredSteps === undefined ? ['etcd', ...own] : own };
}

/** A planned fault. Targets such as `leader` are resolved and no longer change. */
export interface Plan<C extends Command = Command> {
  /** The command that injects the same fault, whoever leads by then. */
  readonly command: C;
  /** A human-readable description of the fault. */
  readonly text: string;
  /** Names of processes. */
  readonly targets: readonly string[];
  /** The process that the fault is about. Absent if it is about several. */
  readonly process?: string;
  readonly links?: readonly LinkRule[];
  /** The clients that have something on a member which the fault hits, or from which it separates them. */
  readonly holders?: readonly Holder[];
  /** Why the fault may have hit an unintended process. The fault's text includes this warning. */
  readonly doubt?: string;
  /** The fault hits a member that runs elsewhere, so the user's commands carry out the fault. */
  readonly isRemote?: true;
  /** The fault is about a member of a declared cluster, so the commands of that cluster carry out the fault. */
  readonly isDeclared?: true;
}

/** An entry of the dashboard's palette. `question` is asked first, if the fault cannot be undone. */
export type Offer<C extends Command> = readonly [label: string, command: C, question?: string];

/** What a fault does to the processes or links that it hits, as seen by their clients. */
export type Harm = 'stops' | 'stops-in-turn' | 'stops-cluster' | 'slows' | 'resets' | 'none';

/**
 * A way in which `chaos explore` tries a fault. Rank 1 is the likeliest to find a bug. `words` follow the verb, and
 * `says` is a clause for people. In both, PROCESS stands for any process, MEMBER for a member of a cluster, and CALLER
 * and SERVER for the ends of a link that is in use. `behind` is another sample, with its verb, during which this sample
 * is also tried on the same processes.
 */
export type Sample = readonly [rank: 1 | 2 | 3, words: string, says?: string, behind?: string];

export interface Traits<C extends Command, Tools> {
  /**
   * What the fault's targets and links must be. Lint, refusals, the search and the manual's tables follow from this.
   */
  readonly requires?: Requires<C>;
  /** Returns the closest fault that works where a requirement is not met, as words. */
  alternative?(target: string): Partial<Record<Requirement, string>>;
  /** A command of the user can carry out the fault on a member that runs elsewhere, whose responses show the effect. */
  readonly worksRemotely?: true;
  /** Returns the steps of a plan with `isDeclared`. */
  declaredSteps?(plan: Plan<C>, changes: DeclaredChanges): Steps;
  /** Decides what the fault does, given who runs and who leads now. The error says what is possible instead. */
  plan(command: C, resolver: TargetResolver): Result<Plan<C>, string>;
  /** Returns the palette's entries for one member. */
  memberOffers?(target: string): readonly Offer<C>[];
  /** The palette's entries for a cluster. */
  readonly clusterOffers?: readonly Offer<C>[];
  /** If absent, `chaos explore` tries the palette's entries, or else the verb with a process, with a link or alone. */
  readonly samples?: readonly Sample[];
  /** The samples for traced data folders. Disk faults in `samples` are only for bundled members. */
  readonly dataSamples?: readonly Sample[];
  /** If absent, the fault stops what it hits. */
  harm?(command: C): Harm;
  /** Whether the fault hits requests by chance, so that the failures under it are not one outage. */
  isRandom?(command: C): boolean;
  /** Returns the state in which the fault keeps processes, for a clause such as "while etcd2 was cut off". */
  leaves?(command: C): { readonly processes: readonly string[]; readonly adjective: string } | null;
  /** Whether the fault's targets may lose data that they have written, and so go back to an earlier term. */
  takesData?(command: C): boolean;
  /** Refuses a fault that is impossible in the current state of the run, or beside the active faults. */
  admit?(plan: Plan<C>, tools: Tools, active: readonly Plan[]): Outcome;
  /** Resolves to a clause for everything that the fault misses. The clauses become a part of the fault's text. */
  gaps?(plan: Plan<C>, tools: Tools): Promise<readonly string[]>;
  /** The connections that the fault has hit stay under its effect after its end. */
  readonly staysInEffect?: true;
}

interface ProcessEffects<C extends Command> {
  /** Whether the fault ends its process, at once or at a write. Healing another fault does not restart the process. */
  keepsDown?(command: C): boolean;
  /** Whether healing starts the process again if it is down. If absent: whether the fault keeps the process down. */
  bringsBack?(command: C, process: ProcessHandle): boolean;
  /** Whether the fault was undone without a heal. `hasStarted`: the process has restarted, or left the run. */
  isUndone?(hasStarted: boolean, process: ProcessHandle | undefined): boolean;
  /** The fault reaches an etcd only through its process. `silences`: the etcd stops responding. */
  readonly onProcess?: 'silences' | 'hinders';
  /** The fault ends the instance that it hits, by SIGKILL or by its stop signal or command. */
  readonly ends?: 'abruptly' | 'gracefully';
  /** Processes may exit because of the fault, although the fault does not keep them down. */
  readonly causesExits?: true;
  /** Whether the fault explains an unrequested exit of its process. By default, such an exit is a crash. */
  explainsExit?(exit: { readonly isMember: boolean; readonly isHealed: boolean }, command: C): boolean;
  /** The fault suspends and resumes its process all the time, which must not be shown as paused. */
  readonly isSuspending?: true;
  /** The fault is healed before other faults, because its member cannot be told to lift the other faults until then. */
  readonly healsFirst?: true;
  /** The member carries out the fault itself, and could not lift the fault after becoming another kind of etcd. */
  readonly isTiedToEtcd?: true;
}

interface ClusterEffects {
  /**
   * The fault says which links of its targets are open. The fault replaces an earlier fault with this trait, in one
   * change.
   */
  readonly keepsOnlyLinks?: true;
  /** The fault deliberately discards the writes since the fault with this verb. */
  readonly goesBackTo?: string;
  /** The fault changes the whole cluster, and is refused while another fault with this trait is in progress. */
  readonly isExclusive?: true;
  /** The members have to agree before the fault is undone. */
  readonly needsQuorum?: true;
  /** The fault has its effect until it is undone completely, not only until healing begins. */
  readonly lastsUntilUndone?: true;
  /** The cluster keeps the fault in its data, so the fault has to be undone before the members end. */
  readonly outlastsRun?: true;
  /**
   * A new member takes the place of the old member. The new member has another id, which the rules of links must name.
   */
  readonly bringsNewMember?: true;
}

/** A fault that is applied at once, and polled until its effect shows. `active` lists the faults in force. */
export interface Immediate<C extends Command, Tools> {
  /** Called before `apply`. Resolves to a function that tells whether the effect has shown since. */
  watch(plan: Plan<C>, tools: Tools): Promise<() => boolean | Promise<boolean>>;
  apply(plan: Plan<C>, tools: Tools, active: readonly Plan[]): Promise<Applied>;
  /** In one heal, this method is called once for each kind and process, and once for all link faults. */
  lift?(plan: Plan<C>, tools: Tools, active: readonly Plan[]): Promise<Outcome>;
  /** How long the command waits for the effect, if not 3 s. The supervisor keeps watching afterwards. */
  readonly effectTimeoutMs?: number;
  /** The likely reason if no effect has shown by then. */
  readonly whyUnseen?: string;
  /** Returns what keeps the fault from having any effect in this run, if that is known. */
  hint?(plan: Plan<C>, tools: Tools): string | null;
  /** Called after `lift`. Never rejects. */
  aftermath?(plan: Plan<C>, tools: Tools): Promise<Aftermath>;
}

/**
 * A fault whose steps run concurrently with other faults. Such a fault observes its own effect, with its own timeouts.
 */
export interface Stepwise<C extends Command, Tools> {
  steps(plan: Plan<C>, tools: Tools): Steps;
  /** Names what the steps change. The steps begin only when no fault with the same subject is being undone. */
  subject?(command: C): string;
  /** Faults with the same subject make one change together, which the last of these faults undoes. */
  readonly isShared?: true;
}

/** Returns the plan of a fault on the process `name`. `text` is a sentence about the fault. */
export function planOn<C extends CommandOn<string>>(name: string, command: C, text: string): Plan<C> {
  return { command: { ...command, target: name }, text, targets: [name], process: name };
}

/** Plans a fault on all members of the only cluster. */
export function planOnCluster<C extends Command>(
  resolver: TargetResolver,
  command: C,
  text: string,
): Result<Plan<C>, string> {
  const cluster = resolver.cluster();
  return cluster.ok ? ok({ command, text, targets: cluster.value.map(({ name }) => name) }) : cluster;
}

/** Returns the commands of the faults that are of the same kind as this plan, and about the same process. */
export function alike<C extends Command>({ command, process }: Plan<C>, plans: readonly Plan[]): readonly C[] {
  const isAlike = (plan: Plan): plan is Plan<C> => plan.command.type === command.type && plan.process === process;
  return plans.filter(isAlike).map((plan) => plan.command);
}
