/**
 * Connects to peers, either directly or through the SOCKS5 proxy that the environment names. The rules are those of Go's net/http
 * (HTTP_PROXY, HTTPS_PROXY, NO_PROXY; never for this machine). This is how clusterctl puts members on a fault fabric.
 */

import http from 'node:http';
import https from 'node:https';
import { connect, type Socket } from 'node:net';
import { basename } from 'node:path';
import type { Duplex } from 'node:stream';
import type { SecureContext, TLSSocket } from 'node:tls';
import { guardDialled, judgedContext } from '../../base/certificates/handshake.ts';
import type { Trust } from '../../base/certificates/verdict.ts';
import { systemAuthorities } from '../../base/files/authorities.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';

/** The time limit from dialling the proxy to its answer that the peer is connected. */
const proxyTimeoutMs = 5_000;
const replyBytesMin = 5;
/** The code for a refused connection (RFC 1928 section 6). */
const replyRefused = 5;

export interface SocksProxy {
  readonly host: string;
  readonly port: number;
  readonly username: string;
  readonly password: string;
}

/** What a member presents to a peer that it dials, and which peers it accepts. */
export interface ClientTls {
  /** Made from the options of `judgedContext`. */
  readonly secureContext: SecureContext;
  readonly trust: Trust;
  /** The name that the peer's certificate must be for, if that is not the host of its URL. */
  readonly serverName?: string | null;
}

/** Is asked for each new connection, so that a rotated certificate is used from the next one on. It may throw. */
export type TlsSource = () => ClientTls;

/** Returns the source of a member that has no certificate of its own. */
export function trustOnly(trusted = systemAuthorities()): TlsSource {
  const secureContext = process.getBuiltinModule('node:tls').createSecureContext(judgedContext({}));
  return () => ({ secureContext, trust: { trusted } });
}

export class PlainPeerAgent extends http.Agent {
  override createConnection(
    ...[options, callback]: Parameters<http.Agent['createConnection']>
  ): Duplex | null | undefined {
    const impossible = portProblem(options);
    if (impossible !== null) return answerLater(callback, impossible);
    const proxy = proxyFor('http', options, process.env);
    if (proxy === null) return super.createConnection(options, callback);
    dialThrough(proxy, options, (error, socket) => answer(callback, error, socket));
    return undefined;
  }
}

/** Returns an agent for https. Its class is made here, because few members need node:https, which is loaded when it is first used. */
export function securePeerAgent(tls: TlsSource, options: https.AgentOptions = {}): https.Agent {
  class SecurePeerAgent extends https.Agent {
    constructor() {
      // A resumed session would present the certificate of the original one.
      super({ ...options, maxCachedSessions: 0 });
    }

    override createConnection(
      ...[options, callback]: Parameters<https.Agent['createConnection']>
    ): Duplex | null | undefined {
      let secured: ClientTls;
      try {
        secured = tls();
      } catch (error) {
        return answerLater(callback, error instanceof Error ? error : new Error(String(error)));
      }
      const impossible = portProblem(options);
      if (impossible !== null) return answerLater(callback, impossible);
      const { secureContext, trust } = secured;
      const host = options.socketPath ? basename(options.socketPath).replace(/:\d+$/, '') : (options.host ?? '');
      const secure = (over: { readonly socket?: Socket }): TLSSocket => {
        // Node's agent supports these options, but its types do not. It always returns its TLS socket.
        const all = { ...options, ...over, secureContext, rejectUnauthorized: false };
        return guardDialled(super.createConnection(all) as TLSSocket, secured.serverName ?? host, trust);
      };
      const proxy = proxyFor('https', options, process.env);
      if (proxy === null) return secure({});
      dialThrough(proxy, options, (error, socket) => answer(callback, error, socket && secure({ socket })));
      return undefined;
    }
  }
  return new SecurePeerAgent();
}

/** If there is an error there is no stream, which the type of the callback does not express. */
function answer(callback: unknown, error: Error | null, stream: Duplex | null): void {
  if (typeof callback === 'function') (callback as (error: Error | null, stream: Duplex | null) => void)(error, stream);
}

function answerLater(callback: unknown, error: Error): undefined {
  process.nextTick(() => answer(callback, error, null));
}

/** Returns Go's error for a port that cannot exist, else null. Node would throw. */
function portProblem({ port }: { readonly port?: number | string | null | undefined }): Error | null {
  return Number(port) > 65_535 ? new Error(`dial tcp: address ${port}: invalid port`) : null;
}

/** Returns the proxy for connections to an address, or null if there is none, or none of a supported kind. */
export function proxyFor(
  scheme: 'http' | 'https',
  target: { readonly host?: string | null | undefined; readonly socketPath?: string | undefined },
  environment: EnvironmentVariables,
): SocksProxy | null {
  const { host, socketPath } = target;
  if (socketPath !== undefined || typeof host !== 'string' || isLoopback(host)) return null;
  const excluded = (environment['NO_PROXY'] || environment['no_proxy'] || '').split(',').map((one) => one.trim());
  if (excluded.includes('*') || excluded.includes(host)) return null;
  const variable = `${scheme}_proxy`;
  return parseProxy(environment[variable.toUpperCase()] || environment[variable] || '');
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || host.startsWith('127.');
}

function parseProxy(text: string): SocksProxy | null {
  if (!/^socks5h?:\/\//.test(text) || !URL.canParse(text)) return null;
  const { hostname, port, username, password } = new URL(text);
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: port === '' ? 1080 : Number(port),
    username: decodeURIComponent(username),
    password: decodeURIComponent(password),
  };
}

/** Implements the client's side of RFC 1928, with a name and a password (RFC 1929) if there are any. */
function dialThrough(
  proxy: SocksProxy,
  target: { readonly host?: string | null | undefined; readonly port?: number | string | null | undefined },
  done: (error: Error | null, socket: Socket | null) => void,
): void {
  const to = `${target.host}:${target.port}`;
  const socket = connect({ host: proxy.host, port: proxy.port, noDelay: true });
  let received = Buffer.alloc(0);
  const finish = (error: Error | null) => {
    socket.setTimeout(0);
    socket.off('timeout', onTimeout);
    socket.off('data', onData);
    socket.off('error', finish);
    socket.off('close', onClose);
    if (error !== null) socket.destroy();
    done(error, error === null ? socket : null);
  };
  const fail = (why: string, code?: string) => {
    const text = `socks connect tcp ${proxy.host}:${proxy.port}->${to}: ${why}`;
    finish(Object.assign(new Error(text), code === undefined ? {} : { code }));
  };
  const onTimeout = () => fail('i/o timeout');
  const onClose = () => fail('EOF');
  const steps = handshake(proxy, target.host ?? '', Number(target.port), fail, () => finish(null));
  const onData = (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    received = received.subarray(steps(received, socket));
  };
  socket.setTimeout(proxyTimeoutMs, onTimeout);
  socket.on('data', onData);
  socket.once('error', finish);
  socket.once('close', onClose);
  const methods = proxy.username === '' ? [0] : [0, 2];
  socket.write(Buffer.of(5, methods.length, ...methods));
}

/**
 * Returns a function that reads the next answer from the received bytes. It returns how many bytes that took, or 0 if the answer is not
 * complete.
 */
function handshake(
  proxy: SocksProxy,
  host: string,
  port: number,
  fail: (why: string, code?: string) => void,
  succeed: () => void,
): (bytes: Buffer, socket: Socket) => number {
  let awaits: 'method' | 'password' | 'reply' = 'method';
  return (bytes, socket) => {
    if (awaits === 'reply') return takeReply(bytes, fail, succeed);
    const [first, second] = bytes;
    if (first === undefined || second === undefined) return 0;
    if (awaits === 'method' && second === 2) {
      awaits = 'password';
      socket.write(Buffer.concat([Buffer.of(1), sized(proxy.username), sized(proxy.password)]));
    } else if (second !== 0) {
      fail(awaits === 'method' ? 'no acceptable authentication methods' : 'username/password authentication failed');
    } else {
      awaits = 'reply';
      const portBytes = Buffer.of(port >> 8, port & 0xff);
      socket.write(Buffer.concat([Buffer.of(5, 1, 0), addressBytes(host), portBytes]));
    }
    return 2;
  };
}

function takeReply(bytes: Buffer, fail: (why: string, code?: string) => void, succeed: () => void): number {
  const [, reply, , type, first = 0] = bytes;
  if (bytes.length < replyBytesMin) return 0;
  const length = 6 + (type === 1 ? 4 : type === 4 ? 16 : 1 + first);
  if (bytes.length < length) return 0;
  if (reply === 0) succeed();
  else if (reply === replyRefused) fail('connection refused', 'ECONNREFUSED');
  else fail(`reply ${reply}`);
  return length;
}

function addressBytes(host: string): Buffer {
  const parts = host.split('.').map(Number);
  const isIpv4 = parts.length === 4 && parts.every((part) => Number.isInteger(part) && part >= 0 && part < 256);
  return isIpv4 ? Buffer.of(1, ...parts) : Buffer.concat([Buffer.of(3), sized(host)]);
}

function sized(text: string): Buffer {
  const bytes = Buffer.from(text).subarray(0, 255);
  return Buffer.concat([Buffer.of(bytes.length), bytes]);
}
