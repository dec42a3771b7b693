/** Checks that linearizable reads are answered soon while their member, its leader and a quorum reach each other. */
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import type { NewestLeader } from './leadership-checks.ts';
import type { Reach } from './reach.ts';

export interface TimeoutCheckPorts {
  nowMs(): number;
  readonly reach: Reach;
  /** Returns the leader of the newest term, or null if nobody leads. */
  leader(): NewestLeader | null;
  machineOf(id: bigint): Machine | null;
  /** Returns the voters that a member counts. */
  voters(id: bigint): readonly bigint[];
  /** Returns when a member last installed a database from a leader, or 0. */
  installedMs(id: bigint): number;
}

const never = Number.POSITIVE_INFINITY;

export class TimeoutChecks {
  readonly #ports: TimeoutCheckPorts;
  readonly #timeoutMs: number;

  /** `timeoutMs` is the time for several questions to the leader, even if some are lost. */
  constructor(timeoutMs: number, ports: TimeoutCheckPorts) {
    this.#timeoutMs = timeoutMs;
    this.#ports = ports;
  }

  /** Must be called with each answer to a read, also if it is an error. */
  answered(id: bigint, askedMs: number): void {
    const nowMs = this.#ports.nowMs();
    if (nowMs - askedMs <= this.#timeoutMs) return;
    const ableMs = this.#ableSince(id);
    if (ableMs === null) return;
    const sinceMs = Math.max(askedMs, ableMs);
    const { name = 'a member', rests = [] } = this.#ports.machineOf(id) ?? {};
    // Simulated members pause after each key, and for much longer than real ones.
    const restedMs = rests.reduce((sum, { atMs, forMs }) => (atMs >= sinceMs ? sum + forMs : sum), 0);
    const tookMs = nowMs - sinceMs - restedMs;
    if (tookMs > this.#timeoutMs)
      throw new Violation('reads in time', `${name} could answer a read, and took ${Math.round(tookMs)} ms`);
  }

  /** Returns since when a member has reached a leader with a quorum, and all disks have been fast, or null if it does not. */
  #ableSince(id: bigint): number | null {
    const { reach, machineOf, voters, installedMs } = this.#ports;
    const leader = this.#ports.leader();
    if (leader === null) return null;
    const [leading, member] = [machineOf(leader.id)?.member ?? null, machineOf(id)?.member ?? null];
    if (leading === null) return null;
    const { firstIndex } = leading.raftView();
    // A database takes its own time.
    const hasLog = (one: bigint): boolean => (machineOf(one)?.member?.appliedIndex() ?? 0) + 1 >= firstIndex;
    if (member === null || !hasLog(id)) return null;
    const linkedSince = (one: bigint): number | null =>
      one === leader.id ? reach.runningSince(one) : reach.connectedSince(one, leader.id);
    const counted = voters(leader.id);
    const [own, quorum] = [linkedSince(id), quorumSince(counted.map(linkedSince))];
    if (own === null || quorum === null) return null;
    // A new leader answers no read until it has committed an entry of its term. For that, a quorum needs the log, not only heartbeats.
    const loggedSince = (one: bigint): number | null => {
      const sinceMs = hasLog(one) ? linkedSince(one) : null;
      return sinceMs === null ? null : Math.max(sinceMs, installedMs(one));
    };
    const openableMs = Math.min(leader.openedMs ?? never, quorumSince(counted.map(loggedSince)) ?? never);
    if (openableMs === never) return null;
    const strainedMs = [id, ...counted].map((one) => machineOf(one)?.strainedUntilMs ?? 0);
    return Math.max(leader.sinceMs, own, quorum, openableMs, installedMs(id), ...strainedMs);
  }
}

/** Returns since when a majority has been ready, or null if there is none. Each voter has its time, or null. */
function quorumSince(times: readonly (number | null)[]): number | null {
  const ready = times.filter((ms) => ms !== null).sort((a, b) => a - b);
  return ready[times.length >> 1] ?? null;
}
