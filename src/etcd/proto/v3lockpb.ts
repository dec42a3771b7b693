/** v3lockpb: the messages of the Lock service. */
import { headerField } from './etcdserverpb-header.ts';
import { bytes, int64, message, single } from './table.ts';

export const lockRequest = message('LockRequest', {
  name: single(1, 'name', bytes),
  lease: single(2, 'lease', int64),
});

export const lockResponse = message('LockResponse', {
  header: headerField,
  /** The key that exists as long as the lock is held. Unlock takes it. */
  key: single(2, 'key', bytes),
});

export const unlockRequest = message('UnlockRequest', { key: single(1, 'key', bytes) });

export const unlockResponse = message('UnlockResponse', { header: headerField });
