/** Takes a JSON log record apart, whichever logger has written it: level, message, fields and stack traces. Pure. */
import { isObject, type JsonObject, parseObject } from '../../base/json/json-check.ts';
import { type Level, levelNamed } from './level.ts';

export interface JsonRecord {
  readonly message: string;
  /** Without the level, the time, the message and the stack traces. */
  readonly fields: readonly (readonly [key: string, value: unknown])[];
  /** Each has several lines. */
  readonly traces: readonly string[];
}

const levelKeys = ['level', 'levelname', 'severity', 'log.level', '@level', 'lvl'];
const messageKeys = ['msg', 'message', '@message', 'event'];
const timeKeys = ['ts', 'time', 'timestamp', '@timestamp', 'asctime'];
/** These are the same in all records of a process, so they come last. */
const constantKeys = ['pid', 'hostname', 'v', '@version', 'ecs.version'];
/** A smaller number is a duration, and not a Unix time in seconds. */
const unixTimeMin = 1e9;

/** Returns the level of a line that begins with `{`. */
export function jsonLevel(line: string): Level {
  const object = objectOf(line);
  if (object === null) return 'none';
  const { level } = levelField(object);
  // By default, python-json-logger leaves out the level.
  return level === 'none' && typeof object['exc_info'] === 'string' ? 'error' : level;
}

/** Returns null if the line is not a JSON object with a level or a message. */
export function parseRecord(line: string): JsonRecord | null {
  const object = objectOf(line);
  if (object === null) return null;
  const { key, level } = levelField(object);
  // Data often has an `event`, so that is a message only beside a level.
  const messageKey = messageKeys.find((one) => typeof object[one] === 'string' && (one !== 'event' || key !== null));
  if (key === null && messageKey === undefined) return null;
  const omitted = [level === 'unknown' ? null : key, messageKey, timeKeys.find((one) => isTime(object[one]))];
  // zap's: etcd has a place in its code on each line, and a logger that the message names anyway.
  if ('ts' in object) omitted.push('caller', 'logger');
  const entries = Object.entries(object).filter(([name]) => !omitted.includes(name));
  entries.sort(([a], [b]) => Number(constantKeys.includes(a)) - Number(constantKeys.includes(b)));

  const text = messageKey === undefined ? '' : String(object[messageKey]);
  const firstEnd = isTrace(text) ? text.indexOf('\n') : text.length;
  const traces = firstEnd < text.length ? [text.slice(firstEnd + 1)] : [];
  return { message: text.slice(0, firstEnd), fields: withoutTraces(entries, traces, 1), traces };
}

function objectOf(line: string): JsonObject | null {
  const object = line.startsWith('{') ? parseObject(line) : null;
  const { record, text } = object ?? {};
  if (!isObject(record) || typeof text !== 'string' || !isObject(record['level'])) return object;
  // Loguru nests its record, and has the stack trace only in its text.
  const { level, message, extra } = record;
  const traceStart = text.indexOf('\nTraceback ');
  return {
    level: level['name'],
    message,
    ...(isObject(extra) && extra),
    ...(traceStart >= 0 && { exception: text.slice(traceStart + 1) }),
  };
}

/** Prefers a key with a known level, because `level` may also be a field of the application. */
function levelField(object: JsonObject): { readonly key: string | null; readonly level: Level } {
  const found = levelKeys.flatMap((key) => {
    const value = object[key];
    return typeof value === 'string' || typeof value === 'number' ? { key, level: levelNamed(value) } : [];
  });
  return found.find(({ level }) => level !== 'unknown') ?? found[0] ?? { key: null, level: 'none' };
}

function isTime(value: unknown): boolean {
  return typeof value === 'number' ? value >= unixTimeMin : typeof value === 'string' && /^\d{4}-\d\d-\d\d/.test(value);
}

/** The frames of a stack trace are indented lines. */
function isTrace(value: string): boolean {
  return /\n(?:\t| {2})/.test(value);
}

/** Moves the stack traces of these fields, and of objects up to `depth` below them, to `traces`. */
function withoutTraces(fields: JsonRecord['fields'], traces: string[], depth: number): JsonRecord['fields'] {
  return fields.flatMap(([key, value]): JsonRecord['fields'] => {
    if (isObject(value) && depth > 0)
      return [[key, Object.fromEntries(withoutTraces(Object.entries(value), traces, depth - 1))]];
    if (typeof value !== 'string' || !isTrace(value)) return [[key, value]];
    traces.push(value);
    // Python names the exception at the end, which may not fit into the pane.
    return value.startsWith('Traceback ') ? [[key, value.trimEnd().split('\n').at(-1)]] : [];
  });
}
