/** v3lockpb: the messages of the Lock service. */
import { headerField } from './etcdserverpb-header.ts';
import { bytes, int64, type MessageOf, message, single } from './table.ts';

export const lockRequest = message('LockRequest', {
  name: single(1, 'name', bytes),
  lease: single(2, 'lease', int64),
});
export type LockRequest = MessageOf<typeof lockRequest>;

export const lockResponse = message('LockResponse', {
  header: headerField,
  /** The key that exists as long as the lock is held. Unlock takes it. */
  key: single(2, 'key', bytes),
});
export type LockResponse = MessageOf<typeof lockResponse>;

export const unlockRequest = message('UnlockRequest', { key: single(1, 'key', bytes) });
export type UnlockRequest = MessageOf<typeof unlockRequest>;

export const unlockResponse = message('UnlockResponse', { header: headerField });
export type UnlockResponse = MessageOf<typeof unlockResponse>;
