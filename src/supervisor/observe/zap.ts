/** Parses the log lines of etcd, which are JSON objects as zap writes them. Pure. */
import { parseObject } from '../../base/json/json-check.ts';

export type ZapLevel = 'debug' | 'info' | 'warn' | 'error' | 'dpanic' | 'panic' | 'fatal';

export interface ZapLine {
  readonly level: ZapLevel;
  /** Unix time in milliseconds, with fractions. Null if the line has no time that can be read. */
  readonly ts: number | null;
  readonly msg: string;
  /** The place in etcd's code, such as `membership/cluster.go:392`. Null if the line has none. */
  readonly caller: string | null;
  /** All other fields, in the order of the line. */
  readonly fields: Readonly<Record<string, unknown>>;
}

const levels: readonly string[] = ['debug', 'info', 'warn', 'error', 'dpanic', 'panic', 'fatal'];

/** Parses a line without its newline. Returns null if it is not zap's. A line that does not begin as JSON costs next to nothing. */
export function parseZapLine(line: string): ZapLine | null {
  if (line.charCodeAt(0) !== 0x7b || line.charCodeAt(line.length - 1) !== 0x7d) return null;
  const { level, ts, msg, caller, ...fields } = parseObject(line) ?? {};
  if (!isLevel(level) || typeof msg !== 'string') return null;
  return { level, ts: timeOf(ts), msg, caller: typeof caller === 'string' ? caller : null, fields };
}

function isLevel(value: unknown): value is ZapLevel {
  return typeof value === 'string' && levels.includes(value);
}

/** Parses a time. etcd sets zap up to write ISO 8601; zap by itself writes seconds. */
function timeOf(ts: unknown): number | null {
  const ms = typeof ts === 'number' ? ts * 1000 : typeof ts === 'string' ? Date.parse(ts) : Number.NaN;
  return Number.isFinite(ms) ? ms : null;
}
