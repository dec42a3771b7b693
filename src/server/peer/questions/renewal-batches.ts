/**
 * Sends the leader all renewals of one turn of the event loop in one request. A request for each, as etcd makes them, costs a follower and
 * its leader several times as much as the renewal itself.
 *
 * Only bundled members know such requests, and they are no more than a short cut: whatever the leader does not renew at once is asked for
 * alone, which also covers real members and all failures. The request has the ids, and the answer the seconds of each lease or 0, as 64-bit
 * big-endian integers.
 */

import type { MemberRecord } from '../../cluster/member.ts';
import type { RemoteAnswer } from '../../member/peers.ts';
import type { LeaseKeeper } from '../../member/state/lease-keeper.ts';

export const renewalsPath = '/leases/renewals';
const renewalBytes = 8;
/** The most renewals in one request. */
const renewalsMax = 4096;

interface Batch {
  readonly leader: MemberRecord;
  readonly ids: bigint[];
  /** The shortest of its renewals. */
  timeoutMs: number;
  /** Resolves to the answer, or to null if there is none. */
  readonly answer: Promise<Buffer | null>;
}

type Post = (leader: MemberRecord, body: Uint8Array, timeoutMs: number) => Promise<RemoteAnswer<Buffer>>;

export class RenewalBatches {
  readonly #post: Post;
  readonly #schedule: (callback: () => void) => void;
  #open: Batch | null = null;
  /** The last leader that has not known the path. */
  #unableId = 0n;

  /** `schedule` runs a callback at the end of the turn. */
  constructor(post: Post, schedule: (callback: () => void) => void) {
    this.#post = post;
    this.#schedule = schedule;
  }

  /** Resolves to the seconds that the leader has given the lease, or to 0 if the caller has to ask for it alone. */
  async renew(leader: MemberRecord, id: bigint, timeoutMs: number): Promise<number> {
    if (leader.id === this.#unableId) return 0;
    const open = this.#open;
    const batch =
      open?.leader.id === leader.id && open.ids.length < renewalsMax ? open : this.#begin(leader, timeoutMs);
    batch.timeoutMs = Math.min(batch.timeoutMs, timeoutMs);
    const place = batch.ids.push(id) - 1;
    return Number((await batch.answer)?.readBigInt64BE(place * renewalBytes) ?? 0);
  }

  #begin(leader: MemberRecord, timeoutMs: number): Batch {
    const turn = new Promise<void>((done) => this.#schedule(done));
    const batch: Batch = { leader, ids: [], timeoutMs, answer: turn.then(() => this.#send(batch)) };
    this.#open = batch;
    return batch;
  }

  async #send(batch: Batch): Promise<Buffer | null> {
    if (this.#open === batch) this.#open = null;
    if (batch.ids.length === 1) return null;
    const body = Buffer.alloc(batch.ids.length * renewalBytes);
    for (const [place, id] of batch.ids.entries()) body.writeBigInt64BE(id, place * renewalBytes);
    const answer = await this.#post(batch.leader, body, batch.timeoutMs);
    if (answer.type === 'notFound') this.#unableId = batch.leader.id;
    return answer.type === 'found' && answer.value.length === body.length ? answer.value : null;
  }
}

/** Returns the leader's answer to a request. It has the renewals that are certain at once, because the others would hold these up. */
export function renewAtOnce(keeper: LeaseKeeper, ids: Buffer): Buffer {
  const seconds = Buffer.alloc(ids.length);
  let isAnswered = false;
  for (let at = 0; at + renewalBytes <= ids.length; at += renewalBytes) {
    keeper.renew(ids.readBigInt64BE(at), (answer) => {
      if (answer.type === 'found' && !isAnswered) seconds.writeBigInt64BE(BigInt(answer.value), at);
    });
  }
  isAnswered = true;
  return seconds;
}
