/** Log lines of etcdctl and etcdutl, in the format of etcd's. They go to standard error. */
import { encodeRecord } from '../../../server/log/encode.ts';
import type { Level, LogFields, LogFormat } from '../../../server/log/record.ts';
import type { Host } from './host.ts';

/** Prints lines of one part of a program. */
export class Log {
  readonly #host: Host;
  readonly #format: LogFormat;
  readonly #caller: string;
  readonly #logger: string;

  /** `caller` is the source file, and `logger` the name that lines carry, or ''. */
  constructor(host: Host, format: LogFormat, caller: string, logger = '') {
    this.#host = host;
    this.#format = format;
    this.#caller = caller;
    this.#logger = logger;
  }

  info(message: string, fields: LogFields = {}): void {
    this.#print('info', message, fields);
  }

  warn(message: string, fields: LogFields = {}): void {
    this.#print('warn', message, fields);
  }

  error(message: string, fields: LogFields = {}): void {
    this.#print('error', message, fields);
  }

  fatal(message: string, fields: LogFields = {}): void {
    this.#print('fatal', message, fields);
  }

  #print(level: Level, message: string, fields: LogFields): void {
    const record = { level, timeUs: Date.now() * 1000, logger: this.#logger, caller: this.#caller, message, fields };
    this.#host.complain(encodeRecord(record, this.#format));
  }
}
