/**
 * Brings the output of all processes together, line by line. No line of a stream is ever torn, merged with another or lost, and the lines
 * of a stream keep their order.
 */
import type { Readable } from 'node:stream';
import { timeOfDay } from '../../base/text/time-of-day.ts';
import type { HistoryWriter } from '../history/history.ts';
import { lastLines } from './last-lines.ts';
import {
  type LineStyle,
  linePrefix,
  type OutputStyle,
  partForTerminal,
  prefixLines,
  prefixLinesForTerminal,
} from './line-format.ts';
import { LineSplitter, lineBytesMax } from './line-splitter.ts';
import { eventRecord, type LogEvent, lineRecords } from './ndjson-format.ts';
import type { Output } from './output.ts';
import { PendingLine } from './pending-line.ts';
import { StreamReader } from './stream-reader.ts';
import { type Unfinished, UnfinishedLines } from './unfinished-lines.ts';

/** How long the output of an ended process may go on if something outside of the instance holds the pipe open. */
const drainMs = 250;
const unfinishedShownMax = 4 * 1024;
/** Of a longer line, only this much of its end counts until it is complete. */
const unfinishedBytesMax = 64 * 1024;

/** The log of one process: its lines, and those of the supervisor about it. */
export interface LogChannel {
  /** Reads a stream of the process to its end. */
  attach(stream: Readable, kind: 'stdout' | 'stderr', pid: number): void;
  /** Passes the lines of attached streams to `onData` as well, in whole blocks that it must not keep, until `signal` aborts. */
  listen(onData: (block: Buffer, stream: 'stdout' | 'stderr') => void, signal: AbortSignal): void;
  /** The same for a line that stays unfinished, with a newline added. It may come again when it has grown, and `listen` gets it later. */
  listenToUnfinished(onData: (block: Buffer) => void, signal: AbortSignal): void;
  /** Keeps its lines in this history from now on. */
  keepIn(history: HistoryWriter): void;
  /** Logs a line of the supervisor about the process. `event` says the same to programs. */
  note(text: string, event?: LogEvent): void;
  /** Writes a note that only readers of the log history need. */
  noteInHistory?(text: string): void;
  /** Resolves when all attached streams have ended. After 250 ms they are closed, whoever still holds them. */
  drain(): Promise<void>;
}

/** What a process has printed without a line end. */
export interface UnfinishedLine {
  readonly name: string;
  readonly bytes: Buffer;
}

/** Receives what the process of this name prints, as NDJSON records. */
export type Tap = (name: string, records: Buffer) => void;

export class LogMux {
  readonly #output: Output;
  readonly #style: OutputStyle | 'ndjson';
  readonly #reader = new StreamReader();
  readonly #open = new Set<Readable>();
  /** These hear everything that is printed. */
  readonly #taps = new Set<Tap>();
  /** Writers that cannot take more at the moment. */
  readonly #congested = new Set<Output | HistoryWriter>();
  /** Null if lines are printed as records. */
  readonly #unfinished: UnfinishedLines | null;
  /** What each attached stream has printed after its last newline. */
  readonly #lines = new Set<Unfinished>();
  readonly #report: (message: string) => void;

  /** `report` gets the notes about processes if lines have no prefix. */
  constructor(output: Output, style: OutputStyle | 'ndjson', report: (message: string) => void = () => {}) {
    this.#report = report;
    this.#output = output;
    this.#style = style;
    const leave = () => output.writeLatin1('\n');
    const isRead = () => output.linesWanted === null;
    this.#unfinished =
      style === 'ndjson' ? null : new UnfinishedLines(style.contained ? 'terminal' : 'file', leave, isRead);
    output.onCongestion = (congested) => this.#setCongested(output, congested);
  }

  /** Returns everything that processes have printed after their last newline, however recently. */
  allUnfinished(): readonly UnfinishedLine[] {
    return [...this.#lines].flatMap((line) => (line.bytes() === 0 ? [] : { name: line.name, bytes: line.from(0) }));
  }

  /** Returns the last 4 KiB of the lines that processes have left unfinished for now, while nobody reads the output as it comes. */
  unfinished(): readonly UnfinishedLine[] {
    return [...(this.#unfinished?.kept ?? [])].map((line) => ({
      name: line.name,
      bytes: line.from(Math.max(0, line.bytes() - unfinishedShownMax)),
    }));
  }

  /** Passes everything that is printed to `tap`, until the returned function is called. */
  tap(tap: Tap): () => void {
    this.#taps.add(tap);
    return () => this.#taps.delete(tap);
  }

  /** Returns the log of one process. */
  channel(name: string, colourIndex: number): LogChannel {
    let history: HistoryWriter | null = null;
    const style = this.#style;
    const format = style !== 'ndjson' && style.contained ? prefixLinesForTerminal : prefixLines;
    const head = (time: Date) => ({ time, monotonicMs: performance.now(), process: name });
    const prefixAt = prefixClock(name, colourIndex);
    const listeners = new Set<(block: Buffer, stream: 'stdout' | 'stderr') => void>();
    const unfinishedListeners = new Set<(block: Buffer) => void>();
    const part = (piece: Buffer, prefix: string) =>
      style !== 'ndjson' && style.contained ? partForTerminal(piece, prefix) : piece.toString('latin1');
    const printText = (block: Buffer, line: Unfinished, now: Date, style: OutputStyle) => {
      const prefix = prefixAt(now, style);
      const { linesWanted } = this.#output;
      let lines = linesWanted === null ? block : lastLines(block, linesWanted);
      const there = this.#unfinished?.makeRoom(line) ?? 0;
      if (there > 0) {
        const end = block.indexOf('\n');
        this.#output.writeLatin1(`${part(block.subarray(there, end), prefix)}\n`);
        lines = block.subarray(end + 1);
      }
      if (lines.length === 0) return;
      if (style.contained) this.#output.writeLatin1(prefixLinesForTerminal(lines, prefix));
      else this.#output.writeLines(lines, prefix);
    };
    const print = (block: Buffer, kind: 'stdout' | 'stderr', pid: number, line: Unfinished) => {
      const now = new Date();
      history?.append(now.getTime(), kind === 'stdout' ? 'o' : 'e', block);
      if (style === 'ndjson') this.#output.write(lineRecords(block, head(now), pid, kind));
      else printText(block, line, now, style);
      for (const onData of listeners) onData(block, kind);
      if (this.#taps.size > 0) this.#tell(name, lineRecords(block, head(now), pid, kind));
    };
    const note = (text: string, event: LogEvent) => {
      const now = new Date();
      const block = Buffer.from(`${text}\n`);
      history?.append(now.getTime(), 'n', block);
      if (this.#taps.size > 0) this.#tell(name, eventRecord(text, head(now), event));
      if (style === 'ndjson') this.#output.write(eventRecord(text, head(now), event));
      else if (style.isBare === true) this.#report(`${name}: ${text}`);
      else {
        this.#unfinished?.makeRoom(null);
        this.#output.writeLatin1(format(block, prefixAt(now, style)));
      }
    };
    const showPart = (piece: Buffer, isFirst: boolean) => {
      if (style === 'ndjson') return;
      const prefix = prefixAt(new Date(), style);
      this.#output.writeLatin1(`${isFirst ? prefix : ''}${part(piece, prefix)}`);
    };
    const pendingOf = (kind: 'stdout' | 'stderr', line: Unfinished) => {
      const stream = kind === 'stdout' ? 'o' : 'e';
      const end = () => line.from(Math.max(0, line.bytes() - unfinishedBytesMax));
      return new PendingLine({
        onCounts: () => {
          const block = Buffer.concat([end(), Buffer.of(0x0a)]);
          history?.keepUnfinished(Date.now(), stream, block);
          for (const onData of unfinishedListeners) onData(block);
        },
        onRests: () => {
          const record = eventRecord(end().toString(), head(new Date()), { type: 'unfinished-line', stream: kind });
          if (style === 'ndjson') this.#output.write(record);
          this.#tell(name, record);
        },
        onFinished: () => history?.dropUnfinished(stream),
      });
    };
    let streams: Attached[] = [];
    return {
      attach: (stream, kind, pid) => {
        const printOwn = (block: Buffer, line: Unfinished) => print(block, kind, pid, line);
        streams.push(this.#attach(stream, printOwn, { name, show: showPart }, (line) => pendingOf(kind, line)));
      },
      listen: (onData, signal) => addUntil(listeners, onData, signal),
      listenToUnfinished: (onData, signal) => addUntil(unfinishedListeners, onData, signal),
      keepIn: (writer) => {
        history = writer;
        writer.onCongestion = (congested) => this.#setCongested(writer, congested);
      },
      note: (text, event = { type: 'note' }) => note(text, event),
      noteInHistory: (text) => history?.append(Date.now(), 'n', Buffer.from(`${text}\n`)),
      drain: async () => {
        const draining = streams;
        streams = [];
        await Promise.all(draining.map((attached) => this.#drain(attached)));
      },
    };
  }

  #tell(name: string, records: Buffer): void {
    for (const tap of this.#taps) tap(name, records);
  }

  #attach(
    from: Readable,
    print: (block: Buffer, line: Unfinished) => void,
    of: Pick<Unfinished, 'name' | 'show'>,
    pendingOf: (line: Unfinished) => PendingLine,
  ): Attached {
    const onData = (chunk: Buffer) => {
      const block = splitter.push(chunk);
      if (block !== null) {
        pending.finished();
        print(block, line);
      }
      if (splitter.unfinishedBytes === 0) return;
      pending.grown();
      this.#unfinished?.grown(line);
    };
    const { stream, headroom } = this.#reader.read(from, onData);
    const splitter = new LineSplitter(lineBytesMax, headroom);
    const line: Unfinished = {
      bytes: () => splitter.unfinishedBytes,
      from: (bytes) => splitter.unfinished(bytes),
      ...of,
    };
    const pending = pendingOf(line);
    this.#open.add(stream);
    this.#lines.add(line);
    const end = () => {
      pending.finished();
      this.#lines.delete(line);
      this.#open.delete(stream);
      const tail = splitter.end();
      if (tail !== null) print(tail, line);
    };
    const closed = new Promise<void>((resolve) => stream.once('close', resolve)).then(end);
    stream.on('error', () => {}); // a broken pipe ends the stream like any other end: 'close' follows
    if (this.#congested.size > 0) stream.pause();
    return { stream, closed, end };
  }

  async #drain({ stream, closed, end }: Attached): Promise<void> {
    // An ended process has left only a little in its pipe. It is read even while a slow reader of our output holds up the rest.
    this.#open.delete(stream);
    stream.resume();
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<void>((resolve) => {
      timer = setTimeout(() => {
        // If the event loop itself was late, the contents of the pipe are read before the check phase.
        setImmediate(() => {
          stream.destroy();
          timer = setTimeout(resolve, drainMs);
        });
      }, drainMs);
    });
    await Promise.race([closed, late]);
    clearTimeout(timer);
    end();
  }

  #setCongested(writer: Output | HistoryWriter, congested: boolean): void {
    if (congested) this.#congested.add(writer);
    else this.#congested.delete(writer);
    for (const stream of this.#open) {
      if (this.#congested.size > 0) stream.pause();
      else stream.resume();
    }
  }
}

interface Attached {
  readonly stream: Readable;
  readonly closed: Promise<void>;
  /** Prints what never got its newline. When called again there is nothing left to print. */
  end(): void;
}

function addUntil<T>(listeners: Set<T>, listener: T, signal: AbortSignal): void {
  listeners.add(listener);
  signal.addEventListener('abort', () => listeners.delete(listener), { once: true });
}

/** Returns a function that gives the prefix of a process. It is worked out once a second. */
function prefixClock(name: string, colourIndex: number): (now: Date, style: LineStyle) => string {
  let [second, prefix] = [-1, ''];
  return (now, style) => {
    const wanted = Math.floor(now.getTime() / 1000);
    if (wanted !== second) prefix = linePrefix(name, colourIndex, timeOfDay(now.getTime()), style);
    second = wanted;
    return prefix;
  };
}
