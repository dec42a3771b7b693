/**
 * Notices when a test reaches the development copy of one of its own entries. A scenario's faults then hit a server that nobody uses. Without
 * the tap, it also has the other open connections of a test's processes judged.
 */

import { pause } from '../../../base/async/pause.ts';
import { SerialQueue } from '../../../base/async/serial-queue.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import type { Check } from '../../../supervisor/ready/check.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { isOfThisMachine } from '../../../supervisor/services/network.ts';
import { hasAddress, type Service, variablesWith } from '../../../supervisor/services/service.ts';
import type { OutsideCall } from '../../../supervisor/services/undeclared.ts';
import { addressedText, type CopyPort, portsNamedBy, reachedText } from '../policy/address-rules.ts';
import type { DevelopmentCopies } from './development-copies.ts';

const intervalMs = 1_000;

export interface WatchedCallers {
  processes(): readonly SupervisedProcess[];
  readonly router: { readonly needsWatch: boolean; judgeOpenCall(call: OutsideCall): Promise<void> };
  /** The user has chosen the addresses of these. */
  services(): readonly Service[];
  /** Resolves to the connections that are open now, and to all earlier ones that are known. */
  calls(): Promise<readonly OutsideCall[]>;
}

export class CallWatch {
  readonly #copies: DevelopmentCopies;
  readonly #run: WatchedCallers;
  readonly #looks = new SerialQueue();
  readonly #closed = new AbortController();
  #ports: readonly CopyPort[] = [];
  #onReached: (text: string) => void = () => {};
  #watching: Promise<void> | null = null;

  constructor(copies: DevelopmentCopies, run: WatchedCallers) {
    this.#copies = copies;
    this.#run = run;
  }

  /** Asks development, and then watches the processes until `close`. `onReached` may get one text several times. */
  async begin(onReached: (text: string) => void): Promise<void> {
    const ports = await Promise.all(this.#run.processes().map(({ spec }) => this.#copies.portsOf(spec)));
    const isDeclared = ({ port }: CopyPort): boolean =>
      this.#run.services().some((service) => hasAddress(service, { host: 'localhost', port }));
    this.#ports = ports.flat().filter((copy) => !isDeclared(copy));
    this.#onReached = onReached;
    if (this.#hasWork) this.#watching ??= this.#watch();
  }

  /** Resolves when the connections that are open now have been judged. Never rejects. */
  async look(): Promise<void> {
    if (!this.#hasWork || this.#closed.signal.aborted) return;
    for (const call of await this.#looks.run(() => this.#run.calls().catch(() => []))) {
      const text = isLocalhost(call.host) || isOfThisMachine(call.host) ? this.copyText(call.caller, call.port) : null;
      if (text === null) await this.#run.router.judgeOpenCall(call);
      else this.#onReached(text);
    }
  }

  /** Returns why this caller must not reach this port of the machine, or null if no development copy listens there. */
  copyText(caller: string, port: number): string | null {
    const copy = this.#ports.find((one) => one.port === port);
    return copy === undefined ? null : reachedText(caller, copy, this.#variablesOf(caller, copy));
  }

  /** Call this before each attempt of a check. Returns false, after reporting it, if the check names such a copy. */
  admits(name: string, check: Check, env: () => EnvironmentVariables): boolean {
    const named = this.#ports.length === 0 ? [] : portsNamedBy(check, check.type === 'exec' ? env() : {});
    const copy = this.#ports.find(({ port }) => named.includes(port));
    if (copy !== undefined) this.#onReached(reachedText(name, copy));
    return copy === undefined;
  }

  /** Returns a warning for each of these processes whose development copy another process has in a variable. */
  addressedAmong(names: readonly string[]): readonly string[] {
    const copies = this.#ports.filter(({ spec }) => names.includes(spec.name));
    return copies.flatMap((copy) => {
      const callers = this.#run
        .processes()
        .filter(({ spec }) => spec.entry !== copy.spec.entry && spec.endpoint === null);
      const caller = callers.find(({ spec }) => this.#variablesOf(spec.name, copy).length > 0)?.spec.name;
      return caller === undefined ? [] : addressedText(caller, copy, this.#variablesOf(caller, copy));
    });
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await this.#watching;
  }

  get #hasWork(): boolean {
    return this.#ports.length > 0 || this.#run.router.needsWatch;
  }

  async #watch(): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      await pause(intervalMs, signal);
      await this.look();
    }
  }

  #variablesOf(caller: string, { port }: CopyPort): readonly string[] {
    const env = this.#run.processes().find(({ spec }) => spec.name === caller)?.spec.env ?? {};
    return variablesWith({ host: 'localhost', port }, env);
  }
}
