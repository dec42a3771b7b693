/** One connection through the relay. It carries bytes without looking at them, and passes on how each side ends. */
import type { Socket } from 'node:net';
import { errnoCode } from '../../base/go/errno.ts';
import type { Random } from '../../base/ports.ts';
import { Lane } from '../fabric/lane.ts';
import type { ConnectionRules, Direction } from '../fabric/link-policy.ts';

export interface RelayedHooks {
  /** Returns the rules as they are now. */
  rules(): ConnectionRules;
  /** A chunk or the connection itself went through untouched, or was hit by a rule. */
  count(direction: Direction, fate: 'passed' | 'hit'): void;
  /** Both sockets are closed. */
  gone(): void;
}

const directions: readonly Direction[] = ['up', 'down'];

export class RelayedConnection {
  readonly #sockets: readonly Socket[];
  readonly #hooks: RelayedHooks;
  readonly #lanes: Readonly<Record<Direction, Lane>>;
  /** How many bytes each direction has carried under a rule with `cutAfterBytes`. */
  readonly #counted = { up: 0, down: 0 };
  #bytes = 0;
  #hasCallerEnded = false;
  /** The server has refused the connection. The caller hears of that only when its attempt could have arrived. */
  #isRefused = false;

  /** Both sockets must allow half-open connections, and nothing may have been read from them. `server` may still be connecting. */
  constructor(caller: Socket, server: Socket, random: Random, hooks: RelayedHooks) {
    this.#sockets = [caller, server];
    this.#hooks = hooks;
    this.#lanes = { up: this.#lane('up', caller, server, random), down: this.#lane('down', server, caller, random) };
    for (const socket of this.#sockets) {
      socket.once('close', () => {
        if (!this.#sockets.every(({ closed }) => closed)) return;
        for (const direction of directions) this.#lanes[direction].close();
        hooks.gone();
      });
    }
  }

  /** How many bytes have arrived from both sides. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the caller has ended its side behind a cut, so that the server has not heard of it. */
  get isAbandoned(): boolean {
    return this.#hasCallerEnded && this.#lanes.up.isHeld;
  }

  /** Applies the rules as they are now. */
  apply(): void {
    const rules = this.#hooks.rules();
    const resetting = directions.filter((direction) => rules[direction].cut && rules[direction].mode === 'reset');
    for (const direction of resetting) this.#hooks.count(direction, 'hit');
    if (resetting.length > 0) {
      this.reset();
      return;
    }
    for (const direction of directions) {
      const { cut, delayMs, jitterMs, bytesPerSecond, cutAfterBytes } = rules[direction];
      if (cutAfterBytes === undefined) this.#counted[direction] = 0;
      this.#lanes[direction].apply({ hold: cut, delayMs, jitterMs, bytesPerSecond });
    }
    this.#passRefusal();
  }

  /** Ends both sides at once. Bytes that wait are lost. */
  reset(): void {
    for (const direction of directions) this.#lanes[direction].close();
    for (const socket of this.#sockets) resetSocket(socket);
  }

  /** The end of `source` reaches `target` after its bytes, as an end or as a reset. A cut holds it back like them. */
  #lane(direction: Direction, source: Socket, target: Socket, random: Random): Lane {
    let isBroken = false;
    const lane = new Lane(source, target, random, () => (isBroken ? this.reset() : target.end()));
    const end = () => {
      if (direction === 'up') this.#hasCallerEnded = true;
      lane.end();
    };
    source.on('data', (chunk: Buffer) => {
      if (isBroken) return;
      this.#bytes += chunk.length;
      const allowed = this.#allowed(direction, chunk);
      const isCutShort = allowed.length < chunk.length;
      this.#hooks.count(direction, lane.isHit || isCutShort ? 'hit' : 'passed');
      if (allowed.length > 0) lane.push([allowed]);
      if (!isCutShort) return;
      isBroken = true;
      lane.end();
    });
    source.on('end', end);
    source.on('error', (error) => {
      isBroken = true;
      if (errnoCode(error) !== 'ECONNREFUSED') return end();
      this.#isRefused = true;
      this.#passRefusal();
    });
    return lane;
  }

  #passRefusal(): void {
    if (this.#isRefused && !this.#lanes.up.isHeld) this.#lanes.down.end();
  }

  /** Returns the part of a chunk that may pass before the connection is cut. */
  #allowed(direction: Direction, chunk: Buffer): Buffer {
    const { cutAfterBytes } = this.#hooks.rules()[direction];
    if (cutAfterBytes === undefined) return chunk;
    const room = Math.max(0, cutAfterBytes - this.#counted[direction]);
    this.#counted[direction] += chunk.length;
    return chunk.subarray(0, room);
  }
}

function resetSocket(socket: Socket): void {
  // Node can reset a socket only while it is connected and its sending side is open.
  if (socket.connecting || socket.writableEnded || socket.destroyed) socket.destroy();
  else socket.resetAndDestroy();
}
