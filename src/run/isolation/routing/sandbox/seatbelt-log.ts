/** Follows the system log of macOS, in which the kernel reports each call that a sandbox has denied. */
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { pollUntil } from '../../../../base/async/poll-until.ts';
import { isObject } from '../../../../base/json/json-check.ts';
import { runShell, type Shell } from '../../../../base/shell/shell.ts';
import { tryOr } from '../../../../base/try-or.ts';
import type { Denial } from './mechanism.ts';

/** The stream ends with our end of its input, so also if this process is killed. Only an administrator may read it. */
const script = '/usr/bin/log stream --style ndjson --predicate "$0" & exec >&-; read -r _; kill $!';
/** As in `Sandbox: java(81) deny(1) network-outbound remote:*:5432`. The rule's message follows in a line of its own. */
const entry = /Sandbox: (.*)\(\d+\) deny\(\d+\) network-outbound (?:remote:\*:(\d+)|(\/.*))\n(.*)$/;
const syncTimeoutMs = 3_000;
const syncRetryMs = 200;

export class SeatbeltLog {
  /** The rules of a profile need this message, which tells their entries from those of other sandboxes. */
  readonly message = `clusterctl-${randomUUID()}`;
  readonly #denials = new Map<string, Denial>();
  readonly #ended = new AbortController();
  readonly #stream: Shell;
  readonly #markerPort: number;
  readonly #callMarker: (message: string) => Promise<unknown>;
  #markers = 0;
  #lastMarker = '';

  /** `callMarker` calls `markerPort` in a sandbox that denies it with the given message. */
  constructor(markerPort: number, callMarker: (message: string) => Promise<unknown>) {
    [this.#markerPort, this.#callMarker] = [markerPort, callMarker];
    this.#stream = runShell(script, {
      cwd: '/',
      env: process.env,
      args: [`sender == "Sandbox" AND eventMessage CONTAINS "${this.message}"`],
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    const input = this.#stream.child.stdout;
    if (input === null) this.#ended.abort();
    else
      createInterface({ input })
        .on('line', (line) => this.#take(line))
        .on('close', () => this.#ended.abort());
  }

  /**
   * Resolves to the calls that were denied since the first `read`, or to null if the log does not show them. The log lags, and misses what
   * precedes the start of its stream, so this makes a denied call of its own and waits for that entry.
   */
  async read(): Promise<readonly Denial[] | null> {
    const marker = `${this.message}-${++this.#markers}`;
    const { signal } = this.#ended;
    const hasArrived = async (): Promise<boolean> => {
      await this.#callMarker(marker);
      return pollUntil(() => this.#lastMarker === marker, { timeoutMs: syncRetryMs, signal });
    };
    if (!signal.aborted && (await pollUntil(hasArrived, { timeoutMs: syncTimeoutMs, signal })))
      return [...this.#denials.values()];
    this.close();
    return null;
  }

  close(): void {
    this.#ended.abort();
    this.#stream.child.stdin?.end();
  }

  #take(line: string): void {
    const event = tryOr((): unknown => JSON.parse(line), null);
    const [, program = '', port, path = '', message = ''] =
      entry.exec(isObject(event) ? String(event['eventMessage']) : '') ?? [];
    if (Number(port) === this.#markerPort) this.#lastMarker = message;
    else if (message === this.message)
      this.#denials.getOrInsert(port ?? path, {
        program,
        target: port === undefined ? { path } : { port: Number(port) },
      });
  }
}
