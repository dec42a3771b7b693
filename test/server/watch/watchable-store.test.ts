import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { watchCreateRequest } from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import { WatchStream } from '../../../src/server/watch/watch-stream.ts';
import { WatchedStore, type Write } from './watched-store.ts';

type Command =
  | { type: 'write'; write: Write }
  | { type: 'compact'; back: number }
  | { type: 'compactSome' }
  | {
      type: 'watch';
      client: number;
      key: string;
      rangeEnd: string;
      back: number | null;
      prevKv: boolean;
      fragment: boolean;
      filters: readonly number[];
    }
  | { type: 'cancel'; client: number; choice: number }
  | { type: 'progress'; client: number }
  | { type: 'tick'; client: number }
  | { type: 'read'; client: number }
  | { type: 'turn' }
  | { type: 'pass'; ms: number }
  | { type: 'step'; choice: number }
  | { type: 'cutOff' }
  | { type: 'install' };

const key = fc.constantFrom('a', 'aa', 'b', 'c');
const rangeEnd = fc.constantFrom('', 'c', '\0');
const client = fc.nat(2);
const write: fc.Arbitrary<Write> = fc.record({
  puts: fc.uniqueArray(key, { maxLength: 4 }),
  deletes: fc.array(fc.record({ key, rangeEnd: fc.constantFrom('', 'b', 'z') }), { maxLength: 1 }),
});
const just = <T extends Command['type']>(type: T) => fc.constant({ type });
const command: fc.Arbitrary<Command> = fc.oneof(
  { weight: 10, arbitrary: fc.record({ type: fc.constant('write' as const), write }) },
  {
    weight: 5,
    arbitrary: fc.record({
      type: fc.constant('watch' as const),
      client,
      key,
      rangeEnd,
      back: fc.option(fc.integer({ min: -3, max: 12 })),
      prevKv: fc.constantFrom(false, false, true),
      fragment: fc.constantFrom(false, false, true),
      filters: fc.constantFrom([], [], [], [0], [1]),
    }),
  },
  { weight: 6, arbitrary: fc.record({ type: fc.constant('step' as const), choice: fc.nat(3) }) },
  { weight: 4, arbitrary: just('turn') },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('pass' as const), ms: fc.nat(20) }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('read' as const), client }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('progress' as const), client }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('tick' as const), client }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('cancel' as const), client, choice: fc.nat(9) }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('compact' as const), back: fc.nat(6) }) },
  { weight: 2, arbitrary: just('compactSome') },
  { weight: 1, arbitrary: just('cutOff') },
  { weight: 1, arbitrary: just('install') },
);

function carryOut(watched: WatchedStore, one: Command): void {
  const of = (index: number) => {
    const found = watched.clients[index];
    if (found === undefined) throw new Error(`no client ${index}`);
    return found;
  };
  const { store } = watched;
  switch (one.type) {
    case 'write':
      watched.write(one.write);
      break;
    case 'compact':
      watched.compact(store.revision - one.back);
      break;
    case 'watch': {
      const startRevision = one.back === null ? 0 : Math.max(1, store.revision - one.back);
      const { prevKv, fragment, filters } = one;
      of(one.client).watch(one.key, one.rangeEnd, { startRevision, prevKv, fragment, filters, progressNotify: true });
      break;
    }
    case 'cancel': {
      const { ids } = of(one.client).checks;
      if (ids.length > 0) of(one.client).stream.cancel(ids[one.choice % ids.length] ?? 0n);
      break;
    }
    case 'progress':
      of(one.client).stream.requestProgress();
      break;
    case 'tick':
      of(one.client).stream.notifyProgress();
      break;
    case 'read':
      of(one.client).read();
      break;
    case 'pass':
      watched.pass(one.ms);
      break;
    case 'step':
      watched.step(one.choice);
      break;
    default:
      watched[one.type]();
  }
}

/** Whether a transaction changes a key twice. Who watches from a compacted revision on learns only of the last change in it. */
function isTwofold({ puts, deletes }: Write): boolean {
  return deletes.some(({ key, rangeEnd }) => puts.some((put) => put === key || (put > key && put < rangeEnd)));
}

describe('every watcher', () => {
  it('gets each event of its keys once and in order, those of a revision together, or is told of its end', async () => {
    await fc.assert(
      fc.property(fc.array(command, { maxLength: 200, size: 'max' }), (commands) => {
        const watched = new WatchedStore({ revisions: 3, bytes: 200, skipsBeyond: 0 });
        // Two of the clients are slow.
        for (const unreadMax of [Number.POSITIVE_INFINITY, 1, 3]) watched.connect(unreadMax);
        for (const one of commands) if (one.type !== 'write' || !isTwofold(one.write)) carryOut(watched, one);
        if (watched.isCutOff) watched.install();
        watched.settle();
        for (const { checks, faults } of watched.clients) {
          checks.finish();
          expect(faults).toEqual([]);
        }
        expect(watched.watchable.slowWatchers).toBe(0);
        expect(watched.watchable.pendingEvents).toBe(0);
      }),
      { numRuns: 20 },
    );
  });
});

const many = { revisions: 1000, bytes: 1 << 20 };

/** Puts each key in a turn of its own. */
function putEach(watched: WatchedStore, ...keys: readonly string[]): void {
  for (const key of keys) {
    watched.write({ puts: [key], deletes: [] });
    watched.turn();
  }
}

describe('a watcher from a past revision', () => {
  it('gets what it has missed in as few responses as possible, and then each write', () => {
    const watched = new WatchedStore({ revisions: 2, bytes: 1000 });
    const client = watched.connect();
    putEach(watched, 'a', 'b', 'a', 'a');
    client.watch('a', '', { startRevision: 2 });
    watched.settle();
    putEach(watched, 'a', 'b');
    expect(client.responses).toEqual(['0 created (5)', '0 a@2 a@4 (5)', '0 a@5 (5)', '0 a@6 (6)']);
  });

  it('gets it all although it is compacted meanwhile', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    putEach(watched, 'a', 'a', 'a', 'a', 'a', 'a');
    client.watch('a', '', { startRevision: 2 });
    watched.turn();
    watched.step();
    watched.compact(7);
    for (let i = 0; i < 10; i++) watched.compactSome();
    watched.settle();
    expect(client.responses).toEqual(['0 created (7)', '0 a@2 a@3 a@4 a@5 a@6 a@7 (7)']);
  });

  it('does not get what another one on the same keys needs', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    putEach(watched, 'a', 'a', 'a');
    for (const startRevision of [2, 3, 4]) client.watch('a', '', { startRevision });
    watched.settle();
    expect(client.responses.slice(3)).toEqual(['0 a@2 a@3 a@4 (4)', '1 a@3 a@4 (4)', '2 a@4 (4)']);
  });

  it('shares the memory of its events with those that need only the later ones', () => {
    const watched = new WatchedStore(many);
    const key = 'a'.repeat(10_000);
    putEach(watched, key, key, key);
    const memory = new Set<ArrayBufferLike>();
    const write = ([, , events]: readonly Uint8Array[]): boolean => {
      if (events !== undefined) memory.add(events.buffer);
      return true;
    };
    for (const startRevision of [2, 3, 4]) {
      const stream = new WatchStream(watched.watchable, { write }, Number.POSITIVE_INFINITY);
      stream.create(watchCreateRequest.create({ key: Buffer.from(key), startRevision }));
    }
    watched.settle();
    expect(watched.watchable.eventsSent).toBe(6);
    expect(memory.size).toBe(1);
  });
});

describe('a compaction', () => {
  it('ends no watcher that has got everything before a burst of changes', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    client.watch('a', 'z', { prevKv: true });
    watched.write({ puts: ['a', 'b', 'c', 'd', 'e'], deletes: [] });
    putEach(watched, 'a');
    watched.compact(3);
    for (let i = 0; i < 10; i++) watched.compactSome();
    watched.settle();
    expect(client.responses).toEqual(['0 created (1)', '0 a@2 b@2 c@2 d@2 e@2 a@3<2 (3)']);
  });

  it('ends no watcher whose client is busy for a moment', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect(2);
    client.watch('a');
    putEach(watched, 'a', 'a', 'a', 'a');
    expect(client.responses).toEqual(['0 created (1)', '0 a@2 (2)']);
    watched.compact(5);
    for (let i = 0; i < 10; i++) watched.compactSome();
    watched.settle();
    expect(client.responses.slice(2)).toEqual(['0 a@3 a@4 a@5 (5)']);
  });

  it('takes nothing of its own revision from a watcher', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect(2);
    client.watch('a');
    putEach(watched, 'a');
    watched.write({ deletes: [{ key: 'a', rangeEnd: '\0' }], puts: ['a'] });
    watched.turn();
    watched.compact(3);
    for (let i = 0; i < 10; i++) watched.compactSome();
    watched.settle();
    expect(client.responses.slice(2)).toEqual(['0 -a@3 a@3 (3)']);
  });

  it('ends the watchers of a client that does not read, once much waits for it', { tags: 'slow' }, () => {
    const watched = new WatchedStore(many);
    const client = watched.connect(1);
    client.watch('a');
    const putMegabyte = (): void => {
      const txn = watched.store.beginWrite();
      txn.put(Buffer.from('a'), new Uint8Array(1 << 20), 0n);
      txn.end();
      watched.turn();
    };
    for (let i = 0; i < 40; i++) {
      putMegabyte();
      putMegabyte();
      watched.store.compact(watched.store.revision);
      watched.turn();
      while (watched.step());
    }
    const ended = client.responses.findIndex((response) => response.includes('canceled'));
    expect(client.responses.slice(ended)).toEqual(['0 canceled compact 21 (0)']);
  });

  it('ends nobody who had come in time, as long as clients read now and then', async () => {
    const others = command.filter(({ type }) => type !== 'cutOff' && type !== 'install');
    await fc.assert(
      fc.property(fc.array(others, { maxLength: 200, size: 'max' }), (commands) => {
        const watched = new WatchedStore({ revisions: 3, bytes: 200, skipsBeyond: 0 });
        for (const unreadMax of [Number.POSITIVE_INFINITY, 1, 3]) watched.connect(unreadMax);
        for (const one of commands) {
          const isLate = one.type === 'watch' && watched.store.revision - (one.back ?? 0) <= watched.compactRevision;
          if (!isLate) carryOut(watched, one);
        }
        watched.settle();
        for (const { checks, faults, responses } of watched.clients) {
          checks.finish();
          expect(faults).toEqual([]);
          expect(responses.filter((response) => response.includes('compact'))).toEqual([]);
        }
      }),
      { numRuns: 20 },
    );
  });
});

describe('a watcher far back in a history of other keys', () => {
  it.each([
    ['a key', 'q', ''],
    ['a range', 'q', 'r'],
    ['all keys from one on', 'p', '\0'],
  ])('gets the events of %s without reading that history', (_, key, rangeEnd) => {
    const watched = new WatchedStore(many, 128);
    const noise = (): void => putEach(watched, ...Array.from({ length: 1500 }, (_, i) => `a${i}`));
    noise();
    watched.write({ puts: ['a', 'q'], deletes: [] });
    noise();
    watched.write({ puts: [], deletes: [{ key: 'q', rangeEnd: '' }] });
    noise();
    const client = watched.connect();
    client.watch(key, rangeEnd, { startRevision: 1 });
    watched.turn();
    let steps = 0;
    while (watched.step()) steps++;
    expect(client.responses).toEqual(['0 created (4503)', '0 q@1502 -q@3003 (4503)']);
    expect(steps).toBeLessThan(10);
  });
});

describe('a key that a transaction deletes and creates again', () => {
  it('has had nothing before its creation', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    client.watch('a', '', { prevKv: true });
    putEach(watched, 'a');
    watched.write({ deletes: [{ key: 'a', rangeEnd: '\0' }], puts: ['a'] });
    watched.settle();
    expect(client.responses.slice(2)).toEqual(['0 -a@3<2 a@3 (3)']);
  });
});

describe('a snapshot', () => {
  it('ends no watcher that had seen everything, even if the snapshot is compacted', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    client.watch('quiet');
    client.watch('a');
    client.watch('future', '', { startRevision: 100 });
    putEach(watched, 'a', 'b', 'b');
    watched.cutOff();
    putEach(watched, 'b', 'a', 'quiet');
    watched.compact(5);
    watched.install();
    watched.settle();
    expect(client.responses.slice(3)).toEqual(['1 a@2 (2)', '1 a@6 (7)', '0 quiet@7 (7)']);
  });

  it('ends those that need revisions which it no longer has', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    client.watch('a');
    watched.cutOff();
    putEach(watched, 'a', 'a', 'a');
    watched.compact(4);
    watched.install();
    watched.settle();
    expect(client.responses).toEqual(['0 created (1)', '0 canceled compact 4 (0)']);
  });
});

describe('the writes of one turn', () => {
  it('come together, and count as progress only then', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    client.watch('a');
    for (const key of ['a', 'a']) watched.write({ puts: [key], deletes: [] });
    expect(client.responses).toEqual(['0 created (1)']);
    client.stream.requestProgress();
    expect(client.responses.slice(1)).toEqual(['0 a@2 a@3 (3)', '-1 (3)']);
  });
});

describe('a member that stops', () => {
  it('sends the events that are due', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    client.watch('a');
    watched.write({ puts: ['a'], deletes: [] });
    watched.watchable.stop();
    expect(client.responses).toEqual(['0 created (1)', '0 a@2 (2)']);
  });

  it.each([
    ['few events are due', ['a'], []],
    ['more events are due than it sends at once', ['a', 'b', 'c', 'd'], []],
    ['it applies another entry', [], ['a']],
  ])('tells of no progress beyond the events that it has sent if %s', (_, before, after) => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    client.watch('a', 'z', { progressNotify: true });
    watched.write({ puts: before, deletes: [] });
    watched.watchable.stop();
    watched.write({ puts: after, deletes: [] });
    client.stream.requestProgress();
    client.stream.notifyProgress();
    client.stream.notifyProgress();
    watched.settle();
    expect(client.faults).toEqual([]);
  });
});

describe('a large transaction', () => {
  it('comes whole, and counts as progress only then', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect();
    client.watch('a', 'z');
    watched.write({ puts: ['a', 'b', 'c', 'd', 'e'], deletes: [] });
    client.stream.requestProgress();
    watched.turn();
    watched.step();
    client.stream.requestProgress();
    expect(client.responses).toEqual(['0 created (1)']);
    watched.settle();
    client.stream.requestProgress();
    expect(client.responses.slice(1)).toEqual(['0 a@2 b@2 c@2 d@2 e@2 (2)', '-1 (2)']);
  });

  it('comes in fragments to a watcher that allows it', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect(Number.POSITIVE_INFINITY, 50);
    client.watch('a', 'z', { fragment: true });
    client.watch('a', 'z');
    watched.write({ puts: ['a', 'b', 'c', 'd', 'e'], deletes: [] });
    watched.settle();
    expect(client.responses.slice(2)).toEqual([
      '0 fragment a@2 b@2 (2)',
      '0 fragment c@2 d@2 (2)',
      '0 e@2 (2)',
      '1 a@2 b@2 c@2 d@2 e@2 (2)',
    ]);
  });

  it('comes in fragments to a watcher that has got the one before', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect(Number.POSITIVE_INFINITY, 50);
    for (const puts of [
      ['a', 'b'],
      ['a', 'b', 'c'],
    ])
      watched.write({ puts, deletes: [] });
    client.watch('a', 'z', { startRevision: 2 });
    client.watch('a', 'z', { startRevision: 3, fragment: true });
    watched.settle();
    expect(client.responses.slice(2)).toEqual(['0 a@2 b@2 a@3 b@3 c@3 (3)', '1 fragment a@3 b@3 (3)', '1 c@3 (3)']);
  });
});

describe('a slow client', () => {
  it('is told the progress of its last watcher, even if that of the first fills its stream', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect(1);
    for (const key of ['a', 'b']) client.watch(key, '', { progressNotify: true });
    watched.settle();
    client.stream.notifyProgress();
    expect(client.responses.slice(2)).toEqual(['0 (1)', '1 (1)']);
  });

  it('makes nobody else wait, and reads again what it could not take', () => {
    const watched = new WatchedStore(many);
    const slow = watched.connect(2);
    const fast = watched.connect();
    for (const client of [slow, fast]) client.watch('a');
    putEach(watched, 'a', 'a', 'a', 'a');
    watched.turn();
    expect(fast.responses.slice(1)).toEqual(['0 a@2 (2)', '0 a@3 (3)', '0 a@4 (4)', '0 a@5 (5)']);
    expect(slow.responses.slice(1)).toEqual(['0 a@2 (2)']);
    expect(watched.watchable).toMatchObject({ watchers: 2, slowWatchers: 1, pendingEvents: 0, eventsSent: 5 });
    watched.settle();
    expect(slow.responses.slice(2)).toEqual(['0 a@3 a@4 a@5 (5)']);
  });

  it('gets more events in each response when it takes long to read one for every watcher', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect(64);
    for (let i = 0; i < 64; i++) client.watch('a');
    watched.turn();
    const putAndRead = (): readonly string[] => {
      const before = client.responses.length;
      putEach(watched, 'a');
      watched.pass(10);
      client.read();
      while (watched.step());
      return client.responses.slice(before).filter((response) => response.startsWith('0 '));
    };
    // The client takes 10 ms for 64 responses. So its watchers rest for 80 ms after each.
    const responses = Array.from({ length: 11 }, putAndRead).flat();
    expect(responses).toEqual(['0 a@2 a@3 (3)', '0 a@4 a@5 a@6 a@7 a@8 a@9 a@10 a@11 a@12 (12)']);
  });

  it('gets no single events in between, even if there is room for those of some watchers', () => {
    const watched = new WatchedStore(many);
    const client = watched.connect(128);
    for (let i = 0; i < 192; i++) client.watch('a');
    watched.settle();
    client.responses.length = 0;
    for (let i = 0; i < 21; i++) {
      putEach(watched, 'a');
      watched.turn();
      watched.pass(10);
      client.read();
      while (watched.step());
    }
    // Reading 192 responses takes 15 ms, so that each watcher rests for the longest time of 100 ms.
    const first = client.responses.filter((response) => response.startsWith('0 '));
    expect(first).toEqual(['0 a@2 (2)', '0 a@3 a@4 a@5 a@6 a@7 a@8 a@9 a@10 a@11 a@12 a@13 (13)']);
    watched.settle();
    expect(client.faults).toEqual([]);
  });
});
