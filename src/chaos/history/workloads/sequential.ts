/**
 * Checks that one order of a register's values fits the order of each client's operations, ignoring real time. Each
 * value is written once, so this needs no search. A cas puts its value right after the one that it replaces, which
 * joins values into chains. Each client orders the chains that it observes, and these orders must not form a cycle. A
 * refused cas adds no constraint.
 */
import { minimalPart } from '../minimal.ts';
import { hasChanged, type Operation } from './history.ts';

interface Chain {
  readonly later: Chain[];
  /** How often this chain is in the `later` of others. */
  earlier: number;
}

interface Place {
  readonly chain: Chain;
  readonly at: number;
}

/** Returns a few operations that no order fits, or null. `writers` maps each possibly written value to its write. */
export function sequentialContradiction(
  operations: readonly Operation[],
  writers: ReadonlyMap<unknown, Operation>,
  initial: string | null,
): readonly (Operation | undefined)[] | null {
  // An indeterminate write took effect if its value was observed. The loop also visits the entries that it adds.
  const happened = new Set(operations.filter((operation) => hasChanged(operation) || foundBy(operation) !== undefined));
  for (const operation of happened) {
    const source = writers.get(operation.expected ?? foundBy(operation));
    if (source !== undefined) happened.add(source);
    else if (operation.expected !== undefined && operation.expected !== initial)
      return [operation, operations.find((reader) => foundBy(reader) === operation.value)];
  }
  const all = operations.filter((operation) => happened.has(operation));
  if (hasOrder(all, initial)) return null;
  const inOrder = (part: readonly Operation[]) => part.toSorted((a, b) => a.callMs - b.callMs || a.line - b.line);
  return minimalPart(all, (part) => !hasOrder(inOrder(part), initial)).flatMap((operation) => [
    operation,
    writers.get(foundBy(operation)),
  ]);
}

/** Returns the value that an operation has certainly found: null for none, or undefined if it does not tell. */
export function foundBy({ type, outcome, answer, expected }: Operation): unknown {
  if (type === 'read') return outcome === 'ok' ? answer : undefined;
  return answer === true ? expected : undefined;
}

function hasOrder(operations: readonly Operation[], initial: string | null): boolean {
  const places = placesOf(operations, initial);
  const start = places.get(initial);
  const reached = new Map<string, Place>();
  for (const operation of operations) {
    const from = reached.get(operation.client) ?? start;
    const to = places.get(valueAfter(operation));
    if (from === undefined || to === undefined) return false;
    if (from.chain !== to.chain) {
      from.chain.later.push(to.chain);
      to.chain.earlier++;
    } else if (operation.type === 'read' ? to.at < from.at : to.at <= from.at) return false;
    // An indeterminate write may take effect after the client's next operations.
    if (operation.outcome === 'ok') reached.set(operation.client, to);
  }
  const chains = new Set([...places.values()].map(({ chain }) => chain));
  const ordered = [...chains].filter(({ earlier }) => earlier === 0);
  for (const { later } of ordered) for (const chain of later) if (--chain.earlier === 0) ordered.push(chain);
  return ordered.length === chains.size;
}

/** A value gets no place if another one has replaced the same value, or if values replace each other in a circle. */
function placesOf(operations: readonly Operation[], initial: string | null): ReadonlyMap<unknown, Place> {
  const swaps = operations.filter(({ type }) => type === 'cas');
  const next = new Map<unknown, unknown>(swaps.map(({ expected, value }) => [expected, value]));
  const heads = new Set([initial, ...next.keys(), ...operations.map(valueAfter)]);
  for (const { value } of swaps) heads.delete(value);
  const places = new Map<unknown, Place>();
  for (const head of heads) {
    const chain: Chain = { later: [], earlier: 0 };
    for (let value = head, at = 0; value !== undefined; value = next.get(value)) places.set(value, { chain, at: at++ });
  }
  return places;
}

function valueAfter({ type, answer, value }: Operation): unknown {
  return type === 'read' ? answer : value;
}
