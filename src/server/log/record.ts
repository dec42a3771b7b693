/** The parts of a log line. */
import type { Duration } from '../../base/text/duration.ts';

/** From the least severe to the most severe. A logger prints its own level and those after it. */
export const levels = ['debug', 'info', 'warn', 'error', 'dpanic', 'panic', 'fatal'] as const;
export type Level = (typeof levels)[number];

/** 64-bit ids are hex strings or bigint, and spans of time are Duration. An Error is printed as its message and those of its causes. */
export type FieldValue =
  | string
  | number
  | bigint
  | boolean
  | null
  | Duration
  | Error
  | readonly FieldValue[]
  | { readonly [key: string]: FieldValue };

/** Fields are printed in the order of the keys. */
export type LogFields = Readonly<Record<string, FieldValue>>;

export interface LogRecord {
  readonly level: Level;
  /** Microseconds since the Unix epoch. */
  readonly timeUs: number;
  /** The dotted name of the logger, such as "raft". Empty for the root logger. */
  readonly logger: string;
  /** The source file that the line comes from, such as "member/consensus/driver.ts". */
  readonly caller: string;
  readonly message: string;
  readonly fields: LogFields;
}

export type LogFormat = 'json' | 'console';
