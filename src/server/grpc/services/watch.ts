/** etcdserverpb.Watch: connects the stream of a client with its watchers. `src/server/watch` decides what they are told. */
import { type Clock, type Random, type Timer, timerMsMax } from '../../../base/ports.ts';
import { goErrorText, rpcErrors } from '../../../etcd/grpc/status.ts';
import { watchRequest } from '../../../etcd/proto/etcdserverpb-watch.ts';
import type { MemberApi } from '../../member/api.ts';
import { WatchStream } from '../../watch/watch-stream.ts';
import { MethodCounters } from '../method-table.ts';
import type { StreamCall } from '../stream-call.ts';
import type { Admission } from './admission.ts';
import type { CallerRights } from './caller-rights.ts';
import type { LeaderLoss } from './leader-loss.ts';
import type { MethodRegistry } from './registry.ts';
import { streamDecodeError } from './unary.ts';

export interface WatchPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly leaderLoss: LeaderLoss;
  /** The time between two notifications of progress, as `progressIntervalMs` returns it. */
  readonly progressIntervalMs: number;
  /** Responses with at least this many bytes are divided if the client allows it. */
  readonly fragmentBytesMax: number;
  /** Called when a stream has ended because of a request that cannot be read. */
  receiveFailed(): void;
}

const defaultProgressIntervalMs = 10 * 60 * 1000;
const progressIntervalMsMin = 100;

/** Returns the interval for a value of --watch-progress-notify-interval. 0 means the default. */
export function progressIntervalMs(wantedMs: number): number {
  return wantedMs <= 0 ? defaultProgressIntervalMs : Math.max(wantedMs, progressIntervalMsMin);
}

/** Returns the interval of one stream. Streams that were opened together are not notified at the same time. */
export function jitteredMs(intervalMs: number, random: Random): number {
  const jitterMs = random.below(Math.max(1, Math.floor(intervalMs / 10)));
  return Math.min(intervalMs + jitterMs, timerMsMax);
}

export function registerWatch(
  server: MethodRegistry,
  member: MemberApi,
  admission: Admission,
  ports: WatchPorts,
): void {
  const watch = (call: StreamCall): void => {
    const refusal = admission.refuse('stream', call, false);
    if (refusal !== null) {
      call.fail(refusal);
      return;
    }
    new WatchCall(member, admission.rights, call, ports).begin();
    admission.rights.holdUntilKnown(call);
  };
  server.addStream('/etcdserverpb.Watch/Watch', watch, { counters: new MethodCounters(true) });
}

const smallestKey = Uint8Array.of(0);

class WatchCall {
  readonly #rights: CallerRights;
  readonly #call: StreamCall;
  readonly #ports: WatchPorts;
  readonly #stream: WatchStream;
  readonly #refusesNegative: boolean;
  #progressTimer: Timer | null = null;

  constructor(member: MemberApi, rights: CallerRights, call: StreamCall, ports: WatchPorts) {
    this.#refusesNegative = member.release.refusesNegativeWatch;
    this.#rights = rights;
    this.#call = call;
    this.#ports = ports;
    const outlet = { write: (parts: readonly Uint8Array[]) => call.writeParts(parts) };
    this.#stream = new WatchStream(member.watchable, outlet, ports.fragmentBytesMax);
  }

  /** The client may end its side. It still gets its events. */
  begin(): void {
    const call = this.#call;
    const stream = this.#stream;
    call.pace();
    const forget = this.#ports.leaderLoss.watch(call, () => this.#close());
    call.onMessage((message) => {
      try {
        this.#handle(message);
      } catch (error) {
        const failure = streamDecodeError(error);
        forget();
        this.#close();
        this.#ports.receiveFailed();
        call.fail(failure);
      }
    });
    call.onDrain(() => {
      stream.drained();
      call.resume();
    });
    call.onCancel(() => this.#close());
  }

  #handle(message: Uint8Array): void {
    const call = this.#call;
    const stream = this.#stream;
    const { createRequest, cancelRequest, progressRequest } = watchRequest.decode(message);
    if (createRequest !== null) {
      const { key, rangeEnd, progressNotify, startRevision } = createRequest;
      const refusal = this.#rights.refuseRead(call, key.length === 0 ? smallestKey : key, rangeEnd);
      if (this.#refusesNegative && startRevision < 0) stream.refuse(rpcErrors.compacted.message);
      else if (refusal !== null) stream.refuse(goErrorText(refusal));
      else stream.create(createRequest);
      if (progressNotify) this.#notifyProgress();
    } else if (cancelRequest !== null) stream.cancel(cancelRequest.watchId);
    else if (progressRequest !== null) stream.requestProgress();
    // Otherwise a client that reads nothing could make its queue grow with requests.
    if (stream.isFull) call.pause();
  }

  #notifyProgress(): void {
    const { clock, random, progressIntervalMs: intervalMs } = this.#ports;
    this.#progressTimer ??= clock.every(jitteredMs(intervalMs, random), () => this.#stream.notifyProgress());
  }

  #close(): void {
    this.#progressTimer?.cancel();
    this.#progressTimer = null;
    this.#stream.close();
  }
}
