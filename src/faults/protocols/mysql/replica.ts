/**
 * Makes one connection to a MySQL or MariaDB primary behave like a connection to a replica with `read_only`. Pure.
 *
 * A hidden statement makes the session read-only, so the server itself refuses writes. It is sent after the login, and again after each
 * reset of the session. The rest hides the differences between such a session and a replica: see `replica-sql.ts`.
 */
import { tryOr } from '../../../base/try-or.ts';
import { type FrameHandling, FrameRewriter, noBytes, restOfConnection } from '../frame-rewriter.ts';
import type { ReadOnlyFilter, ReadOnlyListener } from '../read-only-filter.ts';
import { remember } from '../remember.ts';
import { Cursor } from '../sql/cursor.ts';
import { inspectedBytesMax } from '../write-reader.ts';
import {
  capability,
  capabilityOffsets,
  command,
  errorPacket,
  fullPacketBytes,
  headerBytes,
  lastStatementId,
  packetOf,
} from './packets.ts';
import { afterAttributes } from './parameters.ts';
import {
  hasReadOnlyWords,
  readOnlyTransactionError,
  replicaSql,
  replicaVariables,
  showsVariables,
} from './replica-sql.ts';
import {
  type MysqlResult,
  type ResponseShape,
  ResultReader,
  responseHeadBytes,
  serverStatus,
  shapeOf,
} from './results.ts';

export interface ReplicaHooks extends ReadOnlyListener {
  /** Whether the greeting may stop offering TLS. */
  readonly declinesTls: boolean;
  /** The login has failed for lack of TLS. */
  onTlsRequired(by: 'caller' | 'server'): void;
  /** The caller has switched to TLS, so the filter no longer changes anything. */
  onEncrypted(): void;
  /** Sends bytes to the server while the caller is silent. */
  send(bytes: Buffer): void;
}

interface Request {
  readonly shape: ResponseShape;
  /** The caller must not get its response. */
  readonly isHidden?: true;
  /** For a query, this is known only when its packet is complete. */
  showsVariables?: boolean;
}

const readOnlyStatement = 'SET SESSION TRANSACTION READ ONLY';
const readOnlyServerError = 1290;
/** require_secure_transport, and the error of an account with REQUIRE SSL. */
const tlsErrors = [3159, 1045];
const compression = capability.compress | capability.zstd;
/** caching_sha2_password asks for the password itself, which many callers send only under TLS. */
const fullAuthentication = '\x01\x04';
const pendingMax = 50_000;

export class ReplicaFilter implements ReadOnlyFilter {
  readonly #hooks: ReplicaHooks;
  readonly #requests = new FrameRewriter((bytes, start) =>
    this.#handle(bytes, start, (head, size) => this.#request(head, size)),
  );
  readonly #responses = new FrameRewriter((bytes, start) =>
    this.#handle(bytes, start, (head, size) => this.#response(head, size)),
  );
  readonly #results = new ResultReader();
  readonly #pending: Request[] = [];
  /** The prepared statements that are a SHOW VARIABLES. */
  readonly #showing = new Map<number, boolean>();
  /** `passing`: the filter has given up. `file`: the caller sends the file of LOAD DATA LOCAL. */
  #state: 'greeting' | 'greeted' | 'login' | 'commands' | 'file' | 'passing' = 'greeting';
  /** Those of the server, and from the login on those of both sides. */
  #capabilities = 0;
  #product = 'MySQL';
  #hasReadOnlyWords = false;
  #hasDeclinedTls = false;
  /** Whether a caller that needs TLS would leave now. */
  #mayNeedTls = false;
  #isSessionNew = true;
  #isReadOnly = false;
  /** Whether the next packet continues a full one. */
  readonly #isContinued = { up: false, down: false };

  constructor(hooks: ReplicaHooks) {
    this.#hooks = hooks;
  }

  up(chunk: Buffer): Buffer {
    return this.#requests.push(chunk);
  }

  down(chunk: Buffer): Buffer {
    return this.#responses.push(chunk);
  }

  /** Call this when the caller has closed the connection. */
  callerClosed(): void {
    if (this.#mayNeedTls) this.#hooks.onTlsRequired('caller');
    this.#mayNeedTls = false;
  }

  /** `handle` gets the beginning of a packet, and its size. */
  #handle(
    bytes: Buffer,
    start: number,
    handle: (head: Buffer, size: number) => FrameHandling,
  ): FrameHandling | 'incomplete' {
    if (this.#state === 'passing') return restOfConnection;
    if (bytes.length - start < headerBytes) return 'incomplete';
    const size = headerBytes + bytes.readUIntLE(start, 3);
    const end = start + Math.min(size, responseHeadBytes);
    if (bytes.length < end) return 'incomplete';
    try {
      return this.#pending.length > pendingMax ? this.#giveUp() : handle(bytes.subarray(start, end), size);
    } catch {
      // A field is truncated.
      return this.#giveUp();
    }
  }

  #request(head: Buffer, bytes: number): FrameHandling {
    const isContinuation = this.#isContinued.up;
    this.#isContinued.up = bytes === fullPacketBytes;
    this.#mayNeedTls = false;
    if (this.#state === 'greeted') return this.#logIn(head.readUInt32LE(headerBytes), bytes);
    const isCommand = this.#state !== 'file' && !isContinuation && head[headerBytes - 1] === 0;
    if (this.#state === 'file' && bytes === headerBytes && !isContinuation) this.#state = 'commands';
    const code = head[headerBytes] ?? 0;
    const shape = isCommand ? shapeOf(code) : null;
    if (shape === null) return { bytes };

    const prefix = this.#hiddenStatement();
    this.#isSessionNew = shape === 'login';
    const isExecution = code === command.execute || code === command.fetch;
    const request = {
      shape,
      showsVariables: isExecution && this.#showing.get(head.readUInt32LE(headerBytes + 1)) === true,
    };
    this.#pending.push(request);
    const hasSql = (code === command.query || code === command.prepare) && bytes <= inspectedBytesMax;
    return { bytes, prefix, rewrite: hasSql ? (packet) => this.#withReplicaSql(packet, request) : undefined };
  }

  #logIn(capabilities: number, bytes: number): FrameHandling {
    if (capabilities & capability.ssl) {
      this.#state = 'passing';
      this.#hooks.onEncrypted();
      return restOfConnection;
    }
    if (capabilities & compression) return this.#giveUp('compressed');
    this.#capabilities &= capabilities;
    this.#results.hasEofPackets = (this.#capabilities & capability.deprecateEof) === 0;
    this.#state = 'login';
    this.#pending.push({ shape: 'login' });
    return { bytes };
  }

  /** Returns the packet that makes a new session read-only, or no bytes. */
  #hiddenStatement(): Buffer {
    if (!this.#isSessionNew) return noBytes;
    this.#isSessionNew = false;
    this.#pending.push({ shape: 'results', isHidden: true });
    const attributes = this.#capabilities & capability.queryAttributes ? '\0\x01' : '';
    return packetOf(0, String.fromCharCode(command.query) + attributes + readOnlyStatement);
  }

  #withReplicaSql(packet: Buffer, request: Request): Buffer {
    const body = new Cursor(packet, headerBytes + 1);
    const hasAttributes = packet[headerBytes] === command.query && this.#capabilities & capability.queryAttributes;
    // The server reports attributes that are truncated.
    const sql = tryOr(() => (hasAttributes ? afterAttributes(body) : body).text(), '');
    request.showsVariables = showsVariables(sql);
    if (request.shape === 'prepared') this.#showing.set(lastStatementId, request.showsVariables);
    const changed = replicaSql(sql, this.#hasReadOnlyWords);
    return changed === sql
      ? packet
      : packetOf(0, packet.toString('latin1', headerBytes, packet.length - sql.length) + changed);
  }

  #response(head: Buffer, bytes: number): FrameHandling {
    const isContinuation = this.#isContinued.down;
    this.#isContinued.down = bytes === fullPacketBytes;
    if (this.#state === 'greeting') return { bytes, rewrite: (packet) => this.#greeting(packet) };
    if (this.#state === 'login')
      this.#mayNeedTls = this.#hasDeclinedTls && head.toString('latin1', headerBytes) === fullAuthentication;
    const [request] = this.#pending;
    const result = isContinuation ? null : this.#results.read({ head, bytes }, request?.shape);
    if (request === undefined) return { bytes };
    if (result === null)
      return { bytes, rewrite: request.showsVariables && bytes <= responseHeadBytes ? withReplicaValue : undefined };

    const hasMore =
      result.type === 'local-file' || ('status' in result && (result.status & serverStatus.moreResults) !== 0);
    if (!hasMore) this.#pending.shift();
    if (result.type === 'local-file') this.#state = 'file';
    if (result.type === 'prepared' && request.showsVariables) remember(this.#showing, result.id, true);
    if (this.#state === 'login') this.#endLogin(result);
    if (request.isHidden) return { bytes, rewrite: () => this.#noteHidden(result) };
    const isRefusal = result.type === 'error' && result.code === readOnlyTransactionError;
    return { bytes, rewrite: isRefusal ? (packet) => this.#readOnlyError(packet) : undefined };
  }

  /** Compression is optional too, and would hide the packets. */
  #greeting(packet: Buffer): Buffer {
    const [lower, upper] = capabilityOffsets(packet);
    this.#state = 'greeted';
    if (packet.length < upper + 2) return packet;
    const offered = packet.readUInt16LE(lower) | (packet.readUInt16LE(upper) << 16);
    this.#hasDeclinedTls = this.#hooks.declinesTls && (offered & capability.ssl) !== 0;
    this.#mayNeedTls = this.#hasDeclinedTls;
    this.#capabilities = offered & ~(compression | (this.#hasDeclinedTls ? capability.ssl : 0));
    if (packet.includes('MariaDB')) this.#product = 'MariaDB';
    this.#hasReadOnlyWords = hasReadOnlyWords(packet.toString('latin1', headerBytes));
    packet.writeUInt16LE(this.#capabilities & 0xffff, lower);
    packet.writeUInt16LE(this.#capabilities >>> 16, upper);
    return packet;
  }

  /** A pool may open a connection long before its first request. */
  #endLogin(result: MysqlResult): void {
    this.#state = result.type === 'error' ? 'passing' : 'commands';
    if (result.type !== 'error') this.#hooks.send(this.#hiddenStatement());
    else if (this.#hasDeclinedTls && tlsErrors.includes(result.code)) this.#hooks.onTlsRequired('server');
  }

  #noteHidden(result: MysqlResult): Buffer {
    if (result.type !== 'ok') this.#hooks.onObstacle('statement-refused');
    else if (!this.#isReadOnly) this.#hooks.onReadOnly();
    this.#isReadOnly ||= result.type === 'ok';
    return noBytes;
  }

  #readOnlyError(packet: Buffer): Buffer {
    const message = `The ${this.#product} server is running with the --read-only option so it cannot execute this statement`;
    this.#hooks.onError(`${message} (error ${readOnlyServerError})`);
    return errorPacket(packet.readUInt8(headerBytes - 1), readOnlyServerError, `#HY000${message}`);
  }

  #giveUp(obstacle: 'unreadable' | 'compressed' = 'unreadable'): FrameHandling {
    this.#state = 'passing';
    this.#hooks.onObstacle(obstacle);
    return restOfConnection;
  }
}

/** Changes a row of SHOW VARIABLES. That of a prepared statement begins with two more bytes. */
function withReplicaValue(packet: Buffer): Buffer {
  const [, start, name = ''] = /^((?:\0\0)?.(\w+)).(?:ON|OFF)$/s.exec(packet.toString('latin1', headerBytes)) ?? [];
  const value = replicaVariables.get(name);
  return value === undefined
    ? packet
    : packetOf(packet.readUInt8(headerBytes - 1), start + (value ? '\x02ON' : '\x03OFF'));
}
