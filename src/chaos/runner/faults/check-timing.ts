/**
 * How each check relates to the faults that it runs under. A check that succeeds only because a fault has ended proves
 * nothing about that fault, so each kind of check, each step and each state of a wait has a row here, or the table does
 * not compile. `under-fault.ts` applies the rows, for scenarios, `clusterctl test` and the libraries alike. Pure.
 */
import type { CheckKind, StepResult } from '../../result/result.ts';
import type { MemberState } from '../../scenario/member-state.ts';
import type { Milestone } from '../../scenario/scenario.ts';

/** The states of a scenario's `wait`, and those that only `clusterctl wait --for` has. */
export type WaitState = Milestone | 'ready' | 'exit';

/** A wait has a row for each of its states instead. `during` is the block of a library. */
export type CheckName =
  | CheckKind
  | `wait ${WaitState}`
  | `member ${Exclude<MemberState['type'], 'role'> | 'leader' | 'role'}`
  | `step ${Exclude<NonNullable<StepResult['action']>, 'wait' | 'state'> | 'until failover'}`
  | 'during';

export type Timing =
  /** Gets a warning if the check began under a timed fault, and succeeded only after that fault. */
  | {
      readonly rule: 'success';
      /** The subject of the warning's sentence. */
      readonly name: string;
      /**
       * The check runs the user's own code, which may be meant to outlast a fault. That warning has a code of its own.
       */
      readonly mayBeLong?: true;
      /** If the check names a member, a fault on that member is spared: the check then waits for the member's recovery. */
      readonly sparesNamedMember?: true;
    }
  /** Gets a warning if a time without `missing` stayed within its limit, but lasted until a heal. */
  | { readonly rule: 'gap'; readonly missing: string }
  /**
   * Stops watching at the heal, so nothing later can make the check pass. `otherwise` says what follows from a miss.
   */
  | { readonly rule: 'until-heal'; readonly otherwise: string }
  | { readonly rule: 'none'; readonly reason: string };

const expectation = { rule: 'success', name: 'the expect' } as const;
const untimed = (reason: string) => ({ rule: 'none', reason }) as const;
const ofRecovery = untimed('it is about the recovery, which follows the heal');
const ofSafety = untimed('a violation at any time fails it, and no heal takes a violation back');
const ofRun = untimed('it reports on the run itself, and makes no claim about a fault');
const ofSteering = untimed('it steers a member into a state, and makes no claim about a failover');

const table = {
  'wait leader': { rule: 'success', name: 'the wait for a leader', sparesNamedMember: true },
  'wait new-leader': { rule: 'success', name: 'the wait for a new leader' },
  'wait caught-up': ofRecovery,
  'wait healed': ofRecovery,
  'wait recovered': untimed('it waits for the end of timed faults, and any other fault lasts until it has passed'),
  'wait ready': ofRecovery,
  'wait exit': untimed('the end of a fault does not end a process'),

  'member leader': { rule: 'success', name: 'the wait for a member to lead', sparesNamedMember: true },
  'member role': ofSteering,
  'member term': ofSteering,
  'member log': ofSteering,
  'member refusal': ofSteering,
  'member hears': ofSteering,
  'member installed': ofSteering,

  'step run': { rule: 'success', name: 'the command', mayBeLong: true },
  'step etcdctl': { rule: 'success', name: 'etcdctl' },
  'step writes': { rule: 'success', name: 'the wait for the writes', sparesNamedMember: true },
  'step reads': { rule: 'success', name: 'the wait for the reads', sparesNamedMember: true },
  'step names': { rule: 'success', name: 'the wait for the named roles' },
  'step until failover': { rule: 'until-heal', otherwise: 'the warning `no-successor`' },
  'step action': untimed('an action may fail under a fault, so its success proves nothing either way'),
  'step fault': untimed('it passes by the effect of its own fault'),
  'step pause': untimed('it checks nothing'),
  'step sequence': untimed('it times its own faults to reach a state, so none of its steps is timed'),
  during: { rule: 'success', name: 'the block of during', mayBeLong: true },

  http: expectation,
  port: expectation,
  command: expectation,
  majority: expectation,
  minority: expectation,
  probe: { rule: 'gap', missing: 'a good response' },
  leaderless: { rule: 'gap', missing: 'a leader' },
  history: { rule: 'gap', missing: 'an acknowledged write' },
  failover: { rule: 'until-heal', otherwise: 'a failure, or too little evidence' },
  progress: untimed('it is judged only in a sequence, under the faults that are active then'),
  recovery: ofRecovery,
  load: ofRecovery,
  action: ofRecovery,
  'etcd-use': ofRecovery,
  atomic: ofSafety,
  pool: ofRecovery,
  race: ofSafety,
  process: ofSafety,
  application: ofSafety,
  assertion: ofSafety,
  assertions: ofSafety,
  election: ofSafety,
  'one-leader': ofSafety,
  terms: ofSafety,
  run: ofRun,
  start: ofRun,
  cluster: ofRun,
  heal: ofRun,
  search: ofRun,
  trial: ofRun,
  blocker: ofRun,
  warning: ofRun,
} as const satisfies Readonly<Record<CheckName, Timing>>;

/** The checks that have this rule. */
export type CheckWith<Rule extends Timing['rule']> = {
  [Name in CheckName]: (typeof table)[Name]['rule'] extends Rule ? Name : never;
}[CheckName];

export const checkNames = Object.keys(table) as readonly CheckName[]; // Object.keys() widens the keys to strings

export function timingOf(check: CheckName): Timing {
  return table[check];
}

export function missingIn(check: CheckWith<'gap'>): string {
  return table[check].missing;
}

export function isWaitState(word: string): word is WaitState {
  return Object.hasOwn(table, `wait ${word}`);
}
