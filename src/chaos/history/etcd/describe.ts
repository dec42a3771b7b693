/** Describes operations and messages for people, as the entries of a witness. */
import { abridged } from '../../../base/text/shortened.ts';
import type { WitnessEntry } from '../verdict.ts';
import type { History } from './history.ts';
import type { KeyRange } from './key-range.ts';
import { noOperation } from './revision-order.ts';
import { operationFlag, stepType } from './tables.ts';
import { messageType } from './watch-tables.ts';

const textMax = 32;

/** Returns a text in quotes, shortened if it is long. */
function quoted(text: string): string {
  return JSON.stringify(abridged(text, textMax));
}

/** Returns a key as it is, if it is a plain word, and else in quotes. */
export function keyText({ keys }: History, key: number): string {
  const text = keys.textOf(key);
  return /^[\w./:-]+$/.test(text) && text.length <= textMax ? text : quoted(text);
}

/** Describes what a key is: `x is "1"`, or `x does not exist`. */
export function stateText(history: History, key: number, value: number): string {
  return value === 0
    ? `${keyText(history, key)} does not exist`
    : `${keyText(history, key)} is ${quoted(history.values.textOf(value))}`;
}

function rangeText(range: KeyRange | undefined): string {
  switch (range?.type) {
    case 'prefix':
      return `all with prefix ${quoted(range.prefix)}`;
    case 'range':
      return range.to === null ? `all from ${quoted(range.from)}` : `${quoted(range.from)} to ${quoted(range.to)}`;
    default:
      return quoted(range?.key ?? '');
  }
}

/** What a step asked for, and what the answer said about it. Empty if there is nothing to say. */
interface StepText {
  readonly asked: string;
  readonly told: string;
}

function stepText(history: History, step: number, isInRange: boolean): StepText {
  const { steps, ranges, leases, locks } = history;
  const subject = steps.subjectOf(step);
  const value = steps.valueOf(step);
  const amount = steps.amountOf(step);
  switch (steps.typeOf(step)) {
    case stepType.put: {
      const lease = amount === 0 ? '' : ` with lease ${leases.textOf(amount)}`;
      return { asked: `put ${keyText(history, subject)} = ${quoted(history.values.textOf(value))}${lease}`, told: '' };
    }
    case stepType.delete:
      return { asked: `delete ${keyText(history, subject)}`, told: amount === 0 ? 'nothing deleted' : 'deleted' };
    case stepType.deleteRange:
      return { asked: `delete ${rangeText(ranges[subject])}`, told: `${amount} deleted` };
    case stepType.read: {
      const since = amount === 0 ? '' : ` since revision ${amount}`;
      const told = stateText(history, subject, value) + since;
      return { asked: isInRange ? '' : `get ${keyText(history, subject)}`, told };
    }
    case stepType.readRange:
      return { asked: `get ${rangeText(ranges[subject])}`, told: amount === 0 ? 'no keys' : '' };
    case stepType.grant:
      return { asked: `grant lease ${leases.textOf(subject)}`, told: `for ${amount} s` };
    case stepType.keepAlive:
      return {
        asked: `renew lease ${leases.textOf(subject)}`,
        told: amount === 0 ? 'it has ended' : `for ${amount} s`,
      };
    case stepType.revoke:
      return { asked: `revoke lease ${leases.textOf(subject)}`, told: '' };
    case stepType.lock:
      return { asked: `lock ${locks.textOf(subject)}`, told: `held since create revision ${amount}` };
    case stepType.unlock:
      return { asked: `unlock ${locks.textOf(subject)} of create revision ${amount}`, told: '' };
    default:
      return { asked: '', told: '' };
  }
}

/** Returns the condition that a step is, or null if it is none. */
function conditionText(history: History, step: number): string | null {
  const { steps } = history;
  const key = steps.subjectOf(step);
  switch (steps.typeOf(step)) {
    case stepType.valueIs:
      return stateText(history, key, steps.valueOf(step));
    case stepType.modRevisionIs:
      return `${keyText(history, key)} has mod revision ${steps.amountOf(step)}`;
    case stepType.createRevisionIs:
      return `${keyText(history, key)} has create revision ${steps.amountOf(step)}`;
    case stepType.someCondition:
      return `${keyText(history, key)} is as asked`;
    default:
      return null;
  }
}

const partsMax = 4;

function joined(parts: readonly string[]): string {
  const told = parts.filter((part) => part !== '');
  return told.length > partsMax ? [...told.slice(0, partsMax), '…'].join(', ') : told.join(', ');
}

/** Returns operations and messages as a witness, in the order of time. `noOperation` and repetitions are left out. */
export function witnessOf(
  history: History,
  operations: readonly number[],
  messages: readonly number[] = [],
): readonly WitnessEntry[] {
  const entries = [
    ...[...new Set(operations)]
      .filter((operation) => operation !== noOperation)
      .map((operation) => operationEntry(history, operation)),
    ...[...new Set(messages)]
      .filter((message) => message !== noOperation)
      .map((message) => messageEntry(history, message)),
  ];
  return entries.sort((a, b) => a.callMs - b.callMs);
}

function operationEntry(history: History, operation: number): WitnessEntry {
  const { operations, steps, clients } = history;
  const conditions: string[] = [];
  const asked: string[] = [];
  const told: string[] = [];
  let readsOfRange = 0;
  for (let step = operations.firstStepOf(operation); step < operations.endStepOf(operation); step++) {
    const condition = conditionText(history, step);
    if (condition !== null) conditions.push(condition);
    else if (steps.typeOf(step) === stepType.otherwise) asked.push('or else');
    else {
      const text = stepText(history, step, readsOfRange-- > 0);
      if (steps.typeOf(step) === stepType.readRange) readsOfRange = steps.amountOf(step);
      asked.push(text.asked);
      told.push(text.told);
    }
  }
  const isFalse = operations.has(operation, operationFlag.conditionFalse);
  const condition = conditions.length === 0 ? '' : `if ${conditions.join(' and ')}${isFalse ? ', else' : ''}: `;
  const revision = operations.revisionOf(operation);
  if (isFalse) told.unshift('the condition is false');
  const endMs = operations.endOf(operation);
  const isUnknown = operations.has(operation, operationFlag.unknown);
  return {
    line: operations.lineOf(operation),
    who: clients.textOf(operations.clientOf(operation)),
    callMs: operations.callOf(operation),
    returnMs: Number.isNaN(endMs) ? null : endMs,
    request: condition + joined(asked),
    answer: isUnknown ? 'outcome unknown' : answerText(joined(told), revision),
  };
}

function answerText(told: string, revision: number): string {
  if (revision === 0) return told || 'ok';
  return told === '' ? `revision ${revision}` : `${told} (revision ${revision})`;
}

/** Describes a message of a watch. */
function messageEntry(history: History, message: number): WitnessEntry {
  const { messages, watches, watchNames, clients, events } = history;
  const watch = messages.watchOf(message);
  const atMs = messages.timeOf(message);
  const told: string[] = [];
  for (let event = messages.firstEventOf(message); event < messages.endEventOf(message); event++) {
    const state = stateText(history, events.keyOf(event), events.valueOf(event));
    told.push(`${state} since revision ${events.revisionOf(event)}`);
  }
  const revision = messages.revisionOf(message);
  const type = messages.typeOf(message);
  const answers: Readonly<Record<number, string>> = {
    [messageType.events]: joined(told),
    [messageType.progress]: `has everything up to revision ${revision}`,
    [messageType.canceled]: 'cancelled',
    [messageType.waited]: `nothing more, long after revision ${revision}`,
  };
  return {
    line: messages.lineOf(message),
    who: clients.textOf(watches[watch]?.client ?? 0),
    callMs: atMs,
    returnMs: atMs,
    request: `watch ${watchNames.textOf(watch + 1)}`,
    answer: answers[type] ?? '',
  };
}
