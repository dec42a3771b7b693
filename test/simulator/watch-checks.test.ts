/** The checks of watches notice what must not happen. */
import { describe, expect, it } from 'vitest';
import { watchCreateRequest, watchResponse } from '../../src/etcd/proto/etcdserverpb-watch.ts';
import { eventType } from '../../src/etcd/proto/mvccpb.ts';
import { WatchChecks, type WatchedHistory } from './checks/watch-checks.ts';
import { KeyHistory } from './model/key-history.ts';

const keys = new KeyHistory();
const version = { value: '', createRevision: 2, version: 1, lease: 0n };
keys.change(2, 'a', { ...version, modRevision: 2 });
keys.change(3, 'a', { ...version, modRevision: 3, version: 2 });
keys.change(3, 'b', { ...version, modRevision: 3, createRevision: 3 });
keys.change(4, 'a', null);

type Response = readonly number[] | { readonly progress: number };

const faultsOf = (...responses: readonly Response[]) =>
  faultsIn({ changes: keys.changes, compactRevision: -1 }, ...responses);

/** Returns what is wrong with a stream that sends these changes, by their places in the history, one response after another. */
function faultsIn(history: WatchedHistory, ...responses: readonly Response[]): readonly string[] {
  const faults: string[] = [];
  const checks = new WatchChecks(history, (fault) => faults.push(fault));
  const headerOf = (revision: number) => ({ clusterId: 0n, memberId: 0n, revision, raftTerm: 0 });
  checks.asks(watchCreateRequest.create({ key: Buffer.from('a'), rangeEnd: Buffer.from('z') }));
  checks.receive(watchResponse.create({ header: headerOf(1), created: true }));
  for (const response of responses) {
    if ('progress' in response) {
      checks.receive(watchResponse.create({ header: headerOf(response.progress) }));
      continue;
    }
    const events = response.flatMap((place) => {
      const change = history.changes[place];
      if (change === undefined) return [];
      const { createRevision, lease, ...rest } = change.version ?? { ...version, createRevision: 0, version: 0 };
      const kv = { ...rest, createRevision, lease, modRevision: change.revision };
      return {
        type: change.version === null ? eventType.delete : eventType.put,
        kv: { ...kv, key: Buffer.from(change.key), value: Buffer.alloc(0) },
        prevKv: null,
      };
    });
    checks.receive(watchResponse.create({ header: headerOf(4), events }));
  }
  checks.finish();
  return faults;
}

describe('the checks of a stream', () => {
  it('find nothing wrong with a good one', () => {
    expect(faultsOf([0], { progress: 2 }, [1, 2], [3], { progress: 4 })).toEqual([]);
    expect(faultsOf([0, 1, 2, 3])).toEqual([]);
  });

  it('notice a missing event, a doubled one, a revision in parts, and progress that comes too early', () => {
    expect(faultsOf([0], [3])[0]).toMatch(/^watcher 0 got 4 -a instead of 3 a=/);
    expect(faultsOf([0], [1, 2])).toEqual(['watcher 0 never got revision 4']);
    expect(faultsOf([0], [0], [1, 2], [3])[0]).toMatch(/^watcher 0 got 2 a=.* instead of 3 a=/);
    expect(faultsOf([0], [1], [2], [3])).toEqual(['watcher 0 got revision 3 in parts']);
    expect(faultsOf([0], { progress: 3 }, [1, 2], [3])).toEqual([
      'watcher 0 was told of revision 3 before it got revision 3',
    ]);
  });

  it('know that a compaction keeps only the last change of a key in a revision', () => {
    const twice = new KeyHistory();
    twice.change(2, 'a', { ...version, modRevision: 2 });
    twice.change(2, 'b', null);
    twice.change(2, 'a', null);
    const { changes } = twice;
    expect(faultsIn({ changes, compactRevision: 2 }, [1, 2])).toEqual([]);
    expect(faultsIn({ changes, compactRevision: 2 }, [0, 1, 2])).toEqual([]);
    expect(faultsIn({ changes, compactRevision: 2 }, [2])[0]).toBe('watcher 0 got 2 -a instead of 2 -b');
    expect(faultsIn({ changes, compactRevision: 1 }, [1, 2])[0]).toMatch(/^watcher 0 got 2 -b instead of 2 a=/);
  });
});
