/** A client's stream at a proxy, without a network. The test plays the client. */
import type { RpcError } from '../../../src/etcd/grpc/status.ts';
import { Metadata } from '../../../src/server/grpc/metadata.ts';
import type { StreamCall } from '../../../src/server/grpc/stream-call.ts';
import { type Credentials, credentialsOf } from '../../../src/server/proxy/credentials.ts';

export function credentials(...fields: readonly string[]): Credentials {
  const found = credentialsOf(new Metadata(fields));
  if (!found.ok) throw new Error(found.error.message);
  return found.value;
}

export class FakeCall implements StreamCall {
  readonly metadata = new Metadata([]);
  readonly method = '';
  readonly deadlineMs = null;
  readonly commonName = null;
  readonly written: Buffer[] = [];
  cancelled = false;
  /** Anything but 0 means that the client does not read. */
  queuedBytes = 0;
  outcome: RpcError | 'ended' | null = null;
  readonly #unread: Uint8Array[] = [];
  readonly #on = { message: (_: Uint8Array) => {}, halfClose() {}, drain() {}, cancel() {} };
  #isPaused = false;
  #isReading = false;

  send(message: Uint8Array): void {
    this.#unread.push(message);
    this.#readOn();
  }

  halfClose(): void {
    this.#on.halfClose();
  }

  cancel(): void {
    this.cancelled = true;
    this.#on.cancel();
  }

  drain(): void {
    this.queuedBytes = 0;
    this.#on.drain();
  }

  readonly onMessage = (message: (bytes: Uint8Array) => void) => void Object.assign(this.#on, { message });
  readonly onHalfClose = (halfClose: () => void) => void Object.assign(this.#on, { halfClose });
  readonly onDrain = (drain: () => void) => void Object.assign(this.#on, { drain });
  readonly onCancel = (cancel: () => void) => void Object.assign(this.#on, { cancel });
  admitted(): void {}
  pace(): void {}

  write(message: Uint8Array): boolean {
    return this.writeParts([message]);
  }

  writeParts(parts: readonly Uint8Array[]): boolean {
    this.written.push(Buffer.concat(parts));
    return this.queuedBytes === 0;
  }

  end(): void {
    this.outcome ??= 'ended';
  }

  fail(error: RpcError): void {
    this.outcome ??= error;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#readOn();
  }

  #readOn(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    while (!this.#isPaused && this.#unread.length > 0) this.#on.message(this.#unread.shift() ?? new Uint8Array());
    this.#isReading = false;
  }
}
