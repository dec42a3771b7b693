/** One connection through the proxy. Forwards bytes, closes and resets according to the rules of its link. */

import type { Socket } from 'node:net';
import { errnoCode } from '../../base/go/errno.ts';
import type { Random } from '../../base/ports.ts';
import type { CallInterceptor, Wire } from '../calls/interceptor.ts';
import type { Direction } from '../model/link-backend.ts';
import { directions } from '../model/link-backend.ts';
import type { EtcdUseReader } from '../protocols/http/etcd-use-reader.ts';
import type { Opening } from '../protocols/opening.ts';
import type { Gate } from './firewall.ts';
import { Lane } from './lane.ts';
import {
  applicableRules,
  type ConnectionKind,
  type ConnectionRules,
  carriesMessages,
  drops,
  isCut,
  isDropping,
  isReset,
  wholeLink,
} from './link-policy.ts';
import type { ConnectionSurvey } from './link-survey.ts';
import { RequestSniffer } from './rafthttp/request-sniffer.ts';
import { StreamResponse } from './rafthttp/stream-response.ts';
import type { StaleConnection, StaleOptions } from './stale-connection.ts';

export interface ConnectionOptions {
  /** Whether both ends are members. The rules then apply to Raft messages, not to all bytes. */
  readonly readsRaftHttp: boolean;
  readonly random: Random;
  /** Returns the current rules. */
  rules(): ConnectionRules;
  /** Counts what went through untouched, or was hit by a rule: Raft messages if they are visible, otherwise chunks. `released` counts lanes. */
  count(direction: Direction, fate: 'passed' | 'hit' | 'released', amount: number): void;
  /** Absent if the calls on the connection are never counted. */
  readonly intercept?: ((wire: Wire) => CallInterceptor) | undefined;
  readonly etcdReader?: EtcdUseReader | undefined;
  readonly survey?: ConnectionSurvey | undefined;
  /** Present if the connection reaches a stale primary. The filter is nearer to the server than the interceptor. */
  readonly makeStale?: ((send: StaleOptions['send']) => StaleConnection) | undefined;
  /** Called when both sockets have closed. */
  onClosed(): void;
}

/** The state of the peer's socket. `closed`: its kernel still sends the last bytes and the FIN. */
export type FarEnd = 'open' | 'closed' | 'gone';

/** The share of lost messages is decided in steps of a millionth. */
const lossSteps = 1_000_000;

const dropAll = { ...wholeLink('', ''), cut: true, mode: 'drop' } as const;
const silentRules: ConnectionRules = { up: dropAll, down: dropAll };

export class Connection {
  readonly interceptor: CallInterceptor | null;
  /** What the survey has found out about the connection. Null until then. */
  opening: Opening | null = null;
  readonly #sockets: readonly [caller: Socket, server: Socket];
  readonly #options: ConnectionOptions;
  readonly #lanes: Readonly<Record<Direction, Lane>>;
  /** Null unless the connection reads rafthttp. */
  readonly #requests: RequestSniffer | null;
  /** Null unless the server is sending a stream of Raft messages. */
  #response: StreamResponse | null = null;
  /** Null once the survey needs no more chunks. */
  #survey: ConnectionSurvey | null;
  readonly #stale: StaleConnection | null;
  #kind: ConnectionKind;
  /** How many bytes each direction has carried under a rule with `cutAfterBytes`. */
  readonly #counted = { up: 0, down: 0 };
  /** Whether each direction ends with a reset. */
  readonly #isBroken = { up: false, down: false };
  #isSilent = false;
  #bytes = 0;
  #hasCallerEnded = false;
  #isHalfOpen = false;
  #awaitsAnswer = false;
  /**
   * The server has refused the connection. The caller learns of the refusal only when its attempt could have arrived.
   */
  #isRefused = false;

  /** Both sockets must allow half-open connections. `server` may still be connecting. Call `apply` next. */
  constructor(caller: Socket, server: Socket, options: ConnectionOptions) {
    this.#sockets = [caller, server];
    this.#options = options;
    this.#requests = options.readsRaftHttp ? new RequestSniffer() : null;
    this.#kind = options.readsRaftHttp ? 'unknown' : 'opaque';
    this.#lanes = { up: this.#newLane('up', caller, server), down: this.#newLane('down', server, caller) };
    this.interceptor = options.intercept?.(this.#wire()) ?? null;
    this.#survey = options.survey ?? null;
    this.#stale =
      options.makeStale?.((direction, bytes) =>
        direction === 'up' ? this.#lanes.up.push([bytes]) : this.#receive('down', bytes),
      ) ?? null;
    for (const socket of this.#sockets) {
      socket.once('close', () => {
        if (!this.#sockets.every(({ closed }) => closed)) return;
        this.#closeLanes();
        options.onClosed();
      });
    }
    if (isCut(this.#kind, 'up', options.rules())) options.count('up', 'hit', 1);
  }

  get etcdReader(): EtcdUseReader | undefined {
    return this.#options.etcdReader;
  }

  get callerSocket(): Socket {
    return this.#sockets[0];
  }

  get serverSocket(): Socket {
    return this.#sockets[1];
  }

  /** How many bytes have arrived from both sides. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether one side has left behind a cut, so that the other side has not noticed yet. */
  get isAbandoned(): boolean {
    return this.#isSilent || this.#isHalfOpen || (this.#hasCallerEnded && this.#lanes.up.isHeld);
  }

  /** Whether the last bytes have come from the caller. */
  get awaitsAnswer(): boolean {
    return this.#awaitsAnswer;
  }

  get #rules(): ConnectionRules {
    return this.#isSilent ? silentRules : applicableRules(this.#kind, this.#options.rules());
  }

  /** Which packets of the connection's sockets the current rules drop. */
  get gates(): readonly [caller: Gate, server: Gate] {
    const [caller, server] = this.#sockets;
    const rules = this.#rules;
    const isLost = (direction: Direction) => isDropping(rules) && drops(rules[direction]);
    return [
      { socket: caller, isDeaf: isLost('up'), isMute: isLost('down') },
      { socket: server, isDeaf: isLost('down'), isMute: isLost('up') },
    ];
  }

  /**
   * Call this before packets flow again. If one side has left unheard, the other side must learn of the departure from
   * its own next packet, and not earlier. So the connection is reset now if `isUnheard` says that the reset will be
   * lost. Otherwise the connection stays until the other side writes.
   */
  settle(
    farEndOf: (socket: Socket, direction: Direction) => FarEnd,
    isUnheard: (direction: Direction) => boolean,
  ): void {
    if (this.#isSilent) return;
    const [caller, server] = this.#sockets;
    for (const [direction, source] of [
      ['up', caller],
      ['down', server],
    ] as const) {
      if (source.connecting || source.readableEnded || !drops(this.#rules[direction])) continue;
      const end = farEndOf(source, direction);
      this.#isHalfOpen ||= end !== 'open';
      if (end === 'gone' && isUnheard(direction)) this.reset();
    }
  }

  /** Applies the current rules. A delay applies to all bytes of its direction, as in a cable. */
  apply(): void {
    if (this.#lanes.up.isClosed) return;
    const rules = this.#rules;
    if (isReset(this.#kind, rules)) {
      for (const direction of directions) if (rules[direction].cut) this.#options.count(direction, 'hit', 1);
      this.reset();
      return;
    }
    for (const direction of directions) {
      const { delayMs, jitterMs, bytesPerSecond, cutAfterBytes } = rules[direction];
      if (cutAfterBytes === undefined) this.#counted[direction] = 0;
      const [lane, hold] = [this.#lanes[direction], isCut(this.#kind, direction, rules)];
      if (!hold && lane.holdsBytes) this.#options.count(direction, 'released', 1);
      lane.apply({ hold, delayMs, jitterMs, bytesPerSecond });
    }
    this.#passRefusal();
  }

  /** On a stream, sends an empty message to the caller, so that rules show their effect on an idle link. */
  probe(): void {
    const bytes = this.#response?.linkHeartbeat() ?? null;
    if (bytes === null) return;
    if (this.#losesMessage()) this.#options.count('down', 'hit', 1);
    else this.#pass('down', bytes, 1);
  }

  /** From now on, nothing passes, whatever the rules of the link say. The connection's `gates` change. */
  silence(): void {
    this.#isSilent = true;
    this.apply();
  }

  /** Closes both sides immediately. Queued bytes are lost. */
  reset(): void {
    this.#closeLanes();
    for (const socket of this.#sockets) resetSocket(socket);
  }

  /** The close of `source` reaches `target` after its bytes, as a FIN or a reset. A cut delays the close too. */
  #newLane(direction: Direction, source: Socket, target: Socket): Lane {
    const lane = new Lane(source, target, this.#options.random, () =>
      this.#isBroken[direction] ? this.reset() : this.#passEnd(direction, source, target),
    );
    const end = () => {
      this.etcdReader?.end(direction === 'up' && !lane.isHeld && !this.#lanes.down.isHeld);
      const incomplete = (direction === 'up' ? this.#requests : this.#response)?.end();
      if (direction === 'up') {
        this.#hasCallerEnded = true;
        this.interceptor?.callerClosed();
        this.#stale?.callerClosed();
      } else this.#response = null;
      if (incomplete !== undefined && incomplete.length > 0) lane.push([incomplete]);
      lane.end();
    };
    source.on('data', (chunk: Buffer) => {
      if (this.#isBroken[direction] || this.#isSilent) return;
      this.#bytes += chunk.length;
      this.etcdReader?.read(direction, chunk);
      if (this.#survey?.(direction, chunk) === false) this.#survey = null;
      this.#awaitsAnswer = direction === 'up';
      const allowed = this.#allowed(direction, chunk);
      if (allowed.length < chunk.length) {
        this.#options.count(direction, 'hit', 1);
        if (allowed.length > 0) lane.push([this.#stale?.filter(direction, allowed) ?? allowed]);
        this.#break(direction);
      } else if (this.#stale !== null && direction === 'down') this.#receive('down', this.#stale.filter('down', chunk));
      else this.#receive(direction, chunk);
    });
    source.on('end', end);
    source.on('error', (error) => {
      this.#isBroken[direction] = true;
      if (errnoCode(error) !== 'ECONNREFUSED') return end();
      this.#isRefused = true;
      this.#passRefusal();
    });
    return lane;
  }

  /** Takes the bytes that the caller has sent, or that the caller is to get. */
  #receive(direction: Direction, chunk: Buffer): void {
    if (chunk.length === 0) return;
    if (this.interceptor !== null) this.interceptor.push(direction, chunk);
    else if (direction === 'up') this.#fromCaller(chunk);
    else this.#fromServer(chunk);
  }

  #wire(): Wire {
    return {
      pass: (direction, bytes) => this.#pass(direction, [bytes], 1),
      block: (direction) => this.#lanes[direction].block(),
      reset: (direction) => this.#break(direction),
      end: () => {
        for (const direction of directions) this.#lanes[direction].end();
      },
    };
  }

  /** Resets the connection after the bytes that wait in this direction. */
  #break(direction: Direction): void {
    this.#isBroken[direction] = true;
    this.#lanes[direction].end();
  }

  /** Returns the part of a chunk that may pass before the connection is cut. */
  #allowed(direction: Direction, chunk: Buffer): Buffer {
    const { cutAfterBytes } = this.#rules[direction];
    if (cutAfterBytes === undefined) return chunk;
    const room = Math.max(0, cutAfterBytes - this.#counted[direction]);
    this.#counted[direction] += chunk.length;
    return chunk.subarray(0, room);
  }

  #fromCaller(chunk: Buffer): void {
    for (const { bytes, request } of this.#requests?.push(chunk) ?? [{ bytes: chunk, request: null }]) {
      if (request !== null) {
        this.#kind = request.kind;
        this.#response = request.stream === null ? null : new StreamResponse(request.stream);
        this.apply();
      }
      this.#pass('up', [bytes], request !== null || this.#kind === 'opaque' ? 1 : 0);
    }
  }

  #fromServer(chunk: Buffer): void {
    if (this.#response === null) {
      this.#pass('down', [chunk], 1);
      return;
    }
    const { bytes, passed, lost, broken } = this.#response.push(chunk, () => this.#losesMessage());
    this.#options.count('down', 'hit', lost);
    if (broken) this.reset();
    else this.#pass('down', bytes, passed);
  }

  #losesMessage(): boolean {
    const { loss } = this.#rules.down;
    return loss > 0 && this.#options.random.below(lossSteps) < loss * lossSteps;
  }

  #pass(direction: Direction, bytes: readonly Buffer[], messages: number): void {
    const lane = this.#lanes[direction];
    if (lane.isClosed) return;
    if (carriesMessages(this.#kind, direction) || lane.isHeld)
      this.#options.count(direction, lane.isHit ? 'hit' : 'passed', messages);
    const stale = direction === 'up' ? this.#stale : null;
    lane.push(
      stale === null ? bytes : bytes.map((chunk) => stale.filter('up', chunk)).filter(({ length }) => length > 0),
    );
  }

  #passEnd(direction: Direction, source: Socket, target: Socket): void {
    target.end();
    // Members do not half-close. A member that gives up on held messages tries again, so its old connections must not
    // pile up.
    const awaitsAnswer = direction === 'up' && !isCut(this.#kind, 'down', this.#rules);
    if (this.#requests === null || awaitsAnswer) return;
    this.#closeLanes();
    target.destroySoon();
    source.destroy();
  }

  #passRefusal(): void {
    if (this.#isRefused && !this.#lanes.up.isHeld) this.#lanes.down.end();
  }

  #closeLanes(): void {
    for (const direction of directions) this.#lanes[direction].close();
    this.interceptor?.endDelays();
  }
}

function resetSocket(socket: Socket): void {
  // Node can reset a socket only while it is connected and its sending side is open.
  if (socket.connecting || socket.writableEnded || socket.destroyed) socket.destroy();
  else socket.resetAndDestroy();
}
