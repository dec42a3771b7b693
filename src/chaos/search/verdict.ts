/**
 * Decides the outcome of a search. Pure. `summary.ts` has the wording.
 *
 *   failed         a finding has failed
 *   passed         there is no finding, and no qualifier prevents a pass
 *   inconclusive   anything else, such as an outage that there was no time to repeat
 *
 * A qualifier is a blocker, which always prevents a pass, a warning, which prevents a pass unless it is accepted, or a
 * hint. An essential is a fault that the search must have tried, such as the loss of a dependency.
 *
 * A note is not a finding. The trials bear on the outcome only through their findings and their `OpenWork`, of which each
 * item becomes a blocker. So a pass needs a tried trial for each essential, and no inconclusive trial at all. Other
 * trials may stay untried.
 *
 * Example: a search without findings has reached its deadline.
 *
 *   trial             essential           state     outcome        open work
 *   kill db           the loss of db      done      passed         none
 *   pause db          the loss of db      waiting   not-tried      none: one trial of an essential is enough
 *   kill cache        the loss of cache   waiting   not-tried      unreached: the search needs more time
 *   cut web → queue   the loss of queue   done      not-tried      futile: no request has used the link
 *   delay web → db    -                   done      inconclusive   undecided: the run may have hidden a violation
 *   delay db          -                   waiting   not-tried      none
 */

import { preventsPass, type Qualifier, type WarningPolicy } from '../../base/notices/qualifier.ts';
import { type Outcome, severest } from '../result/result.ts';
import { type Essential, isTried } from './ledger.ts';
import type { Entry } from './phase.ts';
import type { Finding } from './result.ts';

/** `findings` are without the notes, and `qualifiers` include the blockers of the open work. */
export function outcomeOf(
  findings: readonly Pick<Finding, 'outcome'>[],
  qualifiers: readonly Qualifier[],
  policy: WarningPolicy,
): Outcome {
  const isPrevented = qualifiers.some((item) => preventsPass(item, policy));
  return severest([isPrevented ? 'inconclusive' : 'passed', ...findings.map(({ outcome }) => outcome)]);
}

/** The trials of all phases, at the end of a search. */
export interface Trials {
  /** Without the excluded trials. */
  readonly entries: readonly Entry[];
  readonly essentials: readonly Essential[];
  /** The names of the essential work that is left, apart from trials. Example: the watch for late calls. */
  readonly unfinished: readonly string[];
}

/** What the trials lack for a pass. */
export interface OpenWork extends Pick<Trials, 'unfinished'> {
  /** The essentials without a verdict that still have a waiting or running trial. More time would decide them. */
  readonly unreached: readonly Essential[];
  /** The essentials without a verdict whose trials have all ended, as when their fault had no effect. */
  readonly futile: readonly Essential[];
  /** The trials that have not passed, although no finding or note explains that. */
  readonly undecided: readonly Entry[];
  /** No trial has a verdict, so a pass would mean nothing. */
  readonly isEmpty: boolean;
}

/** With `hasFindings`, no essential is futile: a finding makes the search skip the trials that would fail alike. */
export function openWorkOf({ entries, essentials, unfinished }: Trials, hasFindings: boolean): OpenWork {
  const withoutVerdict = essentials.filter((essential) => !essential.entries.some(isTried));
  const tried = entries.filter(isTried);
  return {
    unfinished,
    unreached: withoutVerdict.filter(hasOpenTrial),
    futile: hasFindings ? [] : withoutVerdict.filter((essential) => !hasOpenTrial(essential)),
    undecided: tried.filter(({ outcome, finding }) => outcome !== 'passed' && finding === undefined),
    isEmpty: tried.length === 0,
  };
}

function hasOpenTrial({ entries }: Essential): boolean {
  return entries.some(({ state }) => state === 'waiting' || state === 'running');
}
