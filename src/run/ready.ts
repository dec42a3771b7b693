/** Waits until all processes of a run are ready, and says why if they cannot be. */
import { setMaxListeners } from 'node:events';
import { pollUntil } from '../base/poll-until.ts';
import { err, ok, type Result } from '../base/result.ts';
import { lastLines } from '../supervisor/output/last-lines.ts';
import type { SupervisedProcess } from '../supervisor/process/process.ts';
import { type RunReadiness, readinessOf } from '../supervisor/ready/run-readiness.ts';
import type { Run } from './run.ts';

export interface NotReady {
  /** `late`: the processes may still become ready. `failed`: they will not. */
  readonly type: 'late' | 'failed';
  readonly reason: string;
  /** The first and the last lines of the process that has failed. Empty if none has. */
  readonly words: string;
}

/** The default time limit. Building and migrating may take that long. */
export const readyTimeoutMs = 5 * 60_000;
/** The longest delay between two polls. A process without a ready check becomes ready without any event. */
const pollMs = 20;
/** How many of the last lines of a failed process are shown. */
const lastWordsLines = 10;
const lastWordsBytesMax = 16 * 1024;

/** Resolves when the processes are ready, by default all, or with the reason why they are not. */
export async function untilReady(
  run: Run,
  timeoutMs: number,
  only?: readonly SupervisedProcess[],
): Promise<Result<void, NotReady>> {
  const outputs = new Map<string, Excerpt>();
  const listening = new AbortController();
  setMaxListeners(0, listening.signal); // one for each process
  const onOutput = (name: string, block: Buffer) => {
    const before = outputs.get(name);
    const recent = Buffer.concat([before?.last ?? Buffer.alloc(0), block]).subarray(-lastWordsBytesMax);
    const last = lastLines(recent, lastWordsLines);
    outputs.set(name, {
      first: before?.first ?? Buffer.from(block.subarray(0, block.indexOf('\n') + 1)),
      last,
      isCut: before?.isCut === true || last.length < recent.length,
    });
  };
  run.listen(onOutput, listening.signal);
  /** Succeeds with the outcome once there is one. */
  const poll = async (): Promise<Result<Result<void, NotReady>, string>> => {
    const { processes, stopping } = run.supervisor;
    const readiness = readinessNow(only ?? processes);
    if (readiness.type === 'ready') return ok(ok(undefined));
    if (stopping) return ok(err({ type: 'failed', reason: 'ended before everything was ready', words: '' }));
    if (readiness.type !== 'failed') return err(readiness.reason);
    const reason = `${readiness.reason}, so not everything can be ready`;
    return ok(err({ type: 'failed', reason, words: textOf(outputs.get(readiness.name)) }));
  };
  try {
    const polled = await pollUntil(poll, { timeoutMs, pause: () => run.changed(pollMs) });
    return polled.ok
      ? polled.value
      : err({ type: 'late', reason: `gave up after ${timeoutMs / 1000} s: ${polled.error}`, words: '' });
  } finally {
    listening.abort();
  }
}

/** Returns how far these processes are from being ready. */
export function readinessNow(processes: readonly SupervisedProcess[]): RunReadiness {
  return readinessOf(
    processes.filter((one) => !one.dormant).map((one) => ({ status: one.status(new Date()), check: one.spec.ready })),
  );
}

/**
 * The beginning and the end of what a process has printed. Programs that do not like a flag often say so first and then print their manual.
 */
interface Excerpt {
  readonly first: Buffer;
  readonly last: Buffer;
  /** True if there was more between the two. */
  readonly isCut: boolean;
}

function textOf(words: Excerpt | undefined): string {
  return words === undefined ? '' : `${words.isCut ? `${words.first}…\n` : ''}${words.last}`.trimEnd();
}
