/** Finds the answers that show what a key was in the end, and checks that every node has given the same one. */
import type { Verdict } from '../verdict.ts';
import { fingerprint } from './answer.ts';
import { failed, keyText, undecided } from './describe.ts';
import { mayHaveChanged, type Objections, type Operation, type WorkloadHistory } from './history.ts';

/** `operations` are those on the key, and `nodes` are all that the history names. */
export function finalState(
  { workload, guarantees }: WorkloadHistory,
  key: string,
  operations: readonly Operation[],
  nodes: ReadonlySet<string>,
): { readonly finals: readonly Operation[]; readonly objections: Objections } {
  const reads = operations.filter(({ type }) => type === 'read' || type === 'dequeue');
  const marked = reads.filter(({ phase }) => phase === 'final');
  const isEventual = guarantees.consistency === 'eventual';
  // The other checks mean something without final reads, so nothing is taken for one that is not marked.
  const needsFinals = isEventual || workload === 'set' || workload === 'queue';
  const candidates = marked.length > 0 || !needsFinals ? marked : afterLastWrite(reads, operations);
  const lastOf = new Map(candidates.map((read) => [read.node || read.client, read]));
  const finals = [...lastOf.values()].filter(({ outcome }) => outcome === 'ok');
  const isNeeded = marked.length > 0 || ((isEventual || workload === 'set') && operations.some(mayHaveChanged));
  if (!isNeeded) return { finals, objections: {} };
  const mustAgree = workload !== 'queue' && (marked.length > 0 || isEventual);
  const silent = marked.length === 0 ? null : silenceIn(key, lastOf, nodes);
  const none =
    finals.length > 0
      ? null
      : undecided(
          `no read of ${keyText(key)} has succeeded after its last write: end the history with a read of each key`,
        );
  return { finals, objections: { 'final reads': (mustAgree ? differenceIn(key, finals) : null) ?? silent ?? none } };
}

/**
 * Adds the check `lost writes` to a check that shows only its first violation, which may be a mere stale read.
 * `losses` has an item for each final read, which is null if that read lacks no write. A write that one node still has
 * is not lost for good; the check `final reads` reports that.
 */
export function lostForGood(losses: readonly (Verdict | null)[]): Objections {
  const [first] = losses;
  return first === undefined || losses.includes(null) ? {} : { 'lost writes': first };
}

function afterLastWrite(reads: readonly Operation[], operations: readonly Operation[]): readonly Operation[] {
  const endMs = operations
    .filter(mayHaveChanged)
    .reduce((ms, { outcome, callMs, returnMs }) => Math.max(ms, outcome === 'ok' ? returnMs : callMs), -1);
  return reads.filter(({ callMs, outcome }) => callMs > endMs && outcome === 'ok');
}

/** A node that refuses reads, as a follower may, has answered. */
function silenceIn(key: string, lastOf: ReadonlyMap<string, Operation>, nodes: ReadonlySet<string>): Verdict | null {
  const silent = [...lastOf.keys(), ...nodes].find((node) => (lastOf.get(node)?.outcome ?? 'unknown') === 'unknown');
  if (silent === undefined) return null;
  const error = lastOf.get(silent)?.error ?? '';
  return undecided(`${silent} did not respond to the final read of ${keyText(key)}${error === '' ? '' : `: ${error}`}`);
}

function differenceIn(key: string, [first, ...others]: readonly Operation[]): Verdict | null {
  if (first === undefined || others.length === 0) return null;
  const expected = fingerprint(first.answer);
  const other = others.find(({ answer }) => fingerprint(answer) !== expected);
  if (other === undefined) return null;
  const [a, b] = [new Set([first.answer].flat()), new Set([other.answer].flat())];
  const element = [...a, ...b].find((value) => a.has(value) !== b.has(value));
  const text = `the nodes still disagree about ${keyText(key)} in the end`;
  return failed('nodes-differ', text, [first, other], element?.toString());
}
