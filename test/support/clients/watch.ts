/** A watch of a running member, over a connection of its own. */
import type { Member } from 'clusterctl';
import { TestClient } from './client.ts';

interface Event {
  readonly type: string;
  readonly kv: { readonly key: Buffer; readonly mod_revision: string };
}

export class TestWatch {
  /** The keys of the events so far, with a minus sign for deletions. */
  readonly keys: string[] = [];
  /** How the stream ended: the code and the text. Null while it is open. */
  failure: string | null = null;
  readonly #client: TestClient;
  readonly #stream: ReturnType<TestClient['stream']>;
  #look: () => void = () => {};
  #isCreated = false;

  private constructor(member: Pick<Member, 'endpoint'>, metadata: Readonly<Record<string, string>>) {
    this.#client = new TestClient(member.endpoint);
    this.#stream = this.#client.stream('etcdserverpb.Watch/Watch', metadata);
    this.#stream.on('data', ({ created, events }) => {
      this.#isCreated ||= created === true;
      for (const { type, kv } of events as readonly Event[]) this.keys.push(`${type === 'PUT' ? '' : '-'}${kv.key}`);
      this.#look();
    });
    this.#stream.on('error', ({ code, details }: Error & { code: number; details: string }) => {
      this.failure = `${code} ${details}`;
      this.#look();
    });
  }

  /** Watches all keys from `key` on. Resolves when the watcher exists, or the stream has failed. */
  static async open(
    member: Pick<Member, 'endpoint'>,
    key: string,
    metadata: Readonly<Record<string, string>> = {},
  ): Promise<TestWatch> {
    const watch = new TestWatch(member, metadata);
    watch.#stream.write({ create_request: { key: Buffer.from(key), range_end: Buffer.of(0) } });
    await watch.until(() => watch.#isCreated || watch.failure !== null);
    return watch;
  }

  /** Resolves when the condition is true, which is looked at after each response. Rejects after 20 s. */
  async until(condition: () => boolean): Promise<void> {
    await new Promise<void>((done, fail) => {
      const timer = setTimeout(() => fail(new Error(`no more than ${this.keys.length} events came`)), 20_000);
      this.#look = () => {
        if (!condition()) return;
        clearTimeout(timer);
        done();
      };
      this.#look();
    });
  }

  close(): void {
    this.#stream.cancel();
    this.#client.close();
  }
}
