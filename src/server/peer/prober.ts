/** Regularly asks a peer whether it is alive and what time it has, so that operators learn of silent peers and clock drift. */

import type { Timer } from '../../base/ports.ts';
import { Duration } from '../../base/text/duration.ts';
import { formatId } from '../cluster/ids.ts';
import type { PeerContext } from './context.ts';
import { errorText } from './dial-error.ts';
import { probeFirstReportMs, probeIntervalMs, probeReportMs } from './limits.ts';
import { readAnswer } from './pipeline.ts';
import type { ConnectionKind } from './requester.ts';
import type { UrlPicker } from './url-picker.ts';

/** The names of the two kinds of connections in etcd's logs. */
const roundTripperName: Readonly<Record<ConnectionKind, string>> = {
  stream: 'ROUND_TRIPPER_RAFT_MESSAGE',
  pipeline: 'ROUND_TRIPPER_SNAPSHOT',
};

/** The weight of a new round trip in the smoothed value. */
const smoothing = 0.125;
const clockDriftMaxMs = 1_000;

/** Probes one peer over one kind of connection. */
export class Prober {
  readonly #context: PeerContext;
  readonly #peerId: bigint;
  readonly #kind: ConnectionKind;
  readonly #picker: UrlPicker;
  readonly #probing: Timer;
  #reporting: Timer;
  #busy = false;
  #healthy = false;
  #error: string | null = null;
  #smoothedMs = 0;
  /** The round trip time of the last answer. */
  #lastMs: number | null = null;
  #clockDiffMs = 0;

  constructor(context: PeerContext, peerId: bigint, kind: ConnectionKind, picker: UrlPicker) {
    this.#context = context;
    this.#peerId = peerId;
    this.#kind = kind;
    this.#picker = picker;
    this.#probing = context.clock.every(probeIntervalMs, () => this.#probe());
    this.#reporting = context.clock.after(probeFirstReportMs, () => this.#report());
  }

  /** The round trip time of the last probe, or null if that was not answered. */
  get roundTripMs(): number | null {
    return this.#healthy ? this.#lastMs : null;
  }

  #probe(): void {
    if (this.#busy) return;
    if (this.#context.faults.isSevered(this.#peerId)) {
      this.#healthy = false;
      this.#error = 'cut off by a fault';
      return;
    }
    this.#busy = true;
    const { clock, requester } = this.#context;
    const startedAt = clock.monotonicMs();
    const url = this.#picker.current;
    const request = requester.request({ method: 'GET', url, path: '/raft/probing', headers: {}, kind: this.#kind });
    let settled = false;
    const settle = (failure: string | null): void => {
      if (settled) return;
      settled = true;
      this.#busy = false;
      this.#healthy = failure === null;
      this.#error = failure;
      if (failure !== null) this.#picker.skip(url);
    };
    request.on('error', (problem) => settle(errorText(problem)));
    request.once('response', (response) => {
      readAnswer(response, (body) => {
        const theirs = response.statusCode === 200 ? timeIn(body) : null;
        if (theirs === null) return settle(`got unexpected HTTP status code ${response.statusCode} from ${url}`);
        const roundTripMs = clock.monotonicMs() - startedAt;
        this.#lastMs = roundTripMs;
        this.#smoothedMs = (1 - smoothing) * this.#smoothedMs + smoothing * roundTripMs;
        this.#clockDiffMs = clock.now() - theirs - this.#smoothedMs / 2;
        settle(null);
      });
    });
    request.end();
  }

  #report(): void {
    const { clock, logger, metrics } = this.#context;
    const fields = {
      'round-tripper-name': roundTripperName[this.#kind],
      'remote-peer-id': formatId(this.#peerId),
      rtt: Duration.fromMs(this.#smoothedMs),
      ...(this.#error === null ? {} : { error: this.#error }),
    };
    if (!this.#healthy) logger.warn('prober detected unhealthy status', fields);
    if (this.#clockDiffMs > clockDriftMaxMs) {
      logger.warn('prober found high clock drift', { ...fields, 'clock-drift': Duration.fromMs(this.#clockDiffMs) });
    }
    metrics.roundTripSeconds(formatId(this.#peerId), this.#smoothedMs / 1_000);
    this.#reporting = clock.after(this.#healthy ? probeReportMs : probeFirstReportMs, () => this.#report());
  }

  close(): void {
    this.#probing.cancel();
    this.#reporting.cancel();
  }
}

/** Returns the time in an answer `{"OK":true,"Now":"…"}` in milliseconds, or null for any other text. */
function timeIn(body: string): number | null {
  const answer = /^\{"OK":true,"Now":"([^"]+)"\}\s*$/.exec(body);
  const time = Date.parse(answer?.[1] ?? '');
  return Number.isNaN(time) ? null : time;
}

/** Returns the answer to a probe. */
export function probeAnswer(nowMs: number): string {
  const time = new Date(nowMs).toISOString().replace(/\.?0*Z$/, 'Z');
  return `{"OK":true,"Now":"${time}"}\n`;
}
