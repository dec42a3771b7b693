/** Waits for the ports that an action uses, because a process without a ready check may not listen yet. */
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Clock } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { shellWords } from '../../../base/shell-word.ts';
import { system } from '../../../base/system/system.ts';
import { tryOr } from '../../../base/try-or.ts';
import type { Run } from '../../../run/run.ts';
import { portVariablesOf } from '../../../run/variables.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import { pause, pollUntil } from '../waits.ts';

const pollMs = 100;
/** A server may open another port, as for metrics, this long before its own. */
const otherPortMs = 5_000;
const scriptBytesMax = 256 * 1024;
const inspectorPort = 9229;
const localAddress = /\b(?:localhost|127\.0\.0\.1):(\d{2,5})\b/g;

export class ListeningPorts {
  /** `CLUSTERCTL_PORT_NAME` of the processes that have chosen their own port. */
  readonly variables: Record<string, string> = {};
  readonly #run: Run;
  readonly #cwd: string;
  readonly #startMaxMs: number;
  readonly #signal: AbortSignal;
  /** For each text, the sum of the processes' starts at its last wait. */
  readonly #awaited = new Map<string, number>();
  readonly #clock: Clock;

  /** A process that has run for `startMaxMs` is not waited for. */
  constructor(run: Run, cwd: string, startMaxMs: number, signal: AbortSignal, clock: Clock) {
    this.#clock = clock;
    this.#cwd = cwd;
    this.#run = run;
    this.#startMaxMs = startMaxMs;
    this.#signal = signal;
  }

  /**
   * Waits for the ports in a URL, or in a command and the files that it names, once after each start of a process. Fails
   * if a variable stays unset.
   */
  async until(target: string): Promise<Result<void, string>> {
    const { processes } = this.#run.supervisor;
    const starts = processes.reduce((sum, process) => sum + process.starts, 0);
    if (this.#awaited.get(target) === starts) return ok(undefined);
    const text = [target, ...(shellWords(target) ?? []).map((word) => scriptAt(resolve(this.#cwd, word)))].join('\n');
    const fixed = [...new Set([...text.matchAll(localAddress)].map(([, port]) => Number(port)))];
    // By the convention of Procfiles, `web` serves HTTP.
    const names = text.match(/\bCLUSTERCTL_PORT_\w+/g) ?? (fixed.length > 0 ? [] : ['CLUSTERCTL_PORT_WEB']);
    for (const name of new Set(names)) {
      const process = processes.find(({ spec }) => portVariablesOf(spec).includes(name));
      if (process === undefined || (process.spec.port !== null && process.spec.ready.type !== 'started')) continue;
      if (process.spec.port === null && this.#run.sharedEnvironment({})[name] !== undefined) continue;
      const port = await this.#portOf(process);
      if (port === null) return err(`$${name} has no value, because ${process.spec.name} listens on no port`);
      this.variables[name] = String(port);
    }
    const isAnyStarting = (): boolean =>
      processes.some((process) => process.spec.ready.type === 'started' && this.#isStarting(process));
    if (fixed.length > 0) await this.#poll(async () => !isAnyStarting() || (await system.listening(fixed)).length > 0);
    this.#awaited.set(target, starts);
    return ok(undefined);
  }

  async #portOf(process: SupervisedProcess): Promise<number | null> {
    const { observer } = this.#run;
    const { name, port: assigned } = process.spec;
    let port = assigned;
    let silentMs = this.#clock.monotonicMs();
    await this.#poll(async () => {
      if (assigned !== null && (await system.listening([assigned])).length > 0) return true;
      await observer.ports.scan();
      const { listening = [] } = observer.observation().processes.find((other) => other.name === name) ?? {};
      const chosen = listening.find((address) => address.port !== inspectorPort);
      if (chosen === undefined) {
        silentMs = this.#clock.monotonicMs();
        return !this.#isStarting(process);
      }
      if (assigned !== null && this.#clock.monotonicMs() - silentMs < otherPortMs) return false;
      port = chosen.port;
      return true;
    });
    return port;
  }

  #isStarting({ isDown, startedAt }: SupervisedProcess): boolean {
    return !isDown && this.#clock.now() - (startedAt?.getTime() ?? this.#clock.now()) < this.#startMaxMs;
  }

  async #poll(isDone: () => Promise<boolean>): Promise<void> {
    const signal = this.#signal;
    await pollUntil(isDone, {
      timeoutMs: this.#startMaxMs,
      signal,
      clock: this.#clock,
      pause: () => pause(pollMs, signal, this.#clock),
    });
  }
}

/** Returns '' unless the path is that of a small file. */
function scriptAt(path: string): string {
  return tryOr(() => {
    const status = statSync(path);
    return status.isFile() && status.size <= scriptBytesMax ? readFileSync(path, 'utf8') : '';
  }, '');
}
