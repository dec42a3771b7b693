/**
 * Checks a set, each element on its own: it is absent, then there, and absent again only after a remove. The time grows with the size of
 * the history, not with the number of elements times that of reads.
 */
import { shown } from '../fields.ts';
import type { FailureCode, Verdict } from '../verdict.ts';
import { andMore, failed, keyText, undecided } from './describe.ts';
import { answered, type KeyHistory, mayHaveChanged, type Objections, type Operation } from './history.ts';
import { Sweep } from './sweep.ts';

interface Element {
  readonly add: Operation;
  remove: Operation | undefined;
  /** Of the reads that have it: the one that returned first, and the one that was called last. */
  firstSeen: Operation | undefined;
  lastSeen: Operation | undefined;
  /** Of the reads that lack it although it had been there: the one that returned first. */
  missed: Operation | undefined;
  /** The last read with it that a pass has visited. */
  mark: Operation | undefined;
}

type Elements = ReadonlyMap<unknown, Element>;

export function checkSet(history: KeyHistory): Objections {
  const { key, operations, finals, consistency } = history;
  const elements = elementsOf(operations);
  if (elements === null)
    return { elements: undecided(`add each element of ${keyText(key)} once, and remove it at most once, after that`) };
  const invented = inventedElement(history, elements);
  const isStrict = consistency === 'linearizable';
  const reads = answered(operations, 'read').filter((read) => isStrict || finals.includes(read));
  noteSightings(reads, elements);
  noteAbsences(reads, elements);
  const wrong = [...elements.values()].filter((element) => faultOf(element, reads.at(-1)) !== null);
  const report = (code: FailureCode, what: string): Verdict | null => {
    const found = wrong.filter((element) => faultOf(element, reads.at(-1)) === code);
    if (found[0] === undefined) return null;
    const { add, remove, firstSeen, missed, lastSeen } = found[0];
    // The final read proves the loss, but the first read without the element shows when it happened.
    const firstWithout = reads.find(({ callMs }) => callMs > (lastSeen ?? add).returnMs);
    const witness =
      code === 'write-lost' ? [add, lastSeen, firstWithout, reads.at(-1)] : [add, firstSeen, remove, missed, lastSeen];
    return failed(code, `${shown(add.value)}${andMore(found.length)} ${what}`, witness, String(add.value));
  };
  return {
    'lost elements': report('write-lost', `was added to ${keyText(key)}, and is gone in the end`),
    'invented elements': invented,
    'returning elements': report('element-returned', `was gone from ${keyText(key)}, and came back`),
    ...(isStrict && {
      'stale reads': report('stale-answer', `showed late in ${keyText(key)}, which only eventual consistency allows`),
    }),
  };
}

/** Returns null if the writes do not keep to the life of an element. */
function elementsOf(operations: readonly Operation[]): Elements | null {
  const elements = new Map<unknown, Element>();
  for (const write of operations.filter(mayHaveChanged)) {
    const known = elements.get(write.value);
    if (write.type === 'remove') {
      if (known === undefined || known.remove !== undefined || known.add.returnMs > write.callMs) return null;
      known.remove = write;
    } else if (known !== undefined) return null;
    else
      elements.set(write.value, {
        add: write,
        remove: undefined,
        firstSeen: undefined,
        lastSeen: undefined,
        missed: undefined,
        mark: undefined,
      });
  }
  return elements;
}

function inventedElement({ key, operations }: KeyHistory, elements: Elements): Verdict | null {
  for (const read of answered(operations, 'read')) {
    for (const value of valuesIn(read)) {
      const element = elements.get(value);
      if (element === undefined || element.add.callMs > read.returnMs) {
        const text = `${keyText(key)} had ${shown(value)}, which nobody had added`;
        return failed(
          'unwritten-value',
          text,
          [read, operations.find((operation) => operation.value === value)],
          value,
        );
      }
      if (element.mark === read)
        return failed('value-repeated', `${keyText(key)} had ${shown(value)} twice`, [element.add, read], value);
      element.mark = read;
    }
  }
  return null;
}

function noteSightings(reads: readonly Operation[], elements: Elements): void {
  for (const read of reads)
    visit(read, elements, (element) => {
      element.firstSeen = firstToReturn(element.firstSeen, read);
      element.lastSeen = read;
    });
}

function noteAbsences(reads: readonly Operation[], elements: Elements): void {
  const arrivals = new Sweep([...elements.values()], ({ add, firstSeen }) => firstToReturn(firstSeen, add).returnMs);
  const expected = new Set<Element>();
  for (const read of reads) {
    arrivals.before(read.callMs, (element) => expected.add(element));
    visit(read, elements, (element) => {
      element.mark = read;
    });
    for (const element of expected) {
      if (element.mark === read) continue;
      element.missed = firstToReturn(element.missed, read);
      // No later read can return earlier.
      if (element.missed.returnMs <= read.callMs) expected.delete(element);
    }
  }
}

function faultOf(
  { remove, firstSeen, lastSeen, missed }: Element,
  lastRead: Operation | undefined,
): FailureCode | null {
  const isSeenAfter = (gone: Operation) => lastSeen !== undefined && lastSeen.callMs > gone.returnMs;
  if (remove !== undefined && isSeenAfter(remove)) return 'element-returned';
  if (missed === undefined) return null;
  const wasSeen = firstSeen !== undefined && firstSeen.returnMs < missed.callMs;
  // Replicas that differ make an element come and go. What counts most is whether it is there in the end.
  if (remove === undefined && lastSeen !== lastRead) return 'write-lost';
  if (isSeenAfter(missed)) return wasSeen ? 'element-returned' : 'stale-answer';
  return remove !== undefined && remove.callMs <= missed.returnMs ? null : 'stale-answer';
}

function firstToReturn(earliest: Operation | undefined, other: Operation): Operation {
  return earliest !== undefined && earliest.returnMs <= other.returnMs ? earliest : other;
}

function visit(read: Operation, elements: Elements, take: (element: Element) => void): void {
  for (const value of valuesIn(read)) {
    const element = elements.get(value);
    if (element !== undefined) take(element);
  }
}

function valuesIn({ answer }: Operation): readonly string[] {
  return Array.isArray(answer) ? answer : [];
}
