/**
 * The messages between a supervisor and its remote control. Each is a JSON object on a line of its own, and requests are answered in order.
 * Pure.
 *
 *   {"command":"stop","names":["web"]}   →   {"ok":true,"status":{…}}   or   {"ok":false,"error":"unknown proc: nosuch"}
 *
 * A reply comes when the request has been carried out: after `stop`, nothing of the process is alive.
 */

import { err, ok, type Result } from '../../base/result.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { FaultFacts, Observation, RunEvent } from '../observe/model.ts';
import type { TerminalSize } from '../process/leader.ts';
import type { Exit } from '../process/machine.ts';

export const controlCommands = [
  'status',
  'start',
  'stop',
  'restart',
  'stop-all',
  'restart-all',
  'rolling-restart',
  'reload',
] as const;
export type ControlCommand = (typeof controlCommands)[number];

export interface ControlRequest {
  readonly command: ControlCommand;
  /** The names of entries or instances, for start, stop, restart and rolling-restart. A rolling-restart without names restarts all. */
  readonly names: readonly string[];
  /** How long each step of a rolling-restart may take, in milliseconds. The default is a minute. */
  readonly timeoutMs?: number;
  /** For restart: gives the processes a pseudo-terminal from then on. */
  readonly tty?: boolean;
}

/** Injects, heals or lists faults. */
export type FaultRequest =
  /**
   * `fault` is a `FaultCommand`, which is checked where it is carried out. `words` say the same to supervisors that do not know `fault`.
   * Others ignore them.
   */
  | { readonly command: 'fault'; readonly fault: object; readonly words?: readonly string[] }
  /** What the command line has after `clusterctl fault`. */
  | { readonly command: 'fault'; readonly fault?: never; readonly words: readonly string[] };

/** The result of a fault request. */
export interface FaultReply {
  /** The result for people, with a line for each fault. */
  readonly text: string;
  /** The faults that were injected, healed or listed. */
  readonly faults: readonly FaultFacts[];
}

/** Asks about the run without changing anything. */
export type LookRequest =
  | { readonly command: 'observation' }
  /**
   * The reply is followed by an `EventLine` for each event, until either side closes the connection. If `sinceMs` (Unix time) is not null,
   * the events since then come first. The connection takes no more requests.
   */
  | { readonly command: 'events'; readonly sinceMs: number | null }
  /** The same for what these entries or instances print from now on, in the records of `start --output ndjson`. No names means all. */
  | { readonly command: 'lines'; readonly names: readonly string[] };

/**
 * Connects the client to the terminal of a process, which gets the size of the client's. After the reply, the supervisor sends a
 * `TerminalOutput` for each piece of output, beginning with the end of what the terminal has shown before. The client sends `TerminalInput`.
 * That ends with the process, or when either side closes the connection.
 */
export interface TerminalRequest extends TerminalSize {
  readonly command: 'terminal';
  /** The name of an instance, or of an entry that has only one. */
  readonly name: string;
}

export interface TerminalOutput {
  /** The bytes in base64, with everything that moves the cursor or sets colours. */
  readonly output: string;
}

/** What somebody types, in which a return is the Enter key, or the size that their terminal has now. */
export type TerminalInput = { readonly text: string } | TerminalSize;

/** Lets a process that calls `etcd` find another one from its next start on. */
export interface EtcdRequest {
  readonly command: 'choose-etcd';
  readonly name: string;
  /** `bundled`, `system` or an absolute path. */
  readonly etcd: string;
}

export type AnyRequest = ControlRequest | LookRequest | FaultRequest | TerminalRequest | EtcdRequest;

export interface EventLine {
  readonly event: RunEvent;
}

export type ControlReply =
  /** `observation` and `fault` are set if they were asked for. */
  | {
      readonly ok: true;
      readonly status: RunStatus;
      readonly observation?: Observation;
      readonly fault?: FaultReply;
    }
  | { readonly ok: false; readonly error: string };

/** The status of a run, which `status --json` prints too. Fields are only ever added. If a meaning changes, `version` is raised. */
export interface RunStatus {
  readonly version: 1;
  readonly pid: number;
  /** The Procfile, or the state folder of a generated cluster. */
  readonly source: string;
  readonly startedAt: string;
  /** The folder of the log history; null if none is kept. */
  readonly history: string | null;
  /** The active faults, oldest first. */
  readonly faults: readonly FaultFacts[];
  readonly processes: readonly ProcessStatus[];
}

/** `done`: the process was a task, because it exited with code 0 and has no ready check that it could have missed. */
export type Outcome = 'done' | 'failed';

export interface ProcessStatus {
  readonly name: string;
  readonly entry: string;
  /** `waiting`: for others to be ready, or for the delay before a restart. */
  readonly state: 'waiting' | 'running' | 'stopping' | 'stopped';
  /** True if the process runs and its ready check, if any, has succeeded since the start. If it is meant to finish, true once it has. */
  readonly ready: boolean;
  /** True if a fault has suspended the process (SIGSTOP). */
  readonly paused: boolean;
  /** True if the process runs on a pseudo-terminal. */
  readonly tty: boolean;
  readonly pid: number | null;
  readonly port: number | null;
  /** Where clients reach it, if it is an etcd. */
  readonly clientUrl: string | null;
  /** The same address, with the certificate files that the supervisor uses for it. */
  readonly endpoint: MemberEndpoint | null;
  /** When the process last started, if it ever did. */
  readonly startedAt: string | null;
  readonly uptimeMs: number | null;
  /** How often the process has been started again. */
  readonly restarts: number;
  /** How the process last ended, if it ever did. */
  readonly exit: Exit | null;
  /** What it means that the process has ended by itself. Null if it is alive, was told to end, or starts again. */
  readonly outcome: Outcome | null;
}

const timeoutMsMax = 24 * 60 * 60 * 1000;
/** A longer request is refused. */
export const requestBytesMax = 64 * 1024;

/** Parses one line. The error goes back to the sender. */
export function parseRequest(line: string): Result<AnyRequest, string> {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return err('a request is one line of JSON');
  }
  if (typeof value !== 'object' || value === null || !('command' in value)) return err('a request has a command');
  if (value.command === 'observation') return ok({ command: 'observation' });
  if (value.command === 'events') {
    const sinceMs = 'sinceMs' in value && typeof value.sinceMs === 'number' ? value.sinceMs : null;
    return ok({ command: 'events', sinceMs });
  }
  if (value.command === 'fault') {
    const { fault, words }: { readonly command: unknown; readonly fault?: unknown; readonly words?: unknown } = value;
    if (typeof fault === 'object' && fault !== null) return ok({ command: 'fault', fault });
    if (fault !== undefined) return err('a fault is an object');
    return isTexts(words) ? ok({ command: 'fault', words }) : err('words of a fault are strings');
  }
  if (value.command === 'terminal') {
    const size = sizeOf(value);
    const name: unknown = 'name' in value ? value.name : null;
    return typeof name === 'string' && size !== null
      ? ok({ command: 'terminal', name, ...size })
      : err('terminal needs the name of a process, and columns and rows from 1 to 1000');
  }
  if (value.command === 'choose-etcd') {
    const { name, etcd }: { readonly command: unknown; readonly name?: unknown; readonly etcd?: unknown } = value;
    return typeof name === 'string' && typeof etcd === 'string'
      ? ok({ command: 'choose-etcd', name, etcd })
      : err('choose-etcd needs the name of a process, and an etcd');
  }
  const isLines = value.command === 'lines';
  const command = controlCommands.find((one) => one === value.command);
  if (command === undefined && !isLines) return err(`unknown command ${String(value.command)}`);
  const names: unknown = 'names' in value ? value.names : [];
  if (!isTexts(names)) return err('names are strings');
  if (command === undefined) return ok({ command: 'lines', names });
  const request = { command, names, ...('tty' in value && value.tty === true && { tty: true }) };
  if (!('timeoutMs' in value)) return ok(request);
  const { timeoutMs } = value;
  const isTime = typeof timeoutMs === 'number' && timeoutMs >= 0 && timeoutMs <= timeoutMsMax;
  return isTime ? ok({ ...request, timeoutMs }) : err('timeoutMs is a number of milliseconds, a day at most');
}

/** A larger terminal does not exist. */
const terminalCellsMax = 1_000;

function sizeOf(value: object): TerminalSize | null {
  const { columns, rows }: { readonly columns?: unknown; readonly rows?: unknown } = value;
  const isSize = (one: unknown): one is number =>
    typeof one === 'number' && Number.isInteger(one) && one >= 1 && one <= terminalCellsMax;
  return isSize(columns) && isSize(rows) ? { columns, rows } : null;
}

/** Parses a line that follows a `terminal` request. The error goes back to the sender. */
export function parseTerminalInput(line: string): Result<TerminalInput, string> {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    value = null;
  }
  const input = typeof value === 'object' && value !== null ? value : {};
  if ('text' in input && typeof input.text === 'string') return ok({ text: input.text });
  const size = sizeOf(input);
  return size === null ? err('a terminal takes {"text":"…"} or {"columns":80,"rows":24}') : ok(size);
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((one) => typeof one === 'string');
}

/** The error for a client over TCP that does not know the token. */
export const wrongToken = 'the token is wrong or missing';

/** Whether a line over TCP is `{"command":"hello","nonce":"…"}`. Its sender is going to prove that it knows the token (proof.ts). */
export function isHello(line: string): boolean {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null && 'command' in value && value.command === 'hello';
  } catch {
    return false;
  }
}

/** Returns the token that a request over TCP contains, as in `{"command":"status","token":"…"}`. Empty if there is none. */
export function tokenOf(line: string): string {
  try {
    const value: unknown = JSON.parse(line);
    const has = typeof value === 'object' && value !== null && 'token' in value;
    return has && typeof value.token === 'string' ? value.token : '';
  } catch {
    return '';
  }
}
