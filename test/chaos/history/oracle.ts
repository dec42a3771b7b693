/**
 * Decides by brute force whether a small history of keys, watches and hashes keeps etcd's promises, and writes such histories. It shares
 * nothing with the checkers: it tries each write without an answer at every free revision, and executes all requests on a map.
 */
import { isDeepStrictEqual } from 'node:util';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';

/** A line of a history or a part of one, with the fields that the oracle knows. */
export type Entry = {
  readonly [Field in 'type' | 'key' | 'outcome' | 'watch' | 'member' | 'prevValue']?: string;
} & {
  readonly [Field in 'call' | 'return' | 'at' | 'client' | 'version' | 'deleted' | 'hash']?: number;
} & {
  readonly [Field in 'revision' | 'modRevision' | 'createRevision' | 'startRevision' | 'compactRevision']?: number;
} & {
  readonly [Field in 'prefix' | 'serializable' | 'succeeded' | 'prevKv']?: boolean;
} & {
  readonly [Field in 'compare' | 'success' | 'failure' | 'kvs' | 'events']?: readonly Entry[];
} & { readonly value?: string | null };

type Keys = ReadonlyMap<
  string,
  { readonly value: string; readonly modRevision: number; readonly createRevision: number }
>;

/** The keys at a revision, and the events that led there. */
interface State {
  readonly keys: Keys;
  readonly events: readonly Entry[];
}

/** The states by revision. An empty cluster is at revision 1. */
const emptyStates = (): State[] => [0, 1].map(() => ({ keys: new Map(), events: [] }));

export function keepsPromises(lines: readonly Entry[]): boolean {
  const answered = lines.filter(({ outcome }) => outcome === 'ok');
  const sightings = lines.flatMap((line) => {
    if (line.outcome === 'ok') return [{ ms: line.return ?? 0, revision: line.revision ?? 0 }];
    if (line.type === 'progress') return [{ ms: line.at ?? 0, revision: line.revision ?? 0 }];
    return (line.events ?? []).map(({ modRevision = 0 }) => ({ ms: line.at ?? 0, revision: modRevision }));
  });
  /** Whether a request may have found the keys as they were at a revision. */
  const isFresh = ({ call = 0 }: Entry, found: number) =>
    sightings.every(({ ms, revision }) => ms >= call || revision <= found);
  const foundBy = (line: Entry) => (line.revision ?? 0) - Number(hasWritten(line));
  const last = Math.max(...sightings.map(({ revision }) => revision), ...lines.map(({ revision = 0 }) => revision));

  const explains = (states: readonly State[]) =>
    answered.every((line) => {
      const before = states[foundBy(line)];
      return (
        foundBy(line) > 0 && before !== undefined && isSame(execute(before.keys, line, foundBy(line) + 1).answer, line)
      );
    }) && lines.every((line) => line.type !== 'watch' || isWatchRight(line, lines, states));
  const search = (states: readonly State[], unknown: readonly Entry[]): boolean => {
    const revision = states.length;
    const keys = states[revision - 1]?.keys ?? new Map();
    if (revision > last) return explains(states);
    const [writer, second] = answered.filter((line) => hasWritten(line) && line.revision === revision);
    if (writer !== undefined)
      return second === undefined && search([...states, execute(keys, writer, revision)], unknown);
    // Somebody may also have written a key that the history does not describe.
    if (search([...states, { keys, events: [] }], unknown)) return true;
    return unknown.some(
      (line, at) =>
        isFresh(line, revision - 1) && search([...states, execute(keys, line, revision)], unknown.toSpliced(at, 1)),
    );
  };

  const hashes = lines.filter(({ type }) => type === 'hash');
  const differ = (a: Entry, b: Entry) =>
    a.revision === b.revision && a.compactRevision === b.compactRevision && a.hash !== b.hash;
  return (
    !hashes.some((a) => hashes.some((b) => differ(a, b))) &&
    answered.every((line) => isSerializable(line) || isFresh(line, foundBy(line))) &&
    search(
      emptyStates(),
      lines.filter(({ outcome }) => outcome === 'unknown'),
    )
  );
}

function hasWritten(line: Entry): boolean {
  if (line.type === 'txn') return ((line.succeeded ? line.success : line.failure) ?? []).some(hasWritten);
  return line.type === 'put' || (line.deleted ?? 0) > 0;
}

function isSerializable({ type, serializable, success = [], failure = [] }: Entry): boolean {
  return type === 'txn' ? [...success, ...failure].every(isSerializable) : serializable === true;
}

/** Compares two answers. The keys of a range may come in any order, and a key that does not exist has no mod revision. */
function isSame(expected: Entry, told: Entry): boolean {
  const plain = ({ value, modRevision, deleted, kvs, succeeded, success, failure }: Entry): unknown => [
    ...[value, value === null ? undefined : modRevision, deleted, succeeded],
    kvs?.map((kv) => JSON.stringify([kv.key, kv.value, kv.modRevision])).sort(),
    (succeeded ? success : failure)?.map(plain),
  ];
  return isDeepStrictEqual(plain(expected), plain(told));
}

function covers({ key = '', prefix }: Entry, other = ''): boolean {
  return prefix ? other.startsWith(key) : other === key;
}

/** Executes a request. Its changes, if any, get this revision. */
function execute(before: Keys, request: Entry, revision: number): State & { readonly answer: Entry } {
  const keys = new Map(before);
  const events: Entry[] = [];
  const change = (key: string, value: string | null) => {
    const old = keys.get(key);
    const what = value === null ? { type: 'delete' } : { type: 'put', value };
    events.push({ ...what, key, modRevision: revision, ...(old && { prevValue: old.value }) });
    if (value === null) keys.delete(key);
    else keys.set(key, { value, modRevision: revision, createRevision: old?.createRevision ?? revision });
  };
  const holds = ({ key = '', value, modRevision, createRevision }: Entry) => {
    const now = keys.get(key);
    if (value !== undefined) return now?.value === value;
    return modRevision === undefined
      ? (now?.createRevision ?? 0) === createRevision
      : (now?.modRevision ?? 0) === modRevision;
  };
  const answerTo = (part: Entry): Entry => {
    const kvs = [...keys]
      .filter(([key]) => covers(part, key))
      .map(([key, { value, modRevision }]) => ({ key, value, modRevision }));
    if (part.type === 'txn') {
      const succeeded = (part.compare ?? []).every(holds);
      const branch = succeeded ? 'success' : 'failure';
      return { ...part, succeeded, [branch]: part[branch]?.map(answerTo) };
    }
    if (part.type === 'get') return { ...part, ...(part.prefix ? { kvs } : (kvs[0] ?? { value: null })) };
    if (part.type === 'put') change(part.key ?? '', part.value ?? '');
    else for (const { key } of kvs) change(key, null);
    return part.type === 'put' ? part : { ...part, deleted: kvs.length };
  };
  return { answer: answerTo(request), keys, events };
}

/** Returns the events that a watch must get, as one list for each revision. */
function eventsFor(watch: Entry, states: readonly State[]): (readonly Entry[])[] {
  return states
    .slice(watch.startRevision)
    .map(({ events }) => events.filter(({ key }) => covers(watch, key)))
    .filter((events) => events.length > 0);
}

function isWatchRight(watch: Entry, lines: readonly Entry[], states: readonly State[]): boolean {
  const compacted = Math.max(...lines.map(({ compactRevision = 0 }) => compactRevision));
  const isEvent = (event: Entry, told: Entry) =>
    (['type', 'key', 'modRevision'] as const).every((field) => event[field] === told[field]) &&
    (event.type === 'delete' || event.value === told.value) &&
    (!watch.prevKv ||
      event.prevValue === told.prevValue ||
      (told.prevValue === undefined && (told.modRevision ?? 0) <= compacted));
  const due = eventsFor(watch, states);
  let heard = 0;
  for (const { type, revision = 0, events = [] } of lines.filter((line) => line.watch === watch.watch)) {
    if (type === 'progress' && revision < heard) return false;
    if (
      (type === 'progress' || type === 'waited') &&
      (due[0]?.[0]?.modRevision ?? Number.POSITIVE_INFINITY) <= revision
    )
      return false;
    for (const rest = [...events]; rest.length > 0;) {
      const next = due.shift();
      const told = rest.splice(0, next?.length);
      if (!next?.every((event) => told.some((one) => isEvent(event, one)))) return false;
      heard = told[0]?.modRevision ?? 0;
    }
  }
  return true;
}

/** Returns what clients see of a correct cluster. The operations overlap, and `lost` of them have no answer. */
export function smallHistory(seed: number, steps: number, lost: number): readonly Entry[] {
  const random = seededRandom(seed);
  const pick = <T>(...items: readonly T[]) => items[random.below(items.length)] as T; // the index is within the list
  const states = emptyStates();
  const lines: Entry[] = [];
  /** When each revision was created. */
  const times = [0, 0];
  const lostSteps = Array.from({ length: lost }, () => random.below(steps));
  for (let step = 0; step <= steps; step++) {
    const ms = 10 * (step + 2);
    const [key, other] = pick(['a', 'ab'], ['ab', 'b'], ['b', 'a']) as [string, string];
    const put = (key: string): Entry => ({ type: 'put', key, value: `v${step}` });
    const get: Entry = {
      type: 'get',
      ...pick({ key }, { key: 'a', prefix: true }),
      serializable: random.below(3) === 0,
    };
    const now = states.at(-1)?.keys.get(key);
    const condition = pick<Entry>(
      { value: now?.value ?? 'v0' },
      { modRevision: now?.modRevision ?? 0 },
      { createRevision: now?.createRevision ?? 2 },
    );
    const txn = {
      type: 'txn',
      compare: [{ key, ...condition }],
      success: [put(key), pick(put(other), get)],
      failure: [get],
    };
    const writes = [put(key), txn, { type: 'delete', key, prefix: random.below(2) === 0 }];
    const isLost = lostSteps.includes(step);
    const request =
      step === steps
        ? { type: 'get', key: '', prefix: true }
        : pick<Entry>(...writes, ...(isLost ? [] : [put(key), txn, get, get]));
    const found = isSerializable(request) ? 1 + random.below(states.length - 1) : states.length - 1;
    const state = execute(states[found]?.keys ?? new Map(), request, found + 1);
    const isWrite = state.events.length > 0 && !(isLost && random.below(3) === 0);
    if (isWrite) times[states.push(state) - 1] = ms;
    const client = { client: step, call: ms - pick(1, 1, 14), return: ms + pick(1, 1, 14) };
    const answer = isLost
      ? { ...request, outcome: 'unknown' }
      : { ...state.answer, outcome: 'ok', revision: found + Number(isWrite) };
    lines.push({ ...client, ...answer });
  }

  const revision = states.length - 1;
  for (const range of [{ key: 'a', prefix: true }, { key: pick('a', 'b') }]) {
    const watch = `w${lines.length}`;
    const request = {
      type: 'watch',
      watch,
      client: 0,
      at: 0,
      ...range,
      startRevision: 1 + random.below(3),
      prevKv: true,
    };
    lines.push(request);
    for (const due = eventsFor(request, states); due.length > 0;) {
      const events = due.splice(0, pick(1, 2)).flat();
      const heard = events.at(-1)?.modRevision ?? 0;
      const at = (times[heard] ?? 0) + 0.5;
      lines.push({ type: 'events', watch, at, events });
      if (random.below(3) === 0) lines.push({ type: 'progress', watch, at, revision: heard });
    }
    lines.push({ type: 'waited', watch, at: 1000, revision });
  }
  const hashes = ['m1', 'm2'].map((member) => ({
    type: 'hash',
    member,
    at: 1000,
    hash: 7,
    revision,
    compactRevision: 1,
  }));
  return [{ version: 1 }, ...lines, ...hashes];
}
