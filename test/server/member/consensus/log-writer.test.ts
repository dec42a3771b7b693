import { expect, it } from 'vitest';
import {
  emptyConfState,
  emptyHardState,
  type HardState,
  messageType,
  newMessage,
} from '../../../../src/etcd/proto/raftpb.ts';
import { LogWriter } from '../../../../src/server/member/consensus/log-writer.ts';
import { MemoryStorage } from '../../../../src/server/raft/log/storage.ts';
import { localAppendThread } from '../../../../src/server/raft/types.ts';

it('writes the known commit index before the leader sends a snapshot, because a snapshot of its own may rely on it', () => {
  const done: string[] = [];
  const written = (state: HardState | null): string => `${state?.commit} is committed`;
  const writer = new LogWriter(emptyHardState, {
    wal: { isCongested: () => false, save: (state) => done.push(written(state)) },
    storage: new MemoryStorage(),
    installing: () => undefined,
    install: async ({ metadata }, state) => void done.push(`installs ${metadata.index}, ${written(state)}`),
    installed: () => undefined,
    deliver: () => undefined,
    saved: () => undefined,
    failed: (error) => done.push(error.message),
  });
  const append = { term: 2, vote: 1n };
  const metadata = { index: 20, term: 2, confState: emptyConfState };
  writer.append(newMessage(messageType.storageAppend, 1n, localAppendThread, { ...append, commit: 5 }));
  done.length = 0;
  writer.append(newMessage(messageType.storageAppend, 1n, localAppendThread, { ...append, commit: 9 }));
  expect(done).toEqual([]);
  const snapshot = { data: null, metadata };
  writer.append(newMessage(messageType.storageAppend, 1n, localAppendThread, { ...append, commit: 20, snapshot }));
  expect(done).toEqual(['9 is committed', 'installs 20, 20 is committed']);
});
