/** The requests of `clusterctl session` (docs/reference/session.md). The library checks the ranges of values. */

import {
  anyNumber,
  anyText,
  type Check,
  type Fields,
  flag,
  listOf,
  object,
  oneOf,
  parseObject,
} from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { suggest } from '../../base/text/suggest.ts';
import { recoveries } from '../../etcd/recovery.ts';
import type {
  CheckOptions,
  ClusterOptions,
  LoadOptions,
  ResetOptions,
  RestartOptions,
  WaitOptions,
} from '../../library/api.ts';

/** The fields of each command. */
interface Commands {
  readonly start: ClusterOptions;
  readonly fault: { readonly fault: string };
  readonly heal: { readonly id?: string };
  readonly restart: RestartOptions & Named;
  readonly leader: WaitOptions;
  readonly 'new-leader': WaitOptions;
  readonly 'caught-up': WaitOptions;
  readonly 'endpoints-of': Named;
  readonly load: LoadOptions;
  readonly check: CheckOptions;
  readonly reset: ResetOptions;
  readonly 'accept-warnings': { readonly codes: readonly string[] };
  readonly log: Named;
  readonly 'last-lines': object;
  readonly summary: object;
  readonly cancel: { readonly id?: string };
  readonly close: object;
}

interface Named {
  readonly name: string;
}

export type SessionRequest = {
  [C in keyof Commands]: { readonly command: C; readonly fields: Commands[C] };
}[keyof Commands];

const text = optional(anyText);
const number = optional(anyNumber);
const onOff = optional(flag);
const time = optional(anyOf<number | string>([anyNumber, anyText], 'milliseconds, or a time such as "5s"'));
const etcdVersion = optional(oneOf(['3.6', '3.7']));
const flagValue = anyOf<string | number | boolean>([anyText, anyNumber, flag], 'a string, a number, true or false');

/** A new option of the library does not compile until it is here too. */
const commands: { readonly [C in keyof Commands]: Required<Fields<Commands[C]>> } = {
  start: {
    members: number,
    procfile: text,
    etcd: optional(anyOf<string | readonly string[]>([anyText, listOf(anyText)], 'a string, or a list of strings')),
    etcdVersion,
    recovery: optional(oneOf(recoveries)),
    flags: optional(recordOf(flagValue)),
    tls: onOff,
    links: onOff,
    disks: onOff,
    processes: onOff,
    fsync: onOff,
    snapshot: text,
    env: optional(recordOf(anyText)),
    usesClusterEnv: onOff,
    stateDir: text,
    readyWithin: time,
    failOnWarnings: onOff,
    acceptWarnings: optional(listOf(anyText)),
  },
  fault: { fault: anyText },
  heal: { id: text },
  restart: { name: anyText, etcd: text, etcdVersion },
  leader: { within: time },
  'new-leader': { within: time },
  'caught-up': { within: time },
  'endpoints-of': { name: anyText },
  load: {
    puts: number,
    gets: number,
    deletes: number,
    swaps: number,
    txns: number,
    leases: number,
    locks: number,
    watchers: number,
    clients: number,
    keys: number,
    timeout: time,
    seed: number,
    history: text,
  },
  check: { writeGap: time, within: time },
  reset: { rootPassword: text, within: time },
  'accept-warnings': { codes: listOf(anyText) },
  log: { name: anyText },
  'last-lines': {},
  summary: {},
  cancel: { id: text },
  close: {},
};

/** Parses one line. A field that is null counts as missing, because many languages write unset fields so. */
export function parseSessionRequest(line: string): Result<SessionRequest, string> {
  const value = parseObject(line);
  if (value === null) return err('a request must be a JSON object on one line, such as {"command":"start"}');
  const { command, ...given } = value;
  const [name, checks] = Object.entries(commands).find(([one]) => one === command) ?? [];
  if (name === undefined || checks === undefined)
    return err(`command: expected one of ${Object.keys(commands).join(', ')}`);
  const unknown = Object.keys(given).find((field) => !Object.hasOwn(checks, field));
  if (unknown !== undefined) return err(`${name} has no field ${unknown}: ${hintFor(unknown, Object.keys(checks))}`);
  const fields = Object.fromEntries(Object.entries(given).filter(([, field]) => field !== null));
  const checked = object<object>(checks)(fields, name);
  return checked.ok ? ok({ command, fields } as SessionRequest) : checked; // the fields have passed the checks of this command
}

function hintFor(unknown: string, known: readonly string[]): string {
  const near = suggest(unknown, known);
  return near === null ? `it takes ${known.join(', ') || 'none'}` : `did you mean ${near}?`;
}

function optional<T>(check: Check<T>): Check<T | undefined> {
  return (value, at) => (value === undefined ? ok(undefined) : check(value, at));
}

function anyOf<T>(checks: readonly Check<T>[], expected: string): Check<T> {
  return (value, at) =>
    checks.map((check) => check(value, at)).find((result) => result.ok) ?? err(`${at}: expected ${expected}`);
}

function recordOf<T>(check: Check<T>): Check<Readonly<Record<string, T>>> {
  return (value, at) => {
    if (Array.isArray(value)) return err(`${at}: expected an object`);
    const fields = Object.fromEntries(Object.keys(value ?? {}).map((name) => [name, check]));
    return object<Record<string, T>>(fields)(value, at);
  };
}
