/** Waits for the ports that an action uses, because a process without a ready check may not listen yet. */
import type { Clock } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { system } from '../../../base/system/system.ts';
import { formatMs } from '../../../faults/model/words.ts';
import { portVariablesOf } from '../../../run/addresses/variables.ts';
import type { Run } from '../../../run/run.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { withScripts } from '../options/scripts.ts';
import { pause, pollUntil } from '../waits.ts';

const pollMs = 100;
const repeatMs = 500;
/** A server may open another port, as for metrics, this long before its own. */
const otherPortMs = 5_000;
const inspectorPort = 9229;
const localAddress = /\b(?:localhost|127\.0\.0\.1):(\d{2,5})\b/g;

export class ListeningPorts {
  /** `CLUSTERCTL_PORT_NAME` of the processes that have chosen their own port. */
  readonly variables: Record<string, string> = {};
  readonly #run: Run;
  readonly #cwd: string;
  readonly #startMaxMs: number;
  readonly #signal: AbortSignal;
  /** For each text, the sum of the processes' starts at its last wait, and the result of that wait. */
  readonly #awaited = new Map<string, { readonly starts: number; readonly result: Result<void, string> }>();
  /** The texts for which a fixed port has been seen to listen. */
  readonly #reached = new Set<string>();
  /** For each text, the fixed ports on which nothing listened, and which it may never call. */
  readonly #postponed = new Map<string, readonly number[]>();
  /** The texts whose first execution has been repeated. */
  readonly #repeated = new Set<string>();
  readonly #late = new Set<SupervisedProcess>();
  readonly #clock: Clock;
  readonly #warn: (text: string) => void;

  /** A process that has run for `startMaxMs` is not waited for. */
  constructor(
    run: Run,
    cwd: string,
    startMaxMs: number,
    signal: AbortSignal,
    clock: Clock,
    warn: (text: string) => void,
  ) {
    this.#warn = warn;
    this.#clock = clock;
    this.#cwd = cwd;
    this.#run = run;
    this.#startMaxMs = startMaxMs;
    this.#signal = signal;
  }

  /**
   * Waits for the ports in a URL, or in a command and the files that it names, once after each start of a process. Fails
   * if a variable stays unset, or if nothing listens on a fixed port while a process listens on another.
   *
   * A command may send an address only as data, as when it registers a webhook. If it `mayCallNothing`, or names the
   * variable of a process too, a fixed port that no process has been given is left to `opensLate`.
   */
  async until(target: string, mayCallNothing = false): Promise<Result<void, string>> {
    const { processes } = this.#run.supervisor;
    const starts = processes.reduce((sum, process) => sum + process.starts, 0);
    const last = this.#awaited.get(target);
    if (last?.starts === starts) return last.result;
    const { names, fixed } = this.#portsIn(target);
    for (const name of new Set(names)) {
      const process = processes.find(({ spec }) => portVariablesOf(spec).includes(name));
      if (process === undefined || (process.spec.port !== null && process.spec.ready.type !== 'started')) continue;
      if (process.spec.port === null && this.#run.sharedEnvironment({})[name] !== undefined) continue;
      const port = await this.#portOf(process);
      if (port === null) return err(`$${name} has no value, because ${process.spec.name} listens on no port`);
      this.variables[name] = String(port);
    }
    const hasVariable = processes.some(({ spec }) => portVariablesOf(spec).some((name) => names.includes(name)));
    const isCalled =
      !(mayCallNothing || hasVariable) ||
      this.#reached.has(target) ||
      processes.some(({ spec }) => spec.port !== null && fixed.includes(spec.port));
    let result: Result<void, string> = ok(undefined);
    if (fixed.length > 0 && isCalled) result = await this.#untilFixed(target, fixed);
    else if (fixed.length > 0 && (await system.listening(fixed)).length > 0) this.#reached.add(target);
    else if (fixed.length > 0) this.#postponed.set(target, fixed);
    this.#awaited.set(target, { starts, result });
    return result;
  }

  /** Call this when a command has failed. Waits for the ports that `until` has left out, and resolves to whether one has opened. */
  async opensLate(target: string): Promise<boolean> {
    const ports = this.#postponed.get(target);
    if (ports === undefined) return false;
    this.#postponed.delete(target);
    await this.#untilFixed(target, ports);
    return this.#reached.has(target);
  }

  /**
   * Call this when a first execution has failed as it would while its server starts. Resolves to whether to repeat it, which is so
   * while a process that it calls runs without a ready check, and for less than `startMaxMs`. Shows the first such failure.
   */
  async awaitsStart(target: string, failure: string): Promise<boolean> {
    const { names, fixed } = this.#portsIn(target);
    const starting = this.#run.supervisor.processes.find((process) => {
      const { spec } = process;
      const isCalled = portVariablesOf(spec).some((name) => names.includes(name)) || fixed.includes(spec.port ?? 0);
      return isCalled && spec.ready.type === 'started' && this.#isStarting(process);
    });
    if (starting === undefined) return false;
    if (!this.#repeated.has(target))
      this.#warn(
        `${failure}. ${starting.spec.name} has no ready check and may still be starting, so the action is repeated for at most cluster.readyWithin (${formatMs(this.#startMaxMs)})`,
      );
    this.#repeated.add(target);
    await pause(repeatMs, this.#signal, this.#clock);
    return !this.#signal.aborted;
  }

  /** Returns the variables and the fixed ports in a URL, or in a command and its scripts. */
  #portsIn(target: string): { readonly names: readonly string[]; readonly fixed: readonly number[] } {
    const text = withScripts(target, this.#cwd);
    const fixed = [...new Set([...text.matchAll(localAddress)].map(([, port]) => Number(port)))];
    // By the convention of Procfiles, `web` serves HTTP.
    return { names: text.match(/\bCLUSTERCTL_PORT_\w+/g) ?? (fixed.length > 0 ? [] : ['CLUSTERCTL_PORT_WEB']), fixed };
  }

  /** Warns once if a process has listened on another port for a while, and goes on waiting: it may open this port later. */
  async #untilFixed(target: string, ports: readonly number[]): Promise<Result<void, string>> {
    const isAnyStarting = (): boolean =>
      this.#run.supervisor.processes.some(
        (process) => process.spec.ready.type === 'started' && this.#isStarting(process),
      );
    let problem: string | null = null;
    let warnAtMs = this.#clock.monotonicMs() + otherPortMs;
    await this.#poll(async () => {
      const isListening = (await system.listening(ports)).length > 0;
      if (isListening) this.#reached.add(target);
      problem = this.#reached.has(target) ? null : await this.#otherPortText(ports);
      if (isListening || !isAnyStarting()) return true;
      if (problem === null) warnAtMs = Math.max(warnAtMs, this.#clock.monotonicMs() + otherPortMs);
      else if (this.#clock.monotonicMs() >= warnAtMs) {
        this.#warn(`${problem}. Still waiting, for at most cluster.readyWithin (${formatMs(this.#startMaxMs)})`);
        warnAtMs = Number.POSITIVE_INFINITY;
      }
      return false;
    });
    return problem === null ? ok(undefined) : err(problem);
  }

  /** Returns null unless a process of the application listens. By the convention of Procfiles, `web` is the one that is meant. */
  async #otherPortText(wanted: readonly number[]): Promise<string | null> {
    const { observer, supervisor } = this.#run;
    await observer.ports.scan();
    const servers = supervisor.processes.flatMap(({ spec }) => {
      const ports = this.#listeningPortsOf(spec.name);
      return spec.endpoint === null && ports.length > 0 ? { spec, ports } : [];
    });
    if (servers.some(({ ports }) => ports.some((port) => wanted.includes(port)))) return null;
    const hasWeb = supervisor.processes.some(({ spec }) => spec.entry === 'web');
    const server = servers.find(({ spec }) => !hasWeb || spec.entry === 'web');
    if (server === undefined) return null;
    const { spec, ports } = server;
    return (
      `nothing listens on port ${wanted.join(' or ')}, but ${spec.name} listens on ${ports.join(', ')}: use ` +
      `$${portVariablesOf(spec).at(-1)} in the action, or set "port: ${wanted[0]}" for ${spec.entry} in clusterctl.yaml`
    );
  }

  /** As of the last scan, in ascending order. */
  #listeningPortsOf(name: string): readonly number[] {
    const { listening = [] } = this.#run.observer.observation().processes.find((other) => other.name === name) ?? {};
    return [...new Set(listening.map(({ port }) => port))].filter((port) => port !== inspectorPort);
  }

  async #portOf(process: SupervisedProcess): Promise<number | null> {
    const { observer } = this.#run;
    const { name, port: assigned } = process.spec;
    let port = assigned;
    let silentMs = this.#clock.monotonicMs();
    await this.#poll(async () => {
      if (assigned !== null && (await system.listening([assigned])).length > 0) return true;
      if (assigned !== null && usesPort(process.spec)) return this.#hasHadItsTime(process);
      await observer.ports.scan();
      const [chosen] = this.#listeningPortsOf(name);
      if (chosen === undefined) {
        silentMs = this.#clock.monotonicMs();
        return this.#hasHadItsTime(process);
      }
      if (assigned !== null && this.#clock.monotonicMs() - silentMs < otherPortMs) return false;
      port = chosen;
      return true;
    });
    return port;
  }

  /** Call this for a process that does not listen. Warns once if it still runs, because a refused connection would not show the cause. */
  #hasHadItsTime(process: SupervisedProcess): boolean {
    if (this.#isStarting(process)) return false;
    if (!process.isDown && !this.#late.has(process))
      this.#warn(
        `${process.spec.name} does not listen after ${formatMs(this.#startMaxMs)}: if it is still starting, raise cluster.readyWithin in a scenario, which chaos init --action writes`,
      );
    this.#late.add(process);
    return true;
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

/** Whether the command, or a variable such as `KC_HTTP_PORT=$PORT`, tells the process to listen on its PORT. */
function usesPort({ command, env, port }: ProcessSpec): boolean {
  const hasPort = (text = ''): boolean => new RegExp(`(?:^|[\\s:=])${port}(?![\\w.])`).test(text);
  const isOwn = ([name, value]: readonly [string, string | undefined]): boolean =>
    name !== 'PORT' && !name.startsWith('CLUSTERCTL_') && value !== process.env[name] && hasPort(value);
  return /\$\{?PORT\b/.test(command) || hasPort(command) || Object.entries(env).some(isOwn);
}
