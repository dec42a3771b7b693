/** The calls of one run of an action, as results contain them. Pure. */

import { effectText } from '../../faults/calls/call-words.ts';
import { type CallPhase, isHold, phaseOf } from '../../faults/model/call.ts';
import { type CallSite, isCommit } from '../call-sites.ts';
import { type WriteComparison, writesText } from './write-comparison.ts';

export interface CallSequence {
  readonly action: string;
  /** What the action has reported, such as `succeeded`. */
  readonly reported: string;
  /** Of a long sequence, only the ends, the first commits, and the calls around a fault. */
  readonly calls: readonly SequenceCall[];
  /** Present if the run was not atomic. */
  readonly writes?: WriteComparison;
}

export interface SequenceCall {
  /** The position in an execution without faults. The calls that it lacks get the numbers after its last. */
  readonly number: number;
  /** An execution without faults does not make this call, as with a retry. */
  readonly isExtra?: true;
  /** How many calls before this one a long sequence leaves out. Absent if none. */
  readonly omitted?: number;
  readonly caller: string;
  readonly server: string;
  readonly label: string;
  readonly hasResponse: boolean;
  readonly fault?: { readonly phase: CallPhase; readonly text: string };
  readonly isRead?: true;
  /** The position of the first call of its transaction in this execution. */
  readonly transaction?: number;
  /** What has taken effect with it, in words. */
  readonly committed?: string;
}

const callsAtEachEnd = 100;
const commitsMax = 100;
const faultsMax = 10;
const transactionStart = /^(?:begin|start|multi)\b/i;
const transactionEnd = /\b(?:commit|end|rollback|abort|exec|discard)$/i;

/** `usual` are the calls of an execution without faults. */
export function sequenceOf(
  action: string,
  sites: readonly CallSite[],
  reported: string,
  writes?: WriteComparison,
  usual = sites,
): CallSequence {
  const hits = sites.filter(({ call }) => call.effect !== undefined).slice(0, faultsMax);
  const commits = new Set(
    sites
      .filter(isCommit)
      .slice(0, commitsMax)
      .map(({ number }) => number),
  );
  const isShown = ({ number }: CallSite) =>
    commits.has(number) ||
    number <= callsAtEachEnd ||
    number > sites.length - callsAtEachEnd ||
    hits.some((hit) => Math.abs(hit.number - number) <= 2);
  const transactions = transactionsOf(sites);
  const numbers = new Map(usual.map(({ id, number }) => [id, number]));
  const numberOf = ({ id }: CallSite) => numbers.getOrInsert(id, numbers.size + 1);
  const calls = sites.filter(isShown).map((site, at, shown): SequenceCall => {
    const number = numberOf(site);
    const omitted = site.number - (shown[at - 1]?.number ?? 0) - 1;
    const { caller, server, label, responseBytes, effect, committed = [], executed = [] } = site.call;
    const transaction = transactions.get(site);
    const isRead =
      site.call.access === 'read' && !transactionStart.test(label) && executed.length + committed.length === 0;
    return {
      number,
      ...(number > usual.length && { isExtra: true }),
      ...(omitted > 0 && { omitted }),
      caller,
      server,
      label,
      hasResponse: responseBytes !== null,
      ...(effect && { fault: { phase: phaseOf(effect), text: effectText(effect) } }),
      ...(isRead && { isRead }),
      ...(transaction !== undefined && { transaction }),
      ...(isCommit(site) && { committed: writesText(committed) }),
    };
  });
  return { action, reported, calls, ...(writes && { writes }) };
}

/**
 * The calls of a profile come from several runs, so the relay's ids only tell whether a call is in a transaction. Without
 * them, the labels tell.
 */
function transactionsOf(sites: readonly CallSite[]): ReadonlyMap<CallSite, number> {
  const hasIds = sites.some(({ call }) => call.transaction !== undefined);
  const open = new Map<string, number>();
  const transactions = new Map<CallSite, number>();
  for (const site of sites) {
    const { caller, server, label, transaction, isRolledBack, effect } = site.call;
    const link = `${caller}>${server}`;
    if (transactionStart.test(label) || (transaction !== undefined && !open.has(link))) open.set(link, site.number);
    const first = open.get(link);
    // A lost request never reaches the server's transaction.
    if (first === undefined || (hasIds && transaction === undefined && effect === undefined)) continue;
    transactions.set(site, first);
    const isCut = effect !== undefined && !isHold(effect) && !['late', 'before', 'after'].includes(effect.type);
    const isEnd = transactionEnd.test(label) && !(hasIds && label === 'rollback');
    if (isCut || isEnd || isRolledBack || isCommit(site)) open.delete(link);
  }
  return transactions;
}
