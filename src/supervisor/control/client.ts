/** Asks a supervisor through its socket. */

import { createConnection, type Socket } from 'node:net';
import { errnoCode } from '../../base/go/errno.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { tryOr } from '../../base/try-or.ts';
import type { RunEvent } from '../observe/model.ts';
import { newNonce, nonceOf, ProvenLines } from './proof.ts';
import type {
  AnyRequest,
  ControlReply,
  EventLine,
  TerminalInput,
  TerminalOutput,
  TerminalRequest,
} from './protocol.ts';

/** How long a supervisor may take to answer a `status`. One that is suspended (Ctrl-Z) never answers. */
const statusTimeoutMs = 2_000;

/** How long a supervisor may take to close a connection that we have ended. One that is suspended does not do so. */
const closeTimeoutMs = 500;

/** The most characters in a line. A longer one is not a reply, but would fill our memory. */
const lineLengthMax = 64 * 1024 * 1024;

/** The error for an answer from a port whose sender does not know the token. */
const unproven = 'the token is wrong or missing, or another program listens there';

/** A path is a socket that only this user can reach. Over TCP both sides prove that they know the token, which is never sent. */
export type ControlAddress = string | { readonly host: string; readonly port: number; readonly token: string };

/**
 * Resolves to the reply, or to null if nobody answers at `address` within `timeoutMs`; 0 disables the timeout. By
 * default only a `status` has one. The reply to any other request comes when that has been carried out.
 */
export function askSupervisor(
  address: ControlAddress,
  request: AnyRequest,
  timeoutMs = request.command === 'status' ? statusTimeoutMs : 0,
): Promise<ControlReply | null> {
  return new Promise((resolve) => {
    let reply: ControlReply | null = null;
    const { socket } = converse(address, request, (line) => {
      reply ??= parseLine<ControlReply>(line);
      socket.end();
    });
    socket.setTimeout(timeoutMs, () => socket.destroy());
    socket.on('close', () => resolve(reply));
  });
}

/**
 * Calls `onMessage` with the events of a run. If `sinceMs` (Unix time) is not null, the events since then come first. Resolves when the
 * supervisor closes its end. The error says why it refuses.
 */
export function followSupervisor(
  address: ControlAddress,
  sinceMs: number | null,
  onMessage: (event: RunEvent) => void,
): Promise<Result<void, string>> {
  return new Promise((resolve) => {
    let outcome: Result<void, string> = err('nobody answers');
    const { socket } = converse(address, { command: 'events', sinceMs }, (line) => {
      const heard = parseLine<ControlReply | EventLine>(line);
      if (heard === null) return;
      if ('event' in heard) onMessage(heard.event);
      else outcome = heard.ok ? ok(undefined) : err(heard.error);
    });
    socket.on('close', () => resolve(outcome));
  });
}

/**
 * Calls `onMessage` with what these processes print from now on, as the NDJSON records that have arrived together. Without names it is what
 * all of them print. Resolves when the supervisor closes its end. The error says why it refuses.
 */
export function followLines(
  address: ControlAddress,
  names: readonly string[],
  onMessage: (records: readonly string[]) => void,
): Promise<Result<void, string>> {
  return new Promise((resolve) => {
    let outcome: Result<void, string> | undefined;
    const arrived: string[] = [];
    const { socket } = converse(address, { command: 'lines', names }, (line) => {
      if (outcome !== undefined) {
        if (arrived.push(line) === 1) queueMicrotask(() => onMessage(arrived.splice(0)));
        return;
      }
      const reply = parseLine<ControlReply>(line);
      outcome = reply?.ok === true ? ok(undefined) : err(reply?.error ?? 'no answer');
    });
    socket.on('close', () => resolve(outcome ?? err('nobody answers')));
  });
}

/** The terminal of a process somewhere else. */
export interface DistantTerminal {
  send(input: TerminalInput): void;
  close(): void;
  /** Resolves when the process has ended or the connection is closed. The error says why the supervisor refuses. */
  readonly ended: Promise<Result<void, string>>;
}

/** Connects to the terminal of a process, and calls `onMessage` with what it shows. */
export function openTerminal(
  address: ControlAddress,
  request: Omit<TerminalRequest, 'command'>,
  onMessage: (bytes: Buffer) => void,
): DistantTerminal {
  let outcome: Result<void, string> = err('nobody answers');
  const conversation = converse(address, { command: 'terminal', ...request }, (line) => {
    const heard = parseLine<ControlReply | TerminalOutput>(line);
    if (heard === null) return;
    if ('output' in heard) onMessage(Buffer.from(heard.output, 'base64'));
    else outcome = heard.ok ? ok(undefined) : err(heard.error);
  });
  return {
    send: (input) => conversation.send(JSON.stringify(input)),
    close: () => {
      conversation.socket.end();
      setTimeout(() => conversation.socket.destroy(), closeTimeoutMs).unref();
    },
    ended: new Promise((resolve) => conversation.socket.on('close', () => resolve(outcome))),
  };
}

/** Resolves to false if certainly nobody listens at `address`. Who listens may still not answer, as when it is suspended. */
export function mayListen(address: string | { readonly host: string; readonly port: number }): Promise<boolean> {
  const socket = typeof address === 'string' ? createConnection(address) : createConnection(address.port, address.host);
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.once('error', (error) => resolve(!['ENOENT', 'ECONNREFUSED'].includes(errnoCode(error) ?? '')));
  }).finally(() => socket.destroy());
}

/** Resolves when the supervisor at `address` closes its end, or if there is none. This alone does not keep the program running. */
export function supervisorGone(address: ControlAddress): Promise<void> {
  return new Promise((resolve) => {
    const { socket } = converse(address, { command: 'status', names: [] }, () => {});
    socket.unref();
    socket.on('close', () => resolve());
  });
}

/**
 * Sends the request and calls `onMessage` with each line that comes back, until either side closes. Over TCP it hears only a supervisor that
 * knows the token. If the sender does not know the token, `onMessage` gets one refusal, and the connection is closed. `send` sends another line
 * after the request.
 */
export function converse(
  address: ControlAddress,
  request: AnyRequest,
  onMessage: (line: string) => void,
): { readonly socket: Socket; send(line: string): void } {
  const socket = typeof address === 'string' ? createConnection(address) : createConnection(address.port, address.host);
  socket.setEncoding('utf8');
  socket.on('error', () => {}); // `close` follows
  if (typeof address === 'string') {
    socket.write(`${JSON.stringify(request)}\n`);
    onLines(socket, onMessage);
    return { socket, send: (line) => void socket.write(`${line}\n`) };
  }
  const client = newNonce();
  let proven: ProvenLines | null = null;
  let waiting: readonly string[] = [JSON.stringify(request)];
  const send = (line: string) => {
    if (proven === null) waiting = [...waiting, line];
    else socket.write(`${proven.prove(line)}\n`);
  };
  socket.write(`${JSON.stringify({ command: 'hello', nonce: client })}\n`);
  onLines(socket, (line) => {
    const supervisor = proven === null ? nonceOf(line) : null;
    if (supervisor !== null) {
      proven = new ProvenLines(address.token, { client, supervisor }, 'client');
      waiting.forEach(send);
      return;
    }
    const verified = proven?.check(line) ?? null;
    if (verified !== null) {
      onMessage(verified);
      return;
    }
    const refusal: ControlReply = { ok: false, error: unproven };
    onMessage(JSON.stringify(refusal));
    socket.destroy();
  });
  return { socket, send };
}

function onLines(socket: Socket, onMessage: (line: string) => void): void {
  let pending = '';
  socket.on('data', (chunk: string) => {
    const lines = chunk.split('\n');
    lines[0] = pending + (lines[0] ?? '');
    pending = lines.pop() ?? '';
    if (pending.length > lineLengthMax) socket.destroy();
    for (const line of lines) if (!socket.destroyed) onMessage(line);
  });
}

/** Returns null if the text is not JSON. */
export function parseLine<T>(text: string): T | null {
  // The supervisor belongs to this user and is this program, perhaps of another version, so its lines keep to the protocol.
  return tryOr(() => JSON.parse(text) as T, null);
}
