/** An engine in this thread. */
import type { Disk } from '../../../base/ports.ts';
import { Engine } from './engine.ts';
import type { EngineLink, EngineReply, EngineRequest } from './messages.ts';

/** Calls back later, never immediately. */
export type Defer = (callback: () => void) => void;

/** The disk, `defer` and the queue of promises determine everything that happens, as the simulator needs it. */
export class InProcessLink implements EngineLink {
  readonly isRunning = true;
  onReply: (reply: EngineReply) => void = () => undefined;
  readonly #engine: Engine;
  readonly #replies: EngineReply[] = [];

  /** `defer` decides when a reply arrives. Replies stay in order. */
  constructor(disk: Disk, defer: Defer) {
    this.#engine = new Engine(disk, (reply) => {
      this.#replies.push(reply);
      defer(() => this.#deliver());
    });
  }

  start(): void {}

  send(request: EngineRequest): void {
    this.#engine.handle(request);
  }

  async end(): Promise<void> {}

  #deliver(): void {
    const reply = this.#replies.shift();
    if (reply !== undefined) this.onReply(reply);
  }
}
