/** Reads the lines of operations: requests of a client, with their answers. */
import type { Fields } from '../fields.ts';
import type { Texts } from '../texts.ts';
import type { History } from './history.ts';
import type { KeyRange } from './key-range.ts';
import { operationFlag, stepType } from './tables.ts';

/** Adds what a line says to the history. */
export type LineReader = (history: History, fields: Fields, line: number) => void;

/**
 * Adds the steps of an operation to the history, and returns its flags. Without an answer (`isAnswered` is false), nobody knows what the
 * steps found.
 */
type StepReader = (history: History, fields: Fields, isAnswered: boolean) => number;

export const operationReaders: Readonly<Record<string, LineReader>> = {
  put: operation(readPut),
  get: operation(readGet),
  delete: operation(readDelete),
  txn: operation(readTransaction),
  grant: operation(readGrant),
  keepAlive: operation(readKeepAlive),
  revoke: operation(readRevoke),
  lock: withKey(operation(readLock), (history, key, place) => {
    const { steps, operations, values } = history;
    const lock = operations.firstStepOf(place);
    const revision = steps.amountOf(lock);
    // A repeated request with the same lease keeps the key, even if the first answer was lost.
    const callMs = operations.callOf(place);
    const known = history.lockKeys.get(key) ?? { callMs, creations: new Map() };
    history.lockKeys.set(key, known);
    if (callMs < known.callMs) {
      known.callMs = callMs;
      for (const creation of known.creations.values()) operations.askedAt(creation, callMs);
    }
    if (known.creations.has(revision)) return null;
    if (revision !== 0) known.creations.set(revision, operations.count);
    const firstStep = steps.count;
    steps.add(stepType.put, key, values.numberOf(''), steps.valueOf(lock));
    return { firstStep, revision, flags: operationFlag.write, callMs: known.callMs };
  }),
  // The answer does not say whether the key was still there.
  unlock: withKey(operation(readUnlock), ({ steps, operations }, key, place) => {
    const firstStep = steps.count;
    steps.add(stepType.delete, key, 0, 0);
    return { firstStep, revision: 0, flags: operationFlag.unknown, callMs: operations.callOf(place) };
  }),
};

/**
 * Reads a line of a lock. If it names the key that holds the lock, what happened to the key becomes an operation of its own, which `addSteps`
 * describes. `place` is that of the lock's operation. Null means that nothing happened to the key.
 */
function withKey(
  read: LineReader,
  addSteps: (
    history: History,
    key: number,
    place: number,
  ) => {
    readonly firstStep: number;
    readonly revision: number;
    readonly flags: number;
    readonly callMs: number;
  } | null,
): LineReader {
  return (history, fields, line) => {
    const { operations, keys } = history;
    const place = operations.count;
    read(history, fields, line);
    if (!fields.has('key')) return;
    const key = keys.numberOf(fields.text('key'));
    if (operations.count === place) return;
    const added = addSteps(history, key, place);
    if (added === null) return;
    const { firstStep, revision, flags, callMs } = added;
    const isUnknown = operations.has(place, operationFlag.unknown) ? operationFlag.unknown : 0;
    const [client, returnMs] = [operations.clientOf(place), operations.endOf(place)];
    operations.add({ line, client, callMs, returnMs, revision, flags: flags | isUnknown }, firstStep);
  };
}

function operation(readSteps: StepReader): LineReader {
  return (history, fields, line) => {
    const { operations, steps, clients } = history;
    const client = clients.numberOf(fields.name('client'));
    const callMs = fields.time('call');
    const outcome = fields.word('outcome', ['ok', 'failed', 'unknown']);
    const isAnswered = outcome === 'ok';
    const returnMs = isAnswered || fields.has('return') ? fields.time('return') : Number.NaN;
    if (returnMs < callMs) fields.wrong('return', `${returnMs} is before call`);
    const revision = isAnswered ? fields.optionalWhole('revision') : 0;
    if (!isAnswered) fields.ignore('revision');

    const firstStep = steps.count;
    const flags = readSteps(history, fields, isAnswered) | (isAnswered ? 0 : operationFlag.unknown);
    if ((flags & operationFlag.writeRequest) !== 0) {
      history.firstWriteMs = Math.min(history.firstWriteMs, callMs);
      history.lastWriteMs = Math.max(history.lastWriteMs, callMs);
      if (outcome === 'failed') history.refusalMs.push(Number.isNaN(returnMs) ? callMs : returnMs);
    }
    if (readSteps === readGrant && outcome === 'unknown')
      history.unknownGrantMs = Math.min(history.unknownGrantMs, callMs);
    history.outcomes[outcome]++;
    // A read without an answer has neither changed nor told anything.
    if (outcome === 'failed' || steps.count === firstStep) steps.count = firstStep;
    else operations.add({ line, client, callMs, returnMs, revision, flags }, firstStep);
  };
}

function readPut({ steps, keys, values, leases }: History, fields: Fields): number {
  const key = keys.numberOf(fields.text('key'));
  const value = values.numberOf(fields.text('value'));
  const lease = leaseIn(fields, leases);
  steps.add(stepType.put, key, value, lease);
  return operationFlag.writeRequest | operationFlag.write;
}

/** Returns the number of the lease, or 0 for none. etcd's id for that is 0, and many programs write an empty text. */
function leaseIn(fields: Fields, leases: Texts): number {
  const lease = fields.optionalText('lease');
  return /^0*$/.test(lease) ? 0 : leases.numberOf(lease);
}

function readGet(history: History, fields: Fields, isAnswered: boolean): number {
  const { steps, keys, values } = history;
  const range = readRange(fields);
  const asksForOldState = fields.flag('serializable');
  if (!isAnswered) fields.ignore('kvs', 'value', 'modRevision');
  else if (range.type === 'key') {
    const value = fields.textOrNull('value');
    const modRevision = fields.optionalWhole('modRevision');
    const found = value === null ? 0 : values.numberOf(value);
    steps.add(stepType.read, keys.numberOf(range.key), found, found === 0 ? 0 : modRevision);
  } else {
    const kvs = fields.list('kvs');
    steps.add(stepType.readRange, history.numberOfRange(range), 0, kvs.length);
    for (const kv of kvs) {
      const key = keys.numberOf(kv.text('key'));
      const value = values.numberOf(kv.text('value'));
      steps.add(stepType.read, key, value, kv.optionalWhole('modRevision'));
      kv.close();
    }
  }
  return asksForOldState ? operationFlag.mayBeOld : 0;
}

function readDelete(history: History, fields: Fields, isAnswered: boolean): number {
  const { steps, keys } = history;
  const range = readRange(fields);
  const deleted = isAnswered ? fields.whole('deleted') : 0;
  if (!isAnswered) fields.ignore('deleted');
  if (range.type === 'key') {
    if (deleted > 1) fields.wrong('deleted', `${deleted} is too many for one key (expected 0 or 1)`);
    steps.add(stepType.delete, keys.numberOf(range.key), 0, deleted);
  } else steps.add(stepType.deleteRange, history.numberOfRange(range), 0, deleted);
  return operationFlag.writeRequest | (deleted > 0 ? operationFlag.write : 0);
}

/** Reads which keys are meant: one, all with a prefix, or those up to a range end. */
export function readRange(fields: Fields): KeyRange {
  const key = fields.text('key');
  const isPrefix = fields.flag('prefix');
  // An empty range end means one key, as in etcd.
  const to = fields.optionalText('rangeEnd');
  const hasEnd = to !== '';
  if (isPrefix && hasEnd) fields.wrong('rangeEnd', 'cannot be combined with prefix');
  if (isPrefix) return { type: 'prefix', prefix: key };
  if (!hasEnd) return { type: 'key', key };
  return { type: 'range', from: key, to: to === '\0' ? null : to };
}

/** The operations that a transaction may consist of. */
const partReaders: Readonly<Record<'put' | 'get' | 'delete', StepReader>> = {
  put: readPut,
  get: readGet,
  delete: readDelete,
};

function readTransaction(history: History, fields: Fields, isAnswered: boolean): number {
  const { steps } = history;
  const firstStep = steps.count;
  for (const condition of fields.list('compare')) readCondition(history, condition);
  if (!isAnswered) {
    fields.ignore('succeeded');
    const successFlags = readParts(history, fields.list('success'), false);
    const otherwise = steps.count;
    steps.add(stepType.otherwise, 0, 0, 0);
    const failureFlags = readParts(history, fields.list('failure'), false);
    if (steps.count === otherwise + 1) steps.count = otherwise;
    const flags = successFlags | failureFlags;
    if ((flags & operationFlag.writeRequest) === 0) steps.count = firstStep;
    return (flags & ~operationFlag.mayBeOld) | operationFlag.transaction;
  }
  const hasSucceeded = fields.flag('succeeded');
  if (!fields.has('succeeded')) fields.wrong('succeeded', 'is missing (expected true or false)');
  const happened = readParts(history, fields.list(hasSucceeded ? 'success' : 'failure'), true);
  const end = steps.count;
  const others = readParts(history, fields.list(hasSucceeded ? 'failure' : 'success'), false);
  steps.count = end;
  return (
    (happened & ~operationFlag.mayBeOld) |
    // A member answers from its own state only if both branches have nothing but serializable reads (etcd's IsTxnSerializable).
    (happened & others & operationFlag.mayBeOld) |
    (others & operationFlag.writeRequest) |
    operationFlag.transaction |
    (hasSucceeded ? 0 : operationFlag.conditionFalse)
  );
}

/** Returns the flags that any of the parts has, but `mayBeOld` only if all have it. */
function readParts(history: History, parts: readonly Fields[], isAnswered: boolean): number {
  let ofAny = 0;
  let ofAll: number = operationFlag.mayBeOld;
  for (const part of parts) {
    const flags = partReaders[part.word('type', ['put', 'get', 'delete'])](history, part, isAnswered);
    ofAny |= flags & ~operationFlag.mayBeOld;
    ofAll &= flags;
    part.close();
  }
  return ofAny | ofAll;
}

/** Reads a condition that a key has this value, mod revision or create revision. Revision 0 means that the key does not exist. */
function readCondition({ steps, keys, values }: History, fields: Fields): void {
  const key = keys.numberOf(fields.text('key'));
  const targets = ['value', 'modRevision', 'createRevision'].filter((name) => fields.has(name));
  if (targets.length > 1)
    fields.wrong(targets[1] ?? '', `needs a separate condition: this one already compares ${targets[0]}`);
  if (targets[0] === undefined) steps.add(stepType.someCondition, key, 0, 0);
  else if (targets[0] === 'value') steps.add(stepType.valueIs, key, values.numberOf(fields.text('value')), 0);
  else {
    const revision = fields.whole(targets[0]);
    const type = targets[0] === 'modRevision' ? stepType.modRevisionIs : stepType.createRevisionIs;
    if (revision === 0) steps.add(stepType.valueIs, key, 0, 0);
    else steps.add(type, key, 0, revision);
  }
  fields.close();
}

function readGrant({ steps, leases }: History, fields: Fields, isAnswered: boolean): number {
  // Without an answer, the client does not know the lease, so nobody will use it.
  if (isAnswered) steps.add(stepType.grant, leases.numberOf(fields.text('lease')), 0, fields.whole('ttl'));
  else fields.ignore('lease', 'ttl');
  return 0;
}

function readKeepAlive({ steps, leases }: History, fields: Fields, isAnswered: boolean): number {
  const ttl = isAnswered ? fields.whole('ttl') : 0;
  if (!isAnswered) fields.ignore('ttl');
  steps.add(stepType.keepAlive, leases.numberOf(fields.text('lease')), 0, ttl);
  // The header has the revision of the member that was asked, which may be behind.
  return operationFlag.mayBeOld;
}

function readRevoke({ steps, leases }: History, fields: Fields): number {
  steps.add(stepType.revoke, leases.numberOf(fields.text('lease')), 0, 0);
  return 0;
}

function readLock({ steps, locks, leases }: History, fields: Fields, isAnswered: boolean): number {
  const name = locks.numberOf(fields.text('name'));
  const lease = leaseIn(fields, leases);
  const createRevision = isAnswered ? fields.whole('createRevision') : 0;
  if (!isAnswered) fields.ignore('createRevision');
  steps.add(stepType.lock, name, lease, createRevision);
  return 0;
}

function readUnlock({ steps, locks }: History, fields: Fields): number {
  steps.add(stepType.unlock, locks.numberOf(fields.text('name')), 0, fields.whole('createRevision'));
  return 0;
}
