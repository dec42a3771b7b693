/**
 * The control protocol of a supervisor: one JSON object per line, with replies in request order. Pure.
 *
 *   {"command":"stop","names":["web"]}
 *   → {"ok":true,"status":{…}}   or   {"ok":false,"error":"unknown proc: nosuch"}
 *
 * A reply is sent when the request has completed: after `stop`, the process and its descendants have exited.
 */

import {
  anyListOf,
  anyText,
  atLeast,
  integerFrom,
  type JsonObject,
  numberFrom,
  orElse,
  parseObject,
} from '../../base/json/json-check.ts';
import type { Qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { DashboardConfig } from '../config/settings.ts';
import type { EnvFileLists, EnvRules } from '../env-file/rules.ts';
import { instancesMax } from '../formation.ts';
import type { ObservationDelta } from '../observe/delta.ts';
import type { FaultFacts, Observation, RunEvent, ServiceFacts, UndeclaredAddress } from '../observe/model.ts';
import type { Address } from '../participant.ts';
import type { ScreenSnapshot, TerminalSize } from '../process/leader.ts';
import type { Exit } from '../process/machine.ts';
import type { Move, SocketMove } from '../services/moved-addresses.ts';
import type { Source } from './path.ts';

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

/** A request that may start processes. */
export interface StartingRequest {
  /** Delays the reply by up to this many milliseconds, until the started processes are ready or have failed. */
  readonly watchMs?: number;
}

export interface ControlRequest extends StartingRequest {
  readonly command: ControlCommand;
  /** Entries or instances, for start, stop, restart and rolling-restart. For rolling-restart, empty means all. */
  readonly names: readonly string[];
  /** How long each step of a rolling-restart may take, in milliseconds. The default is a minute. */
  readonly timeoutMs?: number;
  /** For restart: gives the processes a pseudo-terminal from then on. */
  readonly tty?: boolean;
  /** For stop: the run does not end with its last process while one of these processes stays stopped. */
  readonly keepRun?: boolean;
}

/** An unexpected result of a request that was carried out. */
export interface ControlWarning {
  /** `exited`: a process without a ready check exited with code 0, so the process may be a task. */
  readonly code:
    | 'stale-settings'
    | 'stale-pipe'
    | 'overridden-edit'
    | 'env-file'
    | 'failed'
    | 'exited'
    | 'not-ready'
    | 'run-ended'
    | 'lost-folder';
  readonly message: string;
  /** An excerpt of what the process printed before it exited. */
  readonly output?: string;
}

/** An expected result of a request that the request's user wants to know. */
export interface ControlNote {
  readonly code: 'changed-variables';
  readonly message: string;
}

/** The sources of the variables of a run. Paths are absolute, and null means the default. */
export interface RunEnvironment {
  readonly cwd: string;
  /** What the supervisor inherited from the shell that started the supervisor. */
  readonly variables: EnvironmentVariables;
  readonly procfile: string | null;
  /** False if the run reads no settings file. */
  readonly config: string | false | null;
  /** In the order in which `envRules` read the files. */
  readonly envFiles: readonly string[] | null;
  readonly envRules: EnvRules;
  /** What `--env` and `--env-rules` have said, or null where the settings decide. */
  readonly envFlags: { readonly files: EnvFileLists | null; readonly rules: EnvRules | null };
  readonly stateDir: string;
  /** The bytes of the files that are pipes, in base64, by their paths. Absent if there are none. */
  readonly pipes?: Readonly<Record<string, string>>;
  /** The addresses of development that a test has replaced. Absent if there are none. */
  readonly moves?: readonly Move[];
  /** The same for unix sockets. */
  readonly socketMoves?: readonly SocketMove[];
}

/** What a process of `start` uses, and a test beside `start` must leave alone. Commands may hold secrets, so commands appear as digests. */
export interface Holdings {
  readonly name: string;
  readonly entry: string;
  /** The process's working folder, without links. */
  readonly cwd: string;
  readonly commandDigest: string;
  /** The digest of the process's working folder and expanded `stop` command. Null if the process has no `stop` command, or is down. */
  readonly stopDigest: string | null;
  /** The ids of the containers that the process's clients have started. */
  readonly containers: readonly string[];
  /** The ports that those containers publish. */
  readonly published: readonly number[];
}

/** Injects, heals or lists faults. */
export type FaultRequest =
  /** `fault` is a `FaultCommand`, validated by the request's handler. */
  | { readonly command: 'fault'; readonly fault: object }
  /** The arguments of `clusterctl fault`. */
  | { readonly command: 'fault'; readonly fault?: never; readonly words: readonly string[] };

/** The result of a fault request. */
export interface FaultReply {
  /** Why the injected fault may have tested nothing, or the wrong process. A doubt makes a scenario inconclusive. */
  readonly doubt?: string | undefined;
  /** The traffic that a fault on links may miss. `text` includes these clauses. */
  readonly gaps?: readonly string[];
  /** What a power failure has discarded. `file` is null for a bundled member, which reports only a total. */
  readonly lostWrites?: readonly { readonly process: string; readonly file: string | null; readonly bytes: number }[];
  /** After `elect`: whether the member was elected, or led already. */
  readonly isElected?: boolean | undefined;
  /** After `elect`: present if nobody has voted, because the member has not stepped down as the leader. */
  readonly isUndeposed?: true | undefined;
  /** After `elect`: what was observed of the election. `text` includes this clause. */
  readonly election?: string;
  /** Why the injected fault has shown no effect, if the reason is known. */
  readonly hint?: string;
  /** Warnings, one on each line: that traffic bypasses the fault, or that `--env` cannot reach its process. */
  readonly note?: string;
  /** The lines of `note`, each with its code and level. */
  readonly qualifiers?: readonly Qualifier[];
  /** The result for people, with a line for each fault. */
  readonly text: string;
  /** The faults that were injected, healed or listed. */
  readonly faults: readonly FaultFacts[];
}

/** A read-only request. */
export type ObserveRequest =
  | { readonly command: 'observation' }
  /** Asks for a status with `listening`, which is too expensive for every status. */
  | { readonly command: 'ports' }
  | { readonly command: 'holdings' }
  /** Refused over TCP, because the reply may contain secrets. */
  | { readonly command: 'environment' }
  /**
   * The reply is followed by an `EventLine` for each event, until either side closes the connection. If `sinceMs` (Unix
   * time) is not null, the events since then are replayed first. The connection accepts no further requests.
   */
  | { readonly command: 'events'; readonly sinceMs: number | null }
  /** Streams new output of these entries or instances (default: all), in the format of `start --output ndjson`. */
  | { readonly command: 'lines'; readonly names: readonly string[] };

/**
 * Attaches the client to a process's terminal, which is resized to match. After the reply, the supervisor sends recent
 * and then new output as `TerminalOutput`, and the client sends `TerminalInput`, until the process exits or either side
 * closes the connection.
 */
export interface TerminalRequest extends TerminalSize {
  readonly command: 'terminal';
  /** The name of an instance, or of an entry that has only one instance. */
  readonly name: string;
}

/** Writes to the standard input of a process, or types into its terminal if it has one. */
export interface InputRequest {
  readonly command: 'input';
  /** The name of an instance, or of an entry that has only one instance. */
  readonly name: string;
  readonly text: string;
}

export interface TerminalOutput {
  /** The bytes in base64, with everything that moves the cursor or sets colours. */
  readonly output: string;
}

/** Keyboard input, in which a carriage return is the Enter key, or the new size of the client's terminal. */
export type TerminalInput = { readonly text: string } | TerminalSize;

/** After the reply, the supervisor sends `DashboardUpdate` and the client `DashboardInput`, until either closes. */
interface DashboardRequest {
  readonly command: 'dashboard';
}

/** What a dashboard needs to know once. */
export interface DashboardSetup {
  readonly source: Source;
  readonly config: DashboardConfig;
  /** The prefix of the keys that a load may write. Null if a load may write no keys. */
  readonly writePrefix: string | null;
}

export type DashboardUpdate =
  | { readonly delta: ObservationDelta }
  | { readonly name: string; readonly screen: ScreenSnapshot }
  | { readonly ended: true };

export type DashboardInput =
  | { readonly type: 'input'; readonly name: string; readonly text: string }
  /** A null `name` resizes all terminals. */
  | ({ readonly type: 'resize'; readonly name: string | null } & TerminalSize)
  /** Chooses the process whose screen is sent, or none, and whether observations include Raft logs. */
  | { readonly type: 'watch'; readonly name: string | null; readonly raftLogs?: boolean };

/** Lets a process that calls `etcd` find another etcd from its next start on. */
export interface EtcdRequest {
  readonly command: 'choose-etcd';
  readonly name: string;
  /** `bundled`, `system` or an absolute path. */
  readonly etcd: string;
}

/** Asks for endpoints that lead through the relay, for a client that faults can then name. */
export interface EndpointsRequest {
  readonly command: 'endpoints-of';
  readonly name: string;
}

/** Changes how many instances run. `counts` is keyed by the names of entries. */
export interface ScaleRequest extends StartingRequest {
  readonly command: 'scale';
  readonly counts: Readonly<Record<string, number>>;
}

/** Heals and empties the etcd clusters that the run has started. */
interface EmptyingRequest {
  readonly command: 'reset';
  /** Needed only if authentication is on. */
  readonly rootPassword: string | null;
  readonly timeoutMs: number;
}

/** `clusterctl wait` has succeeded after this time. A test then judges whether the test's fault was still active. */
export interface WaitedRequest {
  readonly command: 'waited';
  readonly waitedMs: number;
  /** The value of `--for`. */
  readonly state: string;
  /** The etcd members that the command has named. */
  readonly members: readonly string[];
  /** The clusters that the wait was about, or null for all clusters. */
  readonly clusters: readonly string[] | null;
}

/** A command that a test has started adds a warning to the list of that test. */
interface WarnRequest {
  readonly command: 'warn';
  /** A `QualifierCode`, validated by the request's handler. */
  readonly code: string;
  readonly text: string;
}

export type AnyRequest =
  | EmptyingRequest
  | ScaleRequest
  | ControlRequest
  | ObserveRequest
  | FaultRequest
  | TerminalRequest
  | InputRequest
  | DashboardRequest
  | EtcdRequest
  | EndpointsRequest
  | WarnRequest
  | WaitedRequest;

export interface EventLine {
  readonly event: RunEvent;
}

export type ControlReply =
  /** `observation`, `fault`, `dashboard`, `endpoints`, `environment` and `holdings` are set if requested. */
  | {
      readonly ok: true;
      readonly status: RunStatus;
      readonly observation?: Observation;
      readonly fault?: FaultReply;
      readonly dashboard?: DashboardSetup;
      readonly endpoints?: readonly string[];
      readonly environment?: RunEnvironment;
      readonly holdings?: readonly Holdings[];
      /** Absent if there are none. */
      readonly warnings?: readonly ControlWarning[];
      /** Absent if there are none. */
      readonly notes?: readonly ControlNote[];
      /** The names of the request, with the process in place of each `leader` or `infra1`. */
      readonly names?: readonly string[];
    }
  | ControlFailure;

export interface ControlFailure {
  readonly ok: false;
  readonly error: string;
  /** Set for the failures that a client may handle. */
  readonly code?: 'unknown-command' | 'unknown-process' | 'test-ended';
}

/** The status of a run, as in `status --json`. Fields are only ever added. A changed meaning raises `version`. */
export interface RunStatus {
  readonly version: 1;
  /** The version of clusterctl that runs the supervisor. Absent up to 0.11.0. */
  readonly release?: string;
  readonly pid: number;
  /** The Procfile, or the state folder of a generated cluster. */
  readonly source: string;
  readonly startedAt: string;
  /** The folder of the log history; null if none is kept. */
  readonly history: string | null;
  /** The active faults, oldest first. */
  readonly faults: readonly FaultFacts[];
  readonly processes: readonly ProcessStatus[];
  /** Absent if none is declared. */
  readonly services?: readonly ServiceFacts[];
  /** Only in the reply to `ports`, and only if there are any. */
  readonly undeclared?: readonly UndeclaredAddress[];
  /** The entries and instances in each group of `clusterctl.yaml`. Absent if there is none. */
  readonly groups?: Readonly<Record<string, readonly string[]>>;
  /** Says which folder of the run has disappeared or moved, and what to do. Absent if none has. */
  readonly lostFolder?: string;
  /** Absent unless the working folder of the run has moved since its start. */
  readonly moved?: FolderMove;
}

/** The old and the new path of a folder, both without links. */
export interface FolderMove {
  readonly from: string;
  readonly to: string;
}

/** `done`: the process was a task, because the process exited with code 0 and has no ready check that it could have missed. */
export type Outcome = 'done' | 'failed';

export interface ProcessStatus {
  readonly name: string;
  readonly entry: string;
  /** `waiting`: for others to be ready, or for the delay before a restart. */
  readonly state: 'waiting' | 'running' | 'stopping' | 'stopped';
  /** True if the process is running and has passed its ready check, if any. For a task, true once the task has finished. */
  readonly ready: boolean;
  /** True if a fault has suspended the process (SIGSTOP). */
  readonly paused: boolean;
  /** True if the process runs on a pseudo-terminal. */
  readonly tty: boolean;
  readonly pid: number | null;
  readonly port: number | null;
  /** As in `ProcessFacts`. Only the reply to `ports` has this field. */
  readonly listening?: readonly Address[] | undefined;
  /** The process's named ports. Absent if there are none. */
  readonly ports?: Readonly<Record<string, number>>;
  /** Where clients reach the process, if it is an etcd. */
  readonly clientUrl: string | null;
  /** The same address, with the certificate files that the supervisor uses for that address. */
  readonly endpoint: MemberEndpoint | null;
  /** The process's name in its cluster, such as `infra1`, if the process is an etcd that is given a name. */
  readonly etcdName?: string;
  /** When the process last started, if it ever did. */
  readonly startedAt: string | null;
  readonly uptimeMs: number | null;
  /** How often the process has been started again. */
  readonly restarts: number;
  /** How the process last exited, if it ever did. */
  readonly exit: Exit | null;
  /** The meaning of an unrequested exit. Null if the process is alive, was stopped, or will restart. */
  readonly outcome: Outcome | null;
  /** Set if the process has `autostart: false`, and nobody has started the process yet. */
  readonly dormant?: true;
}

/** A longer request is refused. */
export const requestBytesMax = 64 * 1024;

const texts = anyListOf(anyText);
const timeout = numberFrom(0, 24 * 60 * 60 * 1000);
/** Maximum number of columns or rows of a terminal. */
export const terminalCellsMax = 1_000;
const cells = integerFrom(1, terminalCellsMax);
const size = { columns: cells, rows: cells };

type ParsedRequest = { readonly ok: true; readonly value: AnyRequest } | ControlFailure;

/** Parses one line. The error goes back to the sender. The error texts are part of the protocol. */
export function parseRequest(line: string): ParsedRequest {
  const value = parseObject(line);
  if (value === null) return err('a request is one line of JSON');
  const { command, sinceMs, fault } = value;
  switch (command) {
    case undefined:
      return err('a request has a command');
    case 'observation':
    case 'ports':
    case 'dashboard':
    case 'environment':
    case 'holdings':
      return ok({ command });
    case 'events':
      return ok({ command, sinceMs: typeof sinceMs === 'number' ? sinceMs : null });
    case 'fault': {
      if (typeof fault === 'object' && fault !== null) return ok({ command, fault });
      if (fault !== undefined) return err('a fault is an object');
      const words = texts(value['words'], 'words');
      return words.ok ? ok({ command, words: words.value }) : err('words of a fault are strings');
    }
    case 'terminal': {
      const terminal = atLeast({ name: anyText, ...size })(value, command);
      return terminal.ok
        ? ok({ command, ...terminal.value })
        : err('terminal needs the name of a process, and columns and rows from 1 to 1000');
    }
    case 'input': {
      const input = atLeast({ name: anyText, text: anyText })(value, command);
      return input.ok ? ok({ command, ...input.value }) : err('input needs the name of a process, and a text');
    }
    case 'endpoints-of': {
      const client = atLeast({ name: anyText })(value, command);
      return client.ok ? ok({ command, ...client.value }) : err('endpoints-of needs a name for the client');
    }
    case 'reset': {
      const reset = atLeast({ rootPassword: orElse(anyText, null), timeoutMs: timeout })(value, command);
      return reset.ok ? ok({ command, ...reset.value }) : reset;
    }
    case 'waited': {
      const waited = atLeast({
        waitedMs: timeout,
        state: anyText,
        members: orElse(anyListOf(anyText), []),
        clusters: orElse(anyListOf(anyText), null),
      })(value, command);
      return waited.ok ? ok({ command, ...waited.value }) : waited;
    }
    case 'warn': {
      const warning = atLeast({ code: anyText, text: anyText })(value, command);
      return warning.ok ? ok({ command, ...warning.value }) : warning;
    }
    case 'scale':
      return withWatch(scaleRequest(value['counts']), value);
    case 'choose-etcd': {
      const choice = atLeast({ name: anyText, etcd: anyText })(value, command);
      return choice.ok ? ok({ command, ...choice.value }) : err('choose-etcd needs the name of a process, and an etcd');
    }
    default:
      return withWatch(requestWithNames(value), value);
  }
}

function withWatch(request: ParsedRequest, { watchMs }: JsonObject): ParsedRequest {
  if (!request.ok || watchMs === undefined) return request;
  const duration = timeout(watchMs, 'watchMs');
  return duration.ok ? ok({ ...request.value, watchMs: duration.value }) : duration;
}

function scaleRequest(given: unknown): Result<ScaleRequest, string> {
  const wrong = err(`scale needs counts from 0 to ${instancesMax}, such as {"web":3}`);
  const entries = typeof given === 'object' && given !== null && !Array.isArray(given) ? Object.entries(given) : [];
  const counts: [string, number][] = [];
  for (const [entry, value] of entries) {
    const count = integerFrom(0, instancesMax)(value, entry);
    if (!count.ok) return wrong;
    counts.push([entry, count.value]);
  }
  return counts.length === 0 ? wrong : ok({ command: 'scale', counts: Object.fromEntries(counts) });
}

function requestWithNames({ command: asked, names: given = [], tty, keepRun, timeoutMs }: JsonObject): ParsedRequest {
  const command = [...controlCommands, 'lines' as const].find((known) => known === asked);
  if (command === undefined) {
    const error = `unknown command ${typeof asked === 'string' ? asked : JSON.stringify(asked)}`;
    return { ok: false, error, code: 'unknown-command' };
  }
  const names = texts(given, 'names');
  if (!names.ok) return err('names are strings');
  if (command === 'lines') return ok({ command, names: names.value });
  const request = { command, names: names.value, ...(tty === true && { tty }), ...(keepRun === true && { keepRun }) };
  if (timeoutMs === undefined) return ok(request);
  const time = timeout(timeoutMs, 'timeoutMs');
  return time.ok
    ? ok({ ...request, timeoutMs: time.value })
    : err('timeoutMs is a number of milliseconds, a day at most');
}

/** Parses a line that follows a `terminal` request. The error goes back to the sender. */
export function parseTerminalInput(line: string): Result<TerminalInput, string> {
  const input = parseObject(line);
  if (typeof input?.['text'] === 'string') return ok({ text: input['text'] });
  const resized = atLeast(size)(input, 'size');
  return resized.ok ? resized : err('a terminal takes {"text":"…"} or {"columns":80,"rows":24}');
}

/** Parses a line that follows a `dashboard` request. The error goes back to the sender. */
export function parseDashboardInput(line: string): Result<DashboardInput, string> {
  const input = parseObject(line) ?? {};
  const { type, name, text } = input;
  if (name !== null && typeof name !== 'string') return err('name must be a string or null');
  if (type === 'watch') return ok({ type, name, ...(input['raftLogs'] === true && { raftLogs: true }) });
  if (type === 'input' && name !== null && typeof text === 'string') return ok({ type, name, text });
  if (type !== 'resize') return err('expected the type watch, resize, or input with a name and a text');
  const resized = atLeast(size)(input, type);
  return resized.ok ? ok({ type, name, ...resized.value }) : resized;
}

/** Splits typed or pasted text so that no message exceeds `requestBytesMax`. */
export function inputChunks(text: string): readonly string[] {
  return text.match(/[\s\S]{1,8192}/gu) ?? [];
}

/** The error for a client over TCP that does not know the token. */
export const wrongToken = 'the token is wrong or missing';

/** Whether a TCP line is `{"command":"hello","nonce":"…"}`, which starts the token handshake (proof.ts). */
export function isHello(line: string): boolean {
  return parseObject(line)?.['command'] === 'hello';
}

/** Returns the token of a TCP request, as in `{"command":"status","token":"…"}`. Empty if there is none. */
export function tokenOf(line: string): string {
  const token = parseObject(line)?.['token'];
  return typeof token === 'string' ? token : '';
}
