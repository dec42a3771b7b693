/** Formats the log for programs, one JSON object a line: the lines of processes, and what the supervisor does. Pure but for Buffer. */
import { eventText } from '../observe/event-text.ts';
import type { RunEvent } from '../observe/model.ts';
import type { Exit } from '../process/machine.ts';

/** What happened to a process. Programs read this, people the text that comes with it. */
export type LogEvent =
  | { readonly type: 'starting' }
  | ({ readonly type: 'exited' } & Exit)
  /** The ready check has succeeded for the first time since the process started, `afterMs` ago. */
  | { readonly type: 'process-ready'; readonly afterMs: number }
  /** The process was ready, but its check fails now. */
  | { readonly type: 'process-unready'; readonly reason: string }
  /** The check succeeds again, after it had failed for `afterMs`. */
  | { readonly type: 'process-ready-again'; readonly afterMs: number }
  /** The restart policy will start the process again after a delay. */
  | { readonly type: 'restarting'; readonly delayMs: number }
  /** The process has printed the text without a line end, and nothing since. The whole line follows when it is complete. */
  | { readonly type: 'unfinished-line'; readonly stream: 'stdout' | 'stderr' }
  /** Anything else that the supervisor says about the process. */
  | { readonly type: 'note' };

/** The fields that all records about one process and one moment share. */
export interface RecordHead {
  readonly time: Date;
  /** Milliseconds since the start of the run, on a clock that never goes back. Null, and left out, if only that run knew it. */
  readonly monotonicMs: number | null;
  readonly process: string;
}

/**
 * Returns one record for each line of a block:
 * `{"time":"…","monotonicMs":12.3,"process":"web","pid":7,"stream":"stdout","line":"hello"}`.
 * If a line is not UTF-8, `base64` has its original bytes. A `pid` of null is left out.
 */
export function lineRecords(block: Buffer, head: RecordHead, pid: number | null, stream: 'stdout' | 'stderr'): Buffer {
  const prefix = `${headJson(head)}${pid === null ? '' : `,"pid":${pid}`},"stream":"${stream}"`;
  const records: string[] = [];
  for (let from = 0; from < block.length;) {
    const end = block.indexOf(0x0a, from);
    const bytes = block.subarray(from, end < 0 ? block.length : end);
    from += bytes.length + 1;
    const line = bytes.toString('utf8');
    const lossy = line.includes('\ufffd') && !Buffer.from(line, 'utf8').equals(bytes);
    const raw = lossy ? `,"base64":"${bytes.toString('base64')}"` : '';
    records.push(`${prefix},"line":${JSON.stringify(line)}${raw}}\n`);
  }
  return Buffer.from(records.join(''));
}

/**
 * Returns the record of an event:
 * `{"time":"…","monotonicMs":12.3,"process":"web","event":"exited","code":0,"signal":null,"text":"exited with code 0"}`.
 */
export function eventRecord(text: string, head: RecordHead, event: LogEvent): Buffer {
  const { type, ...fields } = event;
  const more = JSON.stringify({ event: type, ...fields, text }).slice(1);
  return Buffer.from(`${headJson(head)},${more}\n`);
}

/**
 * Returns the record of an event that is not about a single process:
 * `{"time":"…","monotonicMs":12.3,"event":"leader-changed","cluster":"…","from":"etcd1",…,"text":"…"}`.
 * If `monotonicMs` is null it is left out: another process does not know it.
 */
export function runEventRecord(event: RunEvent, monotonicMs: number | null): Buffer {
  const { type, atMs, ...fields } = event;
  const time = new Date(atMs).toISOString();
  const head = monotonicMs === null ? { time } : { time, monotonicMs: rounded(monotonicMs) };
  return Buffer.from(`${JSON.stringify({ ...head, event: type, ...fields, text: eventText(event) })}\n`);
}

/** Returns the beginning of a record, up to where more fields go. */
function headJson({ time, monotonicMs, process }: RecordHead): string {
  const clock = monotonicMs === null ? {} : { monotonicMs: rounded(monotonicMs) };
  return JSON.stringify({ time: time.toISOString(), ...clock, process }).slice(0, -1);
}

function rounded(ms: number): number {
  return Math.round(ms * 1000) / 1000;
}
