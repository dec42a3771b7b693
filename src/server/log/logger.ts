/** The member's logger. It prints structured lines in etcd's format. */
import { encodeRecord } from './encode.ts';
import { type Level, type LogFields, type LogFormat, levels } from './record.ts';
import type { Sink } from './sink.ts';

export interface Logger {
  /** The lowest level that is printed. */
  readonly level: Level;
  /** Returns whether lines of `level` are printed. Ask this before you compute costly fields. */
  enabled(level: Level): boolean;
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** Prints the line and flushes. Unlike zap's `fatal` it does not end the process: the caller must. */
  fatal(message: string, fields?: LogFields): void;
  /** Returns a logger whose lines carry `name` as "logger". If this logger has a name, both are joined with a dot. */
  named(name: string): Logger;
  /** Returns a logger whose lines carry this "caller": a source file below src/server, such as "member/consensus/driver.ts". */
  at(caller: string): Logger;
}

/** A logger that owns its outputs. */
export interface RootLogger extends Logger {
  /** Writes all pending lines and waits up to a second for slow readers. Call this before you end the process with a signal. */
  flush(): void;
  /** Flushes and closes the outputs. Later lines are dropped. */
  close(): void;
}

export interface LoggerOptions {
  readonly level: Level;
  readonly format: LogFormat;
  readonly sinks: readonly Sink[];
  /** Microseconds since the Unix epoch. */
  readonly nowUs: () => number;
}

export function createLogger(options: LoggerOptions): RootLogger {
  const core = new LogCore(options);
  return Object.assign(new CoreLogger(core, '', 'etcd/main.ts'), {
    flush: () => core.flush(),
    close: () => core.close(),
  });
}

class LogCore {
  readonly level: Level;
  readonly threshold: number;
  readonly #options: LoggerOptions;
  readonly #sampler = new Sampler();

  constructor(options: LoggerOptions) {
    this.#options = options;
    this.level = options.level;
    this.threshold = levels.indexOf(options.level);
  }

  print(level: Level, logger: string, caller: string, message: string, fields: LogFields): void {
    const timeUs = this.#options.nowUs();
    if (!this.#sampler.passes(level, message, timeUs)) return;
    const line = encodeRecord({ level, timeUs, logger, caller, message, fields }, this.#options.format);
    for (const sink of this.#options.sinks) {
      const dropped = sink.takeDropped();
      if (dropped > 0) sink.write(this.#droppedLine(timeUs, dropped));
      sink.write(line);
    }
  }

  #droppedLine(timeUs: number, lines: number): string {
    const message = 'dropped log lines because the reader did not keep up';
    const record = { level: 'warn', timeUs, logger: '', caller: 'log/logger.ts', message, fields: { lines } } as const;
    return encodeRecord(record, this.#options.format);
  }

  flush(): void {
    for (const sink of this.#options.sinks) sink.flush();
  }

  close(): void {
    for (const sink of this.#options.sinks) sink.close();
  }
}

const noFields: LogFields = {};

class CoreLogger implements Logger {
  readonly #core: LogCore;
  readonly #name: string;
  readonly #caller: string;

  constructor(core: LogCore, name: string, caller: string) {
    this.#core = core;
    this.#name = name;
    this.#caller = caller;
  }

  get level(): Level {
    return this.#core.level;
  }

  enabled(level: Level): boolean {
    return levels.indexOf(level) >= this.#core.threshold;
  }

  debug(message: string, fields?: LogFields): void {
    this.#print('debug', message, fields);
  }

  info(message: string, fields?: LogFields): void {
    this.#print('info', message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    this.#print('warn', message, fields);
  }

  error(message: string, fields?: LogFields): void {
    this.#print('error', message, fields);
  }

  fatal(message: string, fields?: LogFields): void {
    this.#print('fatal', message, fields);
    this.#core.flush();
  }

  named(name: string): Logger {
    return new CoreLogger(this.#core, this.#name === '' ? name : `${this.#name}.${name}`, this.#caller);
  }

  at(caller: string): Logger {
    return new CoreLogger(this.#core, this.#name, caller);
  }

  #print(level: Level, message: string, fields: LogFields | undefined): void {
    if (this.enabled(level)) this.#core.print(level, this.#name, this.#caller, message, fields ?? noFields);
  }
}

const passFirst = 100;
const passEvery = 100;
const windowUs = 1_000_000;
/** The most distinct messages that are counted in one second. Beyond it all counts start again, so that more lines pass, never fewer. */
export const messagesMax = 4096;

/** Thins out floods of log lines as zap does in etcd: of equal lines in one second, the first 100 are printed, then every 100th. */
export class Sampler {
  #windowStartUs = 0;
  readonly #counts = new Map<string, number>();

  /** Counts the line and returns whether to print it. Lines are equal if they share level and message. */
  passes(level: Level, message: string, timeUs: number): boolean {
    if (timeUs - this.#windowStartUs >= windowUs || timeUs < this.#windowStartUs) {
      this.#windowStartUs = timeUs;
      this.#counts.clear();
    }
    const key = `${level} ${message}`;
    const count = (this.#counts.get(key) ?? 0) + 1;
    if (count === 1 && this.#counts.size >= messagesMax) this.#counts.clear();
    this.#counts.set(key, count);
    return count <= passFirst || (count - passFirst) % passEvery === 0;
  }
}
