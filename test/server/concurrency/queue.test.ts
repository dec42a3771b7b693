/** What locks and elections promise to a client that asks more than once with one lease, at members that are slow in any way. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { campaign } from '../../../src/server/concurrency/election.ts';
import type { EtcdApi } from '../../../src/server/concurrency/etcd-api.ts';
import { lock } from '../../../src/server/concurrency/lock.ts';
import { type LocalEtcd, settled, startLocalEtcd } from '../../support/member/local-etcd.ts';
import { sweep } from '../../support/sweep.ts';

let etcd: LocalEtcd;
beforeAll(async () => {
  etcd = await startLocalEtcd();
});
afterAll(() => etcd.close());

type Recipe = (api: EtcdApi, name: Uint8Array, lease: bigint, signal: AbortSignal) => Promise<{ readonly ok: boolean }>;

let values = 0;
const recipes: readonly (readonly [string, Recipe])[] = [
  ['a lock', lock],
  ['an election', (api, name, lease, signal) => campaign(api, name, lease, Buffer.from(`${values++ % 3}`), signal)],
];

/** One request. While its member is slow, each call that it makes waits for `step`. */
class Request {
  outcome: 'waits' | 'wins' | 'fails' = 'waits';
  readonly #controller = new AbortController();
  #held: (() => void)[] | null;

  constructor(recipe: Recipe, name: Uint8Array, lease: bigint, pace: 'slow' | 'fast' = 'fast') {
    this.#held = pace === 'slow' ? [] : null;
    const call: EtcdApi['call'] = async (path, request, options) => {
      await new Promise<void>((go) => this.#held?.push(go) ?? go());
      return etcd.api.call(path, request, options);
    };
    const { signal } = this.#controller;
    void recipe({ call, watch: (...request) => etcd.api.watch(...request) }, name, lease, signal).then(({ ok }) => {
      this.outcome = ok && !signal.aborted ? 'wins' : 'fails';
    });
  }

  /** Tells the member that the client has given up. */
  abandon(): void {
    if (this.outcome === 'waits') this.#controller.abort();
  }

  step(): void {
    this.#held?.shift()?.();
  }

  speedUp(): void {
    for (const go of this.#held ?? []) go();
    this.#held = null;
  }
}

describe.each(recipes)('%s', (kind, recipe) => {
  let names = 0;

  /** Returns a queue that somebody holds, and a lease for a second client. */
  async function heldQueue() {
    const name = Buffer.from(`${kind} ${names++}`);
    const [holder, lease] = [await etcd.grant(), await etcd.grant()];
    const ask = async (of: bigint, pace?: 'slow') => {
      const request = new Request(recipe, name, of, pace);
      await settled();
      return request;
    };
    await ask(holder);
    const release = async () => {
      await etcd.api.call('/etcdserverpb.Lease/LeaseRevoke', { id: holder });
      await settled();
    };
    const key = Buffer.from(`${name}/${lease.toString(16)}`);
    const hasPlace = async () => {
      const found = await etcd.api.call('/etcdserverpb.KV/Range', { key });
      return found.ok && found.value.count === 1;
    };
    return { lease, key, ask, release, hasPlace };
  }

  it('stays with a client that has won at another member while its abandoned request goes on', async () => {
    const { lease, ask, release } = await heldQueue();
    const abandoned = await ask(lease, 'slow');
    abandoned.abandon();
    const [again, other] = [await ask(lease), await ask(await etcd.grant())];
    abandoned.step();
    await settled();
    await release();
    abandoned.speedUp();
    await settled();
    await settled();
    expect([again.outcome, other.outcome]).toEqual(['wins', 'waits']);
  });

  it('does not go to a request whose key was deleted and made again behind another client', async () => {
    const { lease, key, ask, release } = await heldQueue();
    const [first, other] = [await ask(lease), await ask(await etcd.grant())];
    await etcd.api.call('/etcdserverpb.KV/DeleteRange', { key });
    const second = await ask(lease);
    await release();
    expect([first.outcome, other.outcome, second.outcome]).toEqual(['fails', 'wins', 'waits']);
  });

  it('does not go to a client whose lease has ended while it waited', async () => {
    const { lease, ask, release } = await heldQueue();
    const request = await ask(lease);
    await etcd.api.call('/etcdserverpb.Lease/LeaseRevoke', { id: lease });
    await release();
    expect(request.outcome).toBe('fails');
  });

  it('forgets a client that has given up twice, even if its turn comes before a member has cleaned up', async () => {
    const { lease, ask, release, hasPlace } = await heldQueue();
    const [first, second] = [await ask(lease), await ask(lease, 'slow')];
    for (let calls = 0; calls < 4; calls++) {
      second.step();
      await settled();
    }
    first.abandon();
    second.abandon();
    await release();
    second.speedUp();
    await settled();
    expect(await hasPlace()).toBe(false);
  });

  it('is never taken from a client that was told it has won, whatever its other requests do', async () => {
    const types = ['step', 'step', 'step', 'step', 'step', 'abandon', 'release'] as const;
    const command = fc.record({ type: fc.constantFrom(...types), at: fc.nat(2) });
    await fc.assert(
      fc.property(fc.array(command, { minLength: 10, maxLength: 30 }), async (commands) => {
        const { lease, ask, release, hasPlace } = await heldQueue();
        const requests = [await ask(lease, 'slow'), await ask(lease, 'slow'), await ask(lease, 'slow')];
        const check = async () => {
          if (requests.some(({ outcome }) => outcome === 'wins')) expect(await hasPlace()).toBe(true);
        };
        for (const { type, at } of commands) {
          if (type === 'release') await release();
          else requests[at]?.[type]();
          await settled();
          await check();
        }
        for (const request of requests) {
          request.abandon();
          request.speedUp();
        }
        await settled();
        await check();
      }),
      { numRuns: sweep(400) },
    );
  });
});
