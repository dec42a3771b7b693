/** Writes and reads keys over one client of the cluster. */
import type { Result } from '../../../base/result.ts';
import type { CallFailure } from '../../../etcd/client/call-failure.ts';
import type { EtcdClient } from '../../../etcd/client/etcd-client.ts';
import type { MethodPath, RequestOf, ResponseOf } from '../../../etcd/proto/methods.ts';
import type { KeyOperation } from './choice.ts';
import type { Journal } from './journal.ts';
import {
  answeredParts,
  type Condition,
  type Delete,
  deleteMessage,
  type Get,
  getAnswer,
  getMessage,
  type Part,
  type Put,
  putMessage,
  type RangeGet,
  txnMessage,
} from './parts.ts';
import type { Values } from './values.ts';

export class KeyClient {
  readonly etcd: EtcdClient;
  readonly journal: Journal;
  readonly timeoutMs: number;
  /** The name of the client in the history. */
  readonly name: string | number;
  readonly #values: Values;

  constructor(etcd: EtcdClient, name: string | number, journal: Journal, values: Values, timeoutMs: number) {
    this.etcd = etcd;
    this.name = name;
    this.journal = journal;
    this.timeoutMs = timeoutMs;
    this.#values = values;
  }

  async carryOut(operation: KeyOperation): Promise<void> {
    if (operation.type === 'swap') await this.#swap(operation.key, operation.value, operation.by);
    else if (operation.type === 'txn') await this.txn(operation.compare, operation.success, operation.failure);
    else if (operation.part.type === 'put') await this.put(operation.part);
    else if (operation.part.type === 'get') await this.get(operation.part);
    else await this.#delete(operation.part);
  }

  /** Calls a method with the time-out of the load. */
  call<Path extends MethodPath>(
    path: Path,
    request: Partial<RequestOf<Path>>,
  ): Promise<Result<Readonly<ResponseOf<Path>>, CallFailure>> {
    return this.etcd.call(path, request, { timeoutMs: this.timeoutMs });
  }

  /** Resolves to whether the put is acknowledged. */
  async put(put: Put): Promise<boolean> {
    const message = putMessage(put, this.#values);
    const response = await this.journal.carryOut(
      this.name,
      { ...put },
      () => this.call('/etcdserverpb.KV/Put', message),
      () => ({}),
    );
    return response !== null;
  }

  /** Resolves to null without an answer. */
  get(get: Get | RangeGet): Promise<Readonly<ResponseOf<'/etcdserverpb.KV/Range'>> | null> {
    const message = getMessage(get);
    return this.journal.carryOut(
      this.name,
      { ...get },
      () => this.call('/etcdserverpb.KV/Range', message),
      (answer) => getAnswer(get, answer, this.#values),
    );
  }

  async txn(compare: readonly Condition[], success: readonly Part[], failure: readonly Part[]): Promise<void> {
    const message = txnMessage(compare, success, failure, this.#values);
    await this.journal.carryOut(
      this.name,
      { type: 'txn', compare, success, failure },
      () => this.call('/etcdserverpb.KV/Txn', message),
      ({ succeeded, responses }) => {
        const parts = answeredParts(succeeded ? success : failure, responses, this.#values);
        return succeeded ? { succeeded, success: parts } : { succeeded, failure: parts };
      },
    );
  }

  /** Compacts all but the last revisions. */
  async compact(kept: number): Promise<void> {
    const revision = this.journal.revision - kept;
    if (revision <= 0) return;
    // Without an answer, it may have happened all the same.
    this.journal.write({ type: 'compact', revision });
    await this.call('/etcdserverpb.KV/Compact', { revision });
  }

  async #delete(request: Delete): Promise<void> {
    const message = deleteMessage(request);
    await this.journal.carryOut(
      this.name,
      { ...request },
      () => this.call('/etcdserverpb.KV/DeleteRange', message),
      ({ deleted }) => ({ deleted }),
    );
  }

  async #swap(key: string, value: string, by: 'value' | 'modRevision'): Promise<void> {
    const get: Get = { type: 'get', key, serializable: false };
    const found = await this.get(get);
    if (found === null) return;
    const [kv] = found.kvs;
    const condition: Condition =
      kv !== undefined && by === 'value'
        ? { key, value: this.#values.shown(kv.value) }
        : { key, modRevision: kv?.modRevision ?? 0 };
    await this.txn([condition], [{ type: 'put', key, value }], [get]);
  }
}
