/** Locks whose clients come, leave and lose their leases in any order, compared with a model: a queue of leases. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Result } from '../../../src/base/result.ts';
import type { TxnRequestMessage } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import type { ApiError, EtcdApi, KvWatch } from '../../../src/server/concurrency/etcd-api.ts';
import { type HeldLock, lock } from '../../../src/server/concurrency/lock.ts';
import { type LocalEtcd, settled, startLocalEtcd } from '../../support/member/local-etcd.ts';

let etcd: LocalEtcd;
let api: EtcdApi;
beforeAll(async () => {
  etcd = await startLocalEtcd();
  ({ api } = etcd);
});
afterAll(() => etcd.close());

/** One request for the lock. */
class Attempt {
  readonly lease: bigint;
  outcome: Result<HeldLock, ApiError> | null = null;
  readonly #controller = new AbortController();

  constructor(name: Uint8Array, lease: bigint, through = api) {
    this.lease = lease;
    void lock(through, name, lease, this.#controller.signal).then((outcome) => {
      this.outcome = outcome;
    });
  }

  leave(): void {
    this.#controller.abort();
  }
}

/** A member whose deletions wait until they are released. */
class SlowToDelete implements EtcdApi {
  readonly #api: EtcdApi;
  readonly #released: Promise<void>;
  release: () => void = () => {};

  constructor(api: EtcdApi) {
    this.#api = api;
    this.#released = new Promise((done) => {
      this.release = done;
    });
  }

  readonly call: EtcdApi['call'] = async (path, request, options) => {
    const [operation] = 'success' in request ? ((request as Partial<TxnRequestMessage>).success ?? []) : [];
    if (operation?.requestDeleteRange != null) await this.#released;
    return this.#api.call(path, request, options);
  };

  watch(...request: Parameters<EtcdApi['watch']>): KvWatch {
    return this.#api.watch(...request);
  }
}

describe('a lock', () => {
  it('is held by the first in the queue, whoever leaves it or dies', async () => {
    const command = fc.record({ type: fc.constantFrom('lock', 'lock', 'unlock', 'leave', 'revoke'), at: fc.nat(3) });
    let names = 0;
    await fc.assert(
      fc.property(fc.array(command, { maxLength: 20 }), async (commands) => {
        const name = Buffer.from(`lock${names++}`);
        const queue: Attempt[] = [];
        for (const { type, at } of commands) {
          const attempt = queue[at];
          if (type === 'lock') queue.push(new Attempt(name, await etcd.grant()));
          else if (attempt === undefined) continue;
          else if (type === 'revoke') {
            await api.call('/etcdserverpb.Lease/LeaseRevoke', { id: attempt.lease });
            queue.splice(at, 1);
          } else if (type === 'leave' && at > 0) {
            attempt.leave();
            queue.splice(at, 1);
          } else if (type === 'unlock' && at === 0 && attempt.outcome?.ok === true) {
            await api.call('/etcdserverpb.KV/DeleteRange', { key: attempt.outcome.value.key });
            queue.shift();
          }
          await settled();
          expect(queue.map(({ outcome }) => outcome?.ok ?? 'waits')).toEqual(queue.map((_, i) => i === 0 || 'waits'));
        }
      }),
      { numRuns: 40 },
    );
  });

  it.each(['waits', 'holds the lock'])(
    'stays with a client that asks again through another member, and %s',
    async (state) => {
      const name = Buffer.from(`again, ${state}`);
      const holder = new Attempt(name, await etcd.grant());
      await settled();
      const slow = new SlowToDelete(api);
      const first = new Attempt(name, await etcd.grant(), slow);
      await settled();
      first.leave(); // Its member cleans up late.
      const unlock = () => api.call('/etcdserverpb.Lease/LeaseRevoke', { id: holder.lease });
      if (state !== 'waits') await unlock();
      const second = new Attempt(name, first.lease);
      await settled();
      slow.release();
      await settled();
      if (state === 'waits') await unlock();
      await settled();
      expect(second.outcome?.ok).toBe(true);
      const next = new Attempt(name, await etcd.grant());
      await settled();
      expect(next.outcome).toBe(null);
      second.leave();
      await api.call('/etcdserverpb.Lease/LeaseRevoke', { id: second.lease });
    },
  );

  it('tells a client whose lease has ended while it waited', async () => {
    const name = Buffer.from('expired');
    const [holder, dead] = [new Attempt(name, await etcd.grant()), new Attempt(name, await etcd.grant())];
    await settled();
    await api.call('/etcdserverpb.Lease/LeaseRevoke', { id: dead.lease });
    await api.call('/etcdserverpb.Lease/LeaseRevoke', { id: holder.lease });
    await settled();
    expect(dead.outcome).toEqual({ ok: false, error: { code: 2, message: 'mutex: session is expired' } });
  });

  it('is free at once when a client leaves that has no lease of its own', async () => {
    for (let turns = 0; ; turns++) {
      const name = Buffer.from(`left after ${turns}`);
      const left = new Attempt(name, 0n);
      for (let turn = 0; turn < turns; turn++) await new Promise((done) => setImmediate(done));
      if (left.outcome !== null) break; // it has the answer, so it has not left before
      left.leave();
      await settled();
      const next = new Attempt(name, await etcd.grant());
      await settled();
      // A member that stops ends such calls, too. Their clients are still listening.
      expect([left.outcome, next.outcome], String(name)).toMatchObject([{ ok: false }, { ok: true }]);
    }
  });
});
