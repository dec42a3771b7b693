/** Checks that members which lack entries of their leader get them, even if messages were lost and nobody writes anything more. */
import type { RaftView } from '../../../src/server/member/consensus/raft-view.ts';
import { Violation } from '../violation.ts';

export interface CatchUpPorts {
  nowMs(): number;
  /** Returns since when both members have been running and reaching each other in both directions, or null if they do not. */
  connectedSince(one: bigint, other: bigint): number | null;
  /** Returns when the last sync of a member's disk ends that a fault has made slow. */
  strainedUntil(id: bigint): number;
}

/** How far a member was when the leader last heard of any progress. */
interface Known {
  readonly term: number;
  readonly match: number;
  readonly sinceMs: number;
}

export class CatchUpChecks {
  readonly #ports: CatchUpPorts;
  readonly #timeoutMs: number;
  /** For each leader, the members that lack entries. */
  readonly #behind = new Map<bigint, Map<bigint, Known>>();

  /** `timeoutMs` is the time for several heartbeats and their answers, even if some are lost and disks are slow. */
  constructor(timeoutMs: number, ports: CatchUpPorts) {
    this.#timeoutMs = timeoutMs;
    this.#ports = ports;
  }

  /** Must be called after everything that a member does. */
  observe(id: bigint, name: string, { role, term, firstIndex, lastIndex, voters, matchOf }: RaftView): void {
    if (role !== 'leader') return;
    let behind = this.#behind.get(id);
    if (behind === undefined) {
      behind = new Map();
      this.#behind.set(id, behind);
    }
    for (const voter of voters) {
      if (voter === id) continue;
      const match = matchOf(voter);
      // A database takes its own time.
      if (match === lastIndex || match + 1 < firstIndex) {
        behind.delete(voter);
        continue;
      }
      const known = behind.get(voter);
      const nowMs = this.#ports.nowMs();
      if (known?.term !== term || known.match !== match) behind.set(voter, { term, match, sinceMs: nowMs });
      else if (known.sinceMs < nowMs - this.#timeoutMs) this.#checkReached(id, name, voter, known);
    }
  }

  #checkReached(id: bigint, name: string, voter: bigint, { match, sinceMs }: Known): void {
    const nowMs = this.#ports.nowMs();
    const connectedMs = this.#ports.connectedSince(id, voter);
    if (connectedMs === null || connectedMs > nowMs - this.#timeoutMs) return;
    // A member has only what is on its disk.
    if (this.#ports.strainedUntil(voter) > nowMs) return;
    throw new Violation(
      'progress',
      `${name} reaches a member that has lacked entry ${match + 1} for ${Math.round(nowMs - sinceMs)} ms`,
    );
  }
}
