/** The gRPC services of a simulated member, as they ship, and what its client port does with calls when the member stops or dies. */
import type { Random } from '../../../src/base/ports.ts';
import { ok } from '../../../src/base/result.ts';
import { type RpcError, statusCode } from '../../../src/etcd/grpc/status.ts';
import type { MethodPath } from '../../../src/etcd/proto/methods.ts';
import { LocalStreamCall, LocalUnaryCall } from '../../../src/server/grpc/local-call.ts';
import type { LocalServices } from '../../../src/server/grpc/local-services.ts';
import { Metadata } from '../../../src/server/grpc/metadata.ts';
import { GrpcServer } from '../../../src/server/grpc/server.ts';
import { RangeTimer } from '../../../src/server/grpc/services/range-timer.ts';
import { registerServices } from '../../../src/server/grpc/services/services.ts';
import { SlowReads } from '../../../src/server/grpc/services/slow-reads.ts';
import { queuedBytesMax } from '../../../src/server/grpc/stream-call.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import type { Life } from './life.ts';

/** As in serve-clients.ts: the time that calls and streams get when the member stops. */
const drainMs = 300;
/** The time between two polls of the calls in progress. */
const pollMs = 10;
/** A member that stops applies up to this many further changes until its clients have answered its GOAWAY. */
const lastChangesMax = 3;
/** Watch responses with at least this many bytes are divided. */
const fragmentBytesMax = 200;
export const progressIntervalMs = 1_000;
const hashMaxMs = 60;

export const connectionLost: RpcError = { code: statusCode.unavailable, message: 'the connection is lost' };

const ignore = (): void => undefined;

/** The client's side of a call. */
export interface CallListener {
  /** Whether the client has so much to read that the member should hold back. */
  readonly isFull: boolean;
  message(message: Uint8Array): void;
  /** Called once, unless the client has cancelled the call. */
  ended(error: RpcError | null): void;
}

/** What a client can do to a call. It happens in the member's process: when that continues if it is paused, and never if it has ended. */
export interface Call {
  /** `request` is called when the request arrives. */
  send(request: () => Uint8Array): void;
  /** Must be called when the listener is no longer full. */
  drained(): void;
  /** `cancelled` is called if the call was still in progress. */
  cancel(cancelled?: () => void): void;
}

/** Returns what members store of a password. */
export function hashOf(password: string): string {
  return `hash of ${password}`;
}

export class Services {
  readonly member: LocalMember;
  /** Whether new calls are accepted. */
  isOpen = true;
  readonly #life: Life;
  readonly #random: Random;
  readonly #server: GrpcServer;
  readonly #local: LocalServices;
  /** The calls in progress, with the functions that cancel them. */
  readonly #calls = new Map<CallListener, () => void>();

  constructor(member: LocalMember, life: Life, random: Random, electionTimeoutMs: number) {
    const { clock } = life;
    const later = <T>(value: T) => new Promise<T>((done) => clock.after(random.below(hashMaxMs), () => done(value)));
    this.member = member;
    this.#life = life;
    this.#random = random;
    this.#server = new GrpcServer({ clock });
    this.#local = registerServices(this.#server, member, {
      clock,
      random,
      electionTimeoutMs,
      progressIntervalMs,
      fragmentBytesMax,
      passwords: {
        hash: (password) => later(ok(hashOf(password))),
        isRight: (password, hash) => later(ok(Buffer.from(hashOf(password)).equals(hash))),
      },
      readTimers: {
        ranges: new RangeTimer(clock, ignore),
        slow: new SlowReads(0, { clock, schedule: ignore, report: ignore }),
      },
      counters: undefined,
      invalidToken: ignore,
      invalidLogin: ignore,
      receiveFailed: ignore,
      maintenanceEvents: () => ({
        defragmenting: ignore,
        defragmented: ignore,
        sendingSnapshot: ignore,
        sentSnapshot: ignore,
      }),
    });
  }

  /** Begins a call. A client without a token has a certificate that names root. */
  call(path: MethodPath, token: string | null, listener: CallListener): Call {
    const life = this.#life;
    const method = this.#server.find(path);
    if (method === undefined) throw new Error(`members have no method ${path}`);
    const { handler, counters } = method;
    const metadata = new Metadata(token === null ? [] : ['token', token]);
    const head = { method: path, metadata, deadlineMs: null, commonName: 'root' };
    const message = (bytes: Uint8Array): void => {
      if (this.#calls.has(listener)) listener.message(bytes);
    };
    const ended = (error: RpcError | null): void => {
      // A real member crashes when it puts anything else into trailers.
      if (error !== null && typeof error.message !== 'string') throw new Error(`${path} fails with ${String(error)}`);
      if (this.#calls.delete(listener)) listener.ended(error);
    };
    const held: (() => Uint8Array)[] = [];
    let call: LocalUnaryCall | LocalStreamCall | null = null;
    const resumed = (): void => {
      while (call instanceof LocalStreamCall && !call.isPaused && this.#calls.has(listener)) {
        const request = held.shift();
        if (request === undefined) return;
        call.send(request());
      }
    };
    /** Keeps requests in order. One that is sent while a paused process catches up would otherwise overtake those that have waited. */
    const underWay: (() => Uint8Array)[] = [];
    const arrive = (): void => {
      const request = underWay.shift();
      if (request === undefined || !this.#calls.has(listener)) return;
      if (call === null && !this.isOpen) ended(connectionLost);
      else if (handler.type === 'unary') {
        call = new LocalUnaryCall(this.#server, counters, head, (answer) => {
          if (answer.ok) message(Buffer.concat(answer.value));
          ended(answer.ok ? null : answer.error);
        });
        call.begin(handler.call, request());
      } else {
        if (call === null) {
          const peer = {
            get queuedBytes() {
              return listener.isFull ? queuedBytesMax : 0;
            },
          };
          call = new LocalStreamCall(this.#server, counters, head, Object.assign(peer, { message, ended, resumed }));
          call.begin(handler.call);
        }
        held.push(request);
        resumed();
      }
    };
    this.#calls.set(listener, () => call?.cancel());
    return {
      send: (request) => {
        underWay.push(request);
        life.run(arrive);
      },
      drained: () => life.run(() => call instanceof LocalStreamCall && call.drained()),
      cancel: (cancelled = ignore) =>
        life.run(() => {
          if (!this.#calls.delete(listener)) return;
          cancelled();
          call?.cancel();
        }),
    };
  }

  /** Accepts no more calls, and waits for those that end by themselves, as the client port does. Streams go on. */
  async drain(): Promise<void> {
    const { member } = this;
    const { clock } = this.#life;
    const begunMs = clock.monotonicMs();
    const isWorthWaiting = (waitedMs: number): boolean =>
      waitedMs < drainMs ||
      (waitedMs < member.requestTimeoutMs &&
        member.isQuorumConnected() &&
        !member.membership.isRemoved(member.memberId));
    this.isOpen = false;
    const leaving = clock.after(drainMs, () => this.#local.leaveLines());
    const lastRevision = member.store.revision + this.#random.below(lastChangesMax + 1);
    await this.#life.betweenTurns(() => member.store.revision >= lastRevision, drainMs);
    while (this.#server.isAnswering && isWorthWaiting(clock.monotonicMs() - begunMs))
      await this.#life.betweenTurns(() => !this.#server.isAnswering, pollMs);
    leaving.cancel();
  }

  /** Lets the remaining streams go on for a moment, and then closes their connections. */
  async close(): Promise<void> {
    if (this.#calls.size > 0) await new Promise<void>((done) => this.#life.clock.after(drainMs, done));
    const cancels = [...this.#calls.values()];
    this.disconnect();
    for (const cancel of cancels) cancel();
  }

  /** Tells all clients that their connections are lost. */
  disconnect(): void {
    const listeners = [...this.#calls.keys()];
    this.isOpen = false;
    this.#calls.clear();
    for (const listener of listeners) listener.ended(connectionLost);
  }
}
