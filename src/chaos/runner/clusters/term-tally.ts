/** Judges `expect.monotonicTerms` from what the members of a Raft have reported during a run. Pure. */
import type { RoleSample } from '../../../supervisor/observe/claims.ts';
import { type Conclusion, moment } from '../../result/result.ts';

export class TermTally {
  /** The highest term that each member has led. */
  readonly #led = new Map<string, number>();
  #claims = 0;
  #violation: Conclusion | null = null;

  get isViolated(): boolean {
    return this.#violation !== null;
  }

  /** A follower may report any term while it starts, so only leaders and candidates count. */
  onSample({ process, leads, campaigns = false, term, isTermUnconfirmed, heardMs }: RoleSample): void {
    if (term === null || isTermUnconfirmed || !(leads || campaigns)) return;
    this.#claims++;
    const led = this.#led.get(process) ?? term;
    if (leads) this.#led.set(process, Math.max(led, term));
    if (term >= led) return;
    const detail = `${process} led term ${led}, and later ${leads ? 'led' : 'campaigned in'} term ${term}: a member must save its term before it acts on it`;
    this.#violation ??= { outcome: 'failed', code: 'term-decreased', detail, when: moment(heardMs) };
  }

  /** Call this when a member has lost its data through no fault of its own. */
  forget(process: string): void {
    this.#led.delete(process);
  }

  judge(): Conclusion {
    const advice = 'check that the leader reports its term in `clusterctl status --cluster`';
    return (
      this.#violation ?? {
        outcome: 'passed',
        detail: 'no member campaigned or led below a term that it had led',
        coverage: [{ what: 'reported terms', phase: 'run', required: 1, seen: this.#claims, advice }],
      }
    );
  }
}
