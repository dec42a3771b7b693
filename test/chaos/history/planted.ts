/** Histories in which a cluster breaks one promise, each appended to what a correct cluster did before. */
import type { FailureCode } from '../../../src/chaos/history/verdict.ts';
import type { Line } from './model.ts';

/** Where a history ends: the time in milliseconds, and the last revision. */
export interface End {
  readonly ms: number;
  readonly revision: number;
}

/** Returns the lines that break the promise. */
type Planted = (end: End) => readonly Line[];

let client = 0;

/** An operation that takes 1 ms, this many milliseconds after the end. */
function at({ ms }: End, afterMs: number, operation: Line): Line {
  return { client: ++client % 7, call: ms + afterMs, return: ms + afterMs + 1, outcome: 'ok', ...operation };
}

const put = (key: string, value: string, revision: number): Line => ({ type: 'put', key, value, revision });

export const planted: readonly (readonly [FailureCode, string, Planted])[] = [
  [
    'stale-answer',
    'a read is answered from the past',
    (end) => [at(end, 1, { type: 'get', key: 'z', value: null, revision: end.revision - 1 })],
  ],
  [
    'wrong-answer',
    'a read returns what was overwritten',
    (end) => [
      at(end, 1, put('z', '1', end.revision + 1)),
      at(end, 3, put('z', '2', end.revision + 2)),
      at(end, 5, { type: 'get', key: 'z', value: '1', modRevision: end.revision + 1, revision: end.revision + 2 }),
    ],
  ],
  [
    'wrong-answer',
    'a read of a range returns what was overwritten',
    (end) => [
      at(end, 1, put('z', '1', end.revision + 1)),
      at(end, 3, put('z', '2', end.revision + 2)),
      at(end, 5, {
        type: 'get',
        key: 'y',
        rangeEnd: '\0',
        kvs: [{ key: 'z', value: '1', modRevision: end.revision + 1 }],
        revision: end.revision + 2,
      }),
    ],
  ],
  [
    'wrong-answer',
    'a read of a range returns a key outside it',
    (end) => [
      at(end, 1, put('z', '1', end.revision + 1)),
      at(end, 3, {
        ...{ type: 'get', key: 'x', rangeEnd: 'y' },
        kvs: [{ key: 'z', value: '1', modRevision: end.revision + 1 }],
        revision: end.revision + 1,
      }),
    ],
  ],
  [
    'wrong-answer',
    'a delete removed more keys than there were',
    (end) => [
      at(end, 1, put('z', '1', end.revision + 1)),
      at(end, 3, { type: 'delete', key: 'y', rangeEnd: '\0', deleted: 2, revision: end.revision + 2 }),
    ],
  ],
  [
    'wrong-answer',
    'half of a transaction is missing',
    (end) => [
      at(end, 1, {
        type: 'txn',
        success: ['y', 'z'].map((key) => ({ type: 'put', key, value: '1' })),
        succeeded: true,
        revision: end.revision + 1,
      }),
      at(end, 3, {
        type: 'get',
        key: 'y',
        rangeEnd: '\0',
        kvs: [{ key: 'z', value: '1', modRevision: end.revision + 1 }],
        revision: end.revision + 1,
      }),
    ],
  ],
  [
    'wrong-answer',
    'half of a transaction without an answer is missing',
    (end) => [
      at(end, 1, {
        type: 'txn',
        success: ['y', 'z'].map((key) => ({ type: 'put', key, value: '1' })),
        outcome: 'unknown',
      }),
      at(end, 3, { type: 'get', key: 'z', value: '1', modRevision: end.revision + 1, revision: end.revision + 1 }),
      at(end, 5, { type: 'get', key: 'y', value: null, revision: end.revision + 1 }),
    ],
  ],
  [
    'wrong-answer',
    'a transaction succeeds on a false condition',
    (end) => [
      at(end, 1, put('z', '1', end.revision + 1)),
      at(end, 3, {
        type: 'txn',
        compare: [{ key: 'z', modRevision: end.revision }],
        success: [{ type: 'put', key: 'z', value: '2' }],
        succeeded: true,
        revision: end.revision + 2,
      }),
    ],
  ],
  [
    'wrong-answer',
    'a transaction fails although its condition is true',
    (end) => [
      at(end, 1, put('z', '1', end.revision + 1)),
      at(end, 3, {
        type: 'txn',
        compare: [{ key: 'z', value: '1' }],
        success: [{ type: 'put', key: 'z', value: '2' }],
        succeeded: false,
        revision: end.revision + 1,
      }),
    ],
  ],
  [
    'wrong-answer',
    'a delete removes a key that does not exist',
    (end) => [at(end, 1, { type: 'delete', key: 'z', deleted: 1, revision: end.revision + 1 })],
  ],
  [
    'unwritten-value',
    'a write takes effect although it failed',
    (end) => [
      at(end, 1, { type: 'put', key: 'z', value: '1', outcome: 'failed' }),
      at(end, 3, { type: 'get', key: 'z', value: '1', modRevision: end.revision + 1, revision: end.revision + 1 }),
    ],
  ],
  [
    'unwritten-value',
    'a key is gone that nobody deleted',
    (end) => [
      at(end, 1, put('z', '1', end.revision + 1)),
      { type: 'watch', watch: 'gone', client: 1, at: end.ms + 3, key: 'z', startRevision: end.revision + 2 },
      {
        ...{ type: 'events', watch: 'gone', at: end.ms + 5 },
        events: [{ type: 'delete', key: 'z', modRevision: end.revision + 2 }],
      },
      at(end, 7, put('y', '1', end.revision + 3)),
    ],
  ],
  [
    'revision-reused',
    'two writes get one revision',
    (end) => [at(end, 1, put('y', '1', end.revision + 1)), at(end, 1, put('z', '1', end.revision + 1))],
  ],
  [
    'write-lost',
    'an acknowledged write is gone',
    (end) => [
      at(end, 1, put('z', '1', end.revision + 1)),
      at(end, 3, { type: 'get', key: 'z', value: null, revision: end.revision + 1 }),
    ],
  ],
  ...watchPlants(),
  [
    'lease-ended-early',
    'a key goes before its lease has run out',
    (end) => [
      at(end, 1, { type: 'grant', lease: 'planted', ttl: 10 }),
      at(end, 3, { ...put('z', '1', end.revision + 1), lease: 'planted' }),
      at(end, 5000, { type: 'get', key: 'z', value: null, revision: end.revision + 2 }),
    ],
  ],
  [
    'lease-ended-early',
    'a lease cannot be renewed in time',
    (end) => [
      at(end, 1, { type: 'grant', lease: 'planted', ttl: 10 }),
      at(end, 9000, { type: 'keepAlive', lease: 'planted', ttl: 0 }),
    ],
  ],
  [
    'lease-ended-late',
    'a key outlives its lease',
    (end) => [
      at(end, 1, { type: 'grant', lease: 'planted', ttl: 10 }),
      at(end, 3, { ...put('z', '1', end.revision + 1), lease: 'planted' }),
      at(end, 19_000, put('other', '1', end.revision + 2)),
      at(end, 20_000, { type: 'get', key: 'z', value: '1', revision: end.revision + 2 }),
    ],
  ],
  [
    'lock-shared',
    'two clients hold a lock',
    (end) => [grant(end), lock(end, 1, 11), lock(end, 3, 12), unlock(end, 5, 11)],
  ],
  [
    'lock-order',
    'a client gets a lock before another that came first',
    (end) => [grant(end), { ...lock(end, 1, 11), return: end.ms + 10 }, lock(end, 3, 12)],
  ],
  [
    'lock-fencing',
    'a holder has a lower create revision than the one before',
    (end) => [grant(end), lock(end, 1, 12), unlock(end, 3, 12), lock(end, 5, 11)],
  ],
  [
    'wrong-answer',
    'a client writes although another one has its lock now',
    (end) => [
      { ...grant(end), ttl: 5 },
      { ...lock(end, 1, end.revision + 1), key: 'l/1', revision: end.revision + 1 },
      { ...lock(end, 9000, end.revision + 3), key: 'l/2', revision: end.revision + 3 },
      at(end, 9002, {
        type: 'txn',
        compare: [{ key: 'l/1', createRevision: end.revision + 1 }],
        success: [{ type: 'put', key: 'z', value: '1' }],
        succeeded: true,
        revision: end.revision + 4,
      }),
    ],
  ],
  [
    'hash-differs',
    'members hold different keys',
    ({ ms, revision }) =>
      [1, 2].map((hash) => ({ type: 'hash', member: `etcd${hash}`, at: ms, hash, revision, compactRevision: -1 })),
  ],
];

function grant(end: End): Line {
  return at(end, 0, { type: 'grant', lease: 'planted', ttl: 60 });
}

function lock(end: End, afterMs: number, createRevision: number): Line {
  return at(end, afterMs, { type: 'lock', name: 'l', lease: 'planted', createRevision });
}

function unlock(end: End, afterMs: number, createRevision: number): Line {
  return at(end, afterMs, { type: 'unlock', name: 'l', createRevision });
}

interface Message {
  readonly type: string;
  readonly events?: readonly Line[];
  readonly revision?: number;
}

/** Writes to some keys, and changes what a watch of them is told. */
function watched(change: (messages: readonly Message[], end: End) => readonly Message[]): Planted {
  return (end) => {
    const { ms, revision } = end;
    const event = (key: string, value: string, after: number, prevValue?: string): Line => ({
      ...{ type: 'put', key, value, modRevision: revision + after },
      ...(prevValue !== undefined && { prevValue }),
    });
    const messages = [
      [event('z1', '1', 1)],
      [event('z2', '2', 2)],
      [event('z1', '3', 3, '1')],
      [event('z1', '4', 4, '3'), event('z2', '4', 4, '2')],
    ].map((events) => ({ type: 'events', events }));
    const both = ['z1', 'z2'].map((key) => ({ type: 'put', key, value: '4' }));
    return [
      at(end, 1, put('z1', '1', revision + 1)),
      at(end, 1, put('z2', '2', revision + 2)),
      at(end, 1, put('z1', '3', revision + 3)),
      at(end, 1, { type: 'txn', success: both, succeeded: true, revision: revision + 4 }),
      at(end, 1, put('y', '5', revision + 5)),
      {
        ...{ type: 'watch', watch: 'planted', client: 1, at: ms, key: 'z', prefix: true, prevKv: true },
        startRevision: revision + 1,
      },
      ...change(messages, end).map((message, place) => ({ ...message, watch: 'planted', at: ms + 5 + place })),
    ];
  };
}

/** Returns a copy of the messages in which some have other events. */
function withEvents(
  messages: readonly Message[],
  place: number,
  change: (events: readonly Line[]) => readonly Line[],
): readonly Message[] {
  return messages.map((message, at) => (at === place ? { ...message, events: change(message.events ?? []) } : message));
}

function watchPlants(): (typeof planted)[number][] {
  return [
    [
      'watch-foreign-event',
      'a watch hears of another key',
      watched((messages, { revision }) => [
        ...messages,
        { type: 'events', events: [{ type: 'put', key: 'y', value: '5', modRevision: revision + 5 }] },
      ]),
    ],
    [
      'watch-order',
      'a watch hears of the second change last',
      watched(([a, b, c, d]) => [a, c, b, d].flatMap((one) => one ?? [])),
    ],
    [
      'watch-repeated-event',
      'a watch hears of a change twice',
      watched(([a, b, ...rest]) => [a, b, b, ...rest].flatMap((one) => one ?? [])),
    ],
    [
      'watch-split-revision',
      'a watch hears of a transaction in two parts',
      watched((messages) => [
        ...withEvents(messages, 3, (events) => events.slice(0, 1)),
        ...withEvents(messages, 3, (events) => events.slice(1)).slice(3),
      ]),
    ],
    ['watch-missing-event', 'a watch does not hear of a change', watched((messages) => messages.toSpliced(1, 1))],
    [
      'watch-missing-event',
      'a watch hears of half a transaction',
      watched((messages) => withEvents(messages, 3, (events) => events.slice(1))),
    ],
    [
      'watch-missing-event',
      'a watch hears of nothing more',
      watched((messages, { revision }) => [...messages.slice(0, 2), { type: 'waited', revision: revision + 4 }]),
    ],
    ['watch-skipped-start', 'a watch begins too late', watched((messages) => messages.slice(1))],
    [
      'watch-early-progress',
      'a watch is told too early that it has everything',
      watched((messages, { revision }) => messages.toSpliced(1, 0, { type: 'progress', revision: revision + 2 })),
    ],
    [
      'watch-wrong-event',
      'a watch hears of another value',
      watched((messages) => withEvents(messages, 1, (events) => events.map((event) => ({ ...event, value: 'other' })))),
    ],
    [
      'watch-wrong-previous',
      'a watch is told that there was something else before',
      watched((messages) => withEvents(messages, 2, (events) => events.map((event) => ({ ...event, prevValue: '2' })))),
    ],
    [
      'watch-wrong-previous',
      'a watch is told that there was nothing before',
      watched((messages) => withEvents(messages, 2, (events) => events.map(({ prevValue: _, ...event }) => event))),
    ],
  ];
}
