/** Puts the trials and the failures of the sweep into words. Pure. */

import { textsOf } from '../../../base/notices/qualifier.ts';
import { counted, listed } from '../../../base/text/english.ts';
import { abridged } from '../../../base/text/shortened.ts';
import type { CallEffect } from '../../../faults/model/call.ts';
import { phaseOf } from '../../../faults/model/call.ts';
import { formatMs } from '../../../faults/model/words.ts';
import type { Profile } from '../../call-sites.ts';
import { type CallSite, callNames, isCommit } from '../../call-sites.ts';
import type { AtomicScope } from '../../runner/actions/atomic-check.ts';
import { actionPhrase, soleActionName } from '../../scenario/from-commands.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { actionText } from '../../scenario/schedule.ts';
import { crashFix } from '../../search/fix.ts';
import { hasRun, inconclusiveClause, uncheckedSentences } from '../../search/ledger.ts';
import type { Entry, Failure, FailureText, Wording } from '../../search/phase.ts';
import type { TrialResult } from '../../search/result.ts';
import { type CallMove, type CallTrial, faultsOf } from './plan.ts';

const subjectCharsMax = 60;

/** What the sweep knows about its action so far. */
interface Learned {
  readonly profile: Profile | null;
  /** How many calls in loops get no trials. */
  readonly skipped: number;
  readonly hasWatched: boolean;
  readonly scope: AtomicScope | undefined;
  readonly gaps: readonly string[];
}

export function callWording(action: string, scenario: Scenario, learned: () => Learned): Wording<CallMove> {
  return {
    name: `the calls of ${actionPhrase(action)}`,

    describe(trial: CallTrial): Pick<TrialResult, 'faults' | 'target' | 'description' | 'call'> {
      const description = trial.map((move) => trialClause(action, move, learned().profile)).join(', then ');
      return { faults: trialWords(action, trial), target: action, description, ...callOf(trial, learned().profile) };
    },

    explain(failure: Failure<CallMove>): FailureText {
      const { code, writes } = failure.symptom;
      const hint = 'if the response reports the error in its body, let the action fail on that, as with grep';
      return {
        name: action,
        title: failureTitle(action, failure, learned().profile),
        takesBackData: false,
        ...(code === 'not-done' && writes?.written.length === 0 && { hint }),
      };
    },

    // A crash after a kill or another fault of a process may have another cause than a failed call.
    fixOf: (failed) => (failed.trial.at(-1)?.faults.every(isOfCallOnly) ? crashFix(failed) : undefined),

    announce(added: readonly Entry<CallMove>[]): readonly string[] {
      const { profile, skipped, hasWatched, scope, gaps } = learned();
      if (profile === null) return [];
      const { sites, idle, irregular } = profile;
      const calls = profileText(action, sites);
      if (hasWatched) return [`with its late calls, ${calls}.  ${counted(added.length, 'more trial')} planned`];
      return [
        ...(sites.length === 0 ? [] : [`${calls}.  ${counted(added.length, 'trial')} planned`]),
        ...(scope?.required ? [`  all or nothing: ${scope.required}`] : []),
        ...(skipped === 0 ? [] : [`  left out: ${counted(skipped, 'call')} in the middle of loops`]),
        ...(idle.length === 0 ? [] : [`  left out as heartbeats or polling: ${callNames(idle)}`]),
        ...(irregular.length === 0
          ? []
          : [`  left out, because only one execution made them: ${callNames(irregular.map(({ call }) => call))}`]),
        ...gaps,
        ...(scope?.problem ? textsOf(scope.qualifiers, 'unchecked-writes').map((limit) => `  ${limit}`) : []),
      ];
    },

    summary(entries: readonly Entry<CallMove>[]): readonly string[] {
      return sweepSummary(entries, scenario.actions.length > 1 ? `the calls of ${action}` : 'calls');
    },
  };
}

function isOfCallOnly({ command: { effect } }: CallMove['faults'][number]): boolean {
  return effect.type !== 'kill-caller' && effect.type !== 'before' && effect.type !== 'after';
}

function trialWords(action: string, trial: CallTrial): string {
  return trial
    .map(
      (move) =>
        (action === soleActionName ? faultsOf(move).join(' and ') : actionText(action, faultsOf(move))) +
        timesText(move),
    )
    .join(', then ');
}

/** Late calls can change the numbers of the other calls, so the call is looked up in the latest profile. */
function callOf(trial: CallTrial, profile: Profile | null): Pick<TrialResult, 'call'> {
  const [fault, another] = trial.flatMap(({ faults }) => faults);
  const number = profile?.sites.find(({ id }) => id === fault?.site.id)?.number;
  if (fault === undefined || another !== undefined || number === undefined) return {};
  const { effect } = fault.command;
  const name = 'status' in effect ? `${effect.type} ${effect.status}` : effect.type;
  return { call: { number, effect: name + trial.map(timesText).join(''), phase: phaseOf(effect) } };
}

function timesText({ times }: CallMove): string {
  return times === 1 ? '' : `, ${times} times`;
}

function failureTitle(action: string, failure: Failure<CallMove>, profile: Profile | null): string {
  const { type, kind, code, check, writes } = failure.symptom;
  const checked = failure.ran.result.checks.find(({ name }) => name === check)?.subject ?? check;
  const subject = abridged(
    checked.replace(/^\.\/|^https?:\/\/[^/]+(\/[^?$]+).*/, '$1').replace(/\s+/g, ' '),
    subjectCharsMax,
  );
  const cause = causeClause(action, failure, profile);
  if (writes !== undefined) return `${writes.title} ${cause}`;
  if (type === 'crash') return `${subject} crashes ${cause}`;
  if (kind === 'action') return `${actionPhrase(subject)} ${code === 'hangs' ? 'hangs' : 'stops working'} ${cause}`;
  return `${subject} fails ${cause}`;
}

function causeClause(action: string, { trial, isDelayed }: Failure<CallMove>, profile: Profile | null): string {
  const last = trial.at(-1);
  if (last === undefined) return 'before any fault';
  const clause = `when ${trialClause(action, last, profile)}`;
  if (trial.length === 1) return clause;
  return `after ${trial.length} executions of ${actionPhrase(action)} with a failed call${isDelayed ? '' : `, and shows it ${clause}`}`;
}

/**
 * Returns a clause such as `web loses the response to call 6 of order: db "commit"`. A call has the number that it has in
 * `profile`, as in its diagrams: a reconnection or a retry moves the later calls of an execution.
 */
export function trialClause(action: string, move: CallMove, profile: Profile | null): string {
  const clauses = move.faults.map(({ site: { call, id }, command }) => {
    const number = profile?.sites.find((site) => site.id === id)?.number;
    const position = number === undefined ? 'an extra call' : `call ${number}`;
    const owner = action === soleActionName ? '' : ` of ${action}`;
    return `${effectClause(command.effect, call.caller)} ${position}${owner}: ${call.server} "${call.label}"`;
  });
  return clauses.join(', and then ') + timesText(move);
}

function effectClause(effect: CallEffect, caller: string): string {
  switch (effect.type) {
    case 'lose-request':
      return `${caller} loses the request of`;
    case 'lose-response':
      return `${caller} loses the response to`;
    case 'close':
      return `${caller} sees the connection closed before the response to`;
    case 'status-after':
      return `${caller} gets status ${effect.status} after the server has carried out`;
    case 'kill-caller':
      return `${caller} is killed before the response to`;
    case 'hold-request':
    case 'hold-response':
      return `${caller} is held at`;
    case 'late':
      return `${caller} waits ${formatMs(effect.delayMs)} for the response to`;
    case 'status':
      return `${caller} gets status ${effect.status} for`;
    case 'before':
    case 'after':
      return `\`${effect.fault}\` happens ${effect.type}`;
  }
}

/** Returns a sentence such as "order makes 6 calls to db and 1 to payments". */
function profileText(action: string, sites: readonly CallSite[]): string {
  const counts = [...Map.groupBy(sites, ({ call }) => call.server)].map(
    ([server, { length }], at) => `${at === 0 ? counted(length, 'call') : length} to ${server}`,
  );
  const commits = sites.filter(isCommit).length;
  return `${actionPhrase(action)} makes ${listed(counts, 'and')}${commits === 0 ? '' : `, with ${counted(commits, 'commit')}`}`;
}

export function missText({ faults }: CallMove, miss: string): string {
  const pattern = faults.slice(-1).map(({ site: { call } }) => `call ${call.server} ${call.label}`);
  return `${miss}. Make the action cause this call every time, or add "${pattern}" to explore.except`;
}

/** Accounts for every trial, so that the numbers add up to the numbers that were announced. */
function sweepSummary(entries: readonly Entry<CallMove>[], calls: string): readonly string[] {
  const untried = entries.filter((entry) => !hasRun(entry));
  const skipped = untried.filter(({ state }) => state === 'skipped').length;
  const missed = untried.filter(({ state, hasMissed }) => state !== 'skipped' && hasMissed).length;
  const reasons = [
    [skipped, 'skipped after a finding'],
    [missed, 'whose call did not come'],
    [untried.length - skipped - missed, 'because the search ended'],
  ] as const;
  const rest = reasons.flatMap(([count, reason]) => (count === 0 ? [] : `${count} ${reason}`));
  const tried = `Tried ${entries.length - untried.length} of ${counted(entries.length, 'fault')} at ${calls}${inconclusiveClause(entries)}.`;
  return [tried, ...uncheckedSentences(entries), ...(rest.length === 0 ? [] : [`Not tried: ${rest.join(', ')}.`])];
}
