/** Recognises common mistakes in the setup of a process, and logs how to fix them. */

import { setTimeout as sleep } from 'node:timers/promises';
import { system } from '../../base/system/system.ts';
import type { LogChannel } from '../output/log-mux.ts';
import { checkedAddresses } from '../ready/checked-addresses.ts';
import type { ProcessGroup } from './group.ts';
import { runsBufferedPython } from './interpreter.ts';
import type { Exit } from './machine.ts';
import type { ProcessSpec } from './spec.ts';

/** How long after the start an instance is first examined. The delay doubles while the instance is not ready. */
const delayMs = { first: 2_500, max: 60_000 };
/** Only the end of each block of output is searched, so that a flood costs nothing. */
const searchedBytes = 4 * 1024;
/** ENXIO, as Linux, macOS and Node spell it. */
const noTerminalError = /no such device|device not configured|ENXIO/i;
/** The errors of `docker run -it`, before and since Docker 29. */
const dockerTerminalErrors = ['the input device is not a TTY', 'cannot attach stdin to a TTY-enabled container'];
/** How dash and BusyBox, as the shell of an entry, refuse the builtins and the syntax of bash. A folder of PATH that cannot be searched turns "not found" into "Permission denied". */
const bashOnlyError =
  /^\/bin\/sh: (?:\d+: )?(?:(source|\[\[|pushd|shopt|declare): (?:not found|Permission denied)|Bad substitution|set: Illegal option -o pipefail|Syntax error: (?:"\("|redirection) unexpected)/m;

export interface HintedInstance {
  readonly group: ProcessGroup;
  /** The environment of the instance, which has more than that of its spec. */
  readonly env: ProcessSpec['env'];
  spec(): ProcessSpec;
  /** Whether it is running, and has not been ready yet. */
  isStarting(): boolean;
}

export class Hints {
  readonly #log: LogChannel;
  /** A restart does not repeat these. */
  readonly #logged = new Set<string>();
  #watching = new AbortController();
  #latest: string | null = null;
  #ofFirstStart: string | null = null;

  constructor(log: LogChannel) {
    this.#log = log;
  }

  /** The last hint about the newest instance, or null. */
  get latest(): string | null {
    return this.#latest;
  }

  /** The hint about a failed first start, or null. A restart keeps it. */
  get ofFirstStart(): string | null {
    return this.#ofFirstStart;
  }

  /** Call this when an instance has started. */
  begin(instance: HintedInstance): void {
    this.#watching = new AbortController();
    this.#latest = null;
    if (instance.spec().endpoint !== null) return;
    const { signal } = this.#watching;
    if (instance.group.terminal === null) void this.#watchOutput({ ...instance.spec(), env: instance.env }, signal);
    this.#log.listen((block) => this.#noteShellError(block.subarray(-searchedBytes)), signal);
    void this.#watchPorts(instance, signal);
  }

  /** Call this when all output of the instance has been read. */
  end(): void {
    this.#watching.abort();
  }

  /** Call this when the first instance has exited by itself before it was ready. */
  noteEarlyExit({ wrapperHint, endpoint }: ProcessSpec, { code, signal }: Exit): void {
    // SIGKILL comes from outside, as from a power failure that is aimed at the start.
    if (wrapperHint === undefined || endpoint !== null || code === 0 || signal === 'SIGKILL') return;
    if (this.#latest !== null) return; // the output has shown the cause
    this.#ofFirstStart = wrapperHint;
    this.#give(wrapperHint);
  }

  async #watchOutput(spec: ProcessSpec, signal: AbortSignal): Promise<void> {
    let hasStdout = false;
    this.#log.listen((block, stream) => {
      hasStdout ||= stream === 'stdout';
      const end = block.subarray(-searchedBytes);
      if (lacksTerminal(end)) this.#give('the program needs a terminal: set tty: true for it in clusterctl.yaml');
      if (end.includes('is already in use by container'))
        this.#give('an earlier container still has this name: add --rm to docker run, or leave out --name');
    }, signal);
    if ((await elapses(delayMs.first, signal)) && !hasStdout && runsBufferedPython(spec))
      this.#give(
        'Python buffers its standard output in a pipe: if lines are missing, set PYTHONUNBUFFERED=1 or tty: true',
      );
  }

  #noteShellError(output: Buffer): void {
    const hint = shellHint(output);
    if (hint !== null) this.#give(hint);
  }

  async #watchPorts({ group, spec, isStarting }: HintedInstance, signal: AbortSignal): Promise<void> {
    for (let ms = delayMs.first; (await elapses(ms, signal)) && isStarting(); ms = Math.min(2 * ms, delayMs.max)) {
      const [checked] = spec().ready.type === 'exec' ? [] : checkedAddresses(spec());
      const listeners = checked === undefined ? null : await system.listeners();
      if (checked === undefined || listeners === null || signal.aborted || !isStarting()) return;
      const ports = [...new Set(group.findParts().flatMap((pid) => listeners.of(pid).map(({ port }) => port)))];
      if (ports.length === 0 || listeners.all.some(({ port }) => port === checked.port)) continue;
      const fix =
        checked.port === spec().port ? `pass $PORT to the program, or set port: ${ports[0]}` : 'correct ready';
      this.#give(
        `the process listens on port ${ports.join(', ')}, but its ready check uses port ${checked.port}: ${fix} in clusterctl.yaml, unless it is still starting`,
      );
    }
  }

  #give(hint: string): void {
    this.#latest = hint;
    if (!this.#logged.has(hint)) this.#log.note(`hint: ${hint}`);
    this.#logged.add(hint);
  }
}

function lacksTerminal(output: Buffer): boolean {
  if (dockerTerminalErrors.some((error) => output.includes(error))) return true;
  const isError = (line: string) => /\/dev\/tty\b(?!\.)/.test(line) && noTerminalError.test(line);
  return output.includes('/dev/tty') && output.toString().split('\n').some(isError);
}

/** Resolves to true after this time, or to false when `signal` aborts. */
function elapses(ms: number, signal: AbortSignal): Promise<boolean> {
  return sleep(ms, true, { signal, ref: false }).catch(() => false);
}

/** Returns a hint if the output shows that an entry was written for bash, else null. */
export function shellHint(output: Buffer): string | null {
  const match = output.includes('/bin/sh: ') ? bashOnlyError.exec(output.toString()) : null;
  if (match === null) return null;
  const dot = match[1] === 'source' ? 'write `. ./FILE` instead of `source FILE`, or ' : '';
  return `entries run in /bin/sh, which is not bash: ${dot}use bash -c '…'`;
}
