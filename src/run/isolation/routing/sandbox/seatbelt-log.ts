/** Follows the system log of macOS, in which the kernel reports each call that a sandbox has denied. */
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { pollUntil } from '../../../../base/async/poll-until.ts';
import { isObject } from '../../../../base/json/json-check.ts';
import { runShell, type Shell } from '../../../../base/shell/shell.ts';
import { tryOr } from '../../../../base/try-or.ts';
import type { CallerRole } from '../../policy/policy.ts';
import { callerRoles, type Denial, type DenialLog, type Denied } from './mechanism.ts';

/** The stream ends with our end of its input, so also if this process is killed. Only an administrator may read it. */
const script = '/usr/bin/log stream --style ndjson --predicate "$0" & exec >&-; read -r _; kill $!';
/** As in `Sandbox: java(81) deny(1) network-outbound remote:*:5432`. The rule's message follows in a line of its own. */
const entry = /Sandbox: (.*)\(\d+\) deny\(\d+\) network-outbound (?:remote:\*:(\d+)|(\/.*))\n(.*)$/;
const syncTimeoutMs = 3_000;
const syncRetryMs = 200;

export class SeatbeltLog implements DenialLog {
  /** The message of each rule begins with this, which tells its entries from those of other sandboxes. */
  readonly #prefix = `clusterctl-${randomUUID()}`;
  readonly #denials = new Map<string, Denial>();
  readonly #ended = new AbortController();
  readonly #stream: Shell;
  readonly #wrapperOf: (denied: Denied, message: string) => readonly string[];
  readonly #markerPort: number;
  readonly #callMarker: (message: string) => Promise<unknown>;
  #markers = 0;
  #lastMarker = 0;

  /** `callMarker` calls `markerPort` in a sandbox that denies it with the given message. */
  constructor(
    wrapperOf: (denied: Denied, message: string) => readonly string[],
    markerPort: number,
    callMarker: (message: string) => Promise<unknown>,
  ) {
    [this.#wrapperOf, this.#markerPort, this.#callMarker] = [wrapperOf, markerPort, callMarker];
    this.#stream = runShell(script, {
      cwd: '/',
      env: process.env,
      args: [`sender == "Sandbox" AND eventMessage CONTAINS "${this.#prefix}"`],
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    const input = this.#stream.child.stdout;
    if (input === null) this.#ended.abort();
    else
      createInterface({ input })
        .on('line', (line) => this.#take(line))
        .on('close', () => this.#ended.abort());
  }

  wrapperFor(denied: Denied, role: CallerRole): readonly string[] {
    return this.#wrapperOf(denied, `${this.#prefix}-${role}`);
  }

  /** The log lags, and misses what precedes the start of its stream, so this makes a denied call of its own and waits for that entry. */
  async calls(): Promise<readonly Denial[]> {
    const marker = ++this.#markers;
    const { signal } = this.#ended;
    const hasArrived = async (): Promise<boolean> => {
      await this.#callMarker(`${this.#prefix}-${marker}`);
      return pollUntil(() => this.#lastMarker >= marker, { timeoutMs: syncRetryMs, signal });
    };
    if (signal.aborted || !(await pollUntil(hasArrived, { timeoutMs: syncTimeoutMs, signal }))) this.close();
    return [...this.#denials.values()];
  }

  async unreported(): Promise<string | null> {
    return this.#ended.signal.aborted ? 'any call without the system log, which only an administrator may read' : null;
  }

  /** The log lags, and the sandbox also refuses `sudo` and other sandboxes. */
  mayHaveDenied(): boolean {
    return true;
  }

  close(): void {
    this.#ended.abort();
    this.#stream.child.stdin?.end();
  }

  #take(line: string): void {
    const event = tryOr((): unknown => JSON.parse(line), null);
    const [, program = '', port, path = '', message = ''] =
      entry.exec(isObject(event) ? String(event['eventMessage']) : '') ?? [];
    const suffix = message.slice(this.#prefix.length + 1);
    const role = callerRoles.find((one) => one === suffix);
    const target = port === undefined ? { path } : { port: Number(port) };
    if (role !== undefined) this.#denials.getOrInsert(`${role} ${port ?? path}`, { program, role, target });
    else if (Number(port) === this.#markerPort) this.#lastMarker = Math.max(this.#lastMarker, Number(suffix) || 0);
  }
}
