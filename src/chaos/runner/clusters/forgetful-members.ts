import { injectionOf } from '../../../faults/planning/check-command.ts';
import type { RoleSample } from '../../../supervisor/observe/claims.ts';
import type { Observer } from '../../../supervisor/observe/observer.ts';

/**
 * Notes the members that report a lower term after a restart than before it, as those that come back empty do.
 *
 * Many members report term 0 until they have loaded their state, so term 0 needs further evidence. After term 5:
 *
 *     samples                      noted
 *     0, then follower in 5        no
 *     0, then any role in 1 to 4   yes
 *     0, then elected in 5         yes: with its state, it would campaign in term 6
 *     0, 0, and no other term      yes
 */
export class ForgetfulMembers {
  readonly #terms = new Map<string, number>();
  readonly #ledTerms = new Map<string, number>();
  /** For each member that has fallen to term 0 and is still there: the number of those samples. */
  readonly #zeroSamples = new Map<string, number>();
  readonly #names = new Set<string>();
  readonly #leaves: readonly (() => void)[];

  constructor(observer: Pick<Observer, 'follow' | 'followRoles'>) {
    this.#leaves = [
      observer.followRoles({
        needsLastSamples: true,
        onSample: (sample) => this.#onSample(sample),
        onAsleep() {},
      }),
      observer.follow((event) => {
        if (event.type !== 'fault-injected') return;
        const injection = injectionOf(event.fault);
        // A power failure may take a term that the member has only heard of.
        if (injection?.type === 'kill' && injection.losesUnsynced)
          for (const name of event.fault.targets) this.#terms.set(name, this.#ledTerms.get(name) ?? 0);
      }),
    ];
  }

  get names(): readonly string[] {
    const stillAtZero = [...this.#zeroSamples].flatMap(([name, samples]) => (samples > 1 ? name : []));
    return [...new Set([...this.#names, ...stillAtZero])].sort();
  }

  close(): void {
    for (const leave of this.#leaves) leave();
  }

  #onSample({ process, leads, campaigns = false, term, isTermUnconfirmed }: RoleSample): void {
    if (term === null) return;
    const earlierTerm = this.#terms.get(process) ?? 0;
    const zeroSamples = this.#zeroSamples.get(process) ?? 0;
    if (term === 0 && earlierTerm > 0) {
      this.#zeroSamples.set(process, zeroSamples + 1);
      return;
    }

    // Some Rafts let a restarted leader resume its term without an election.
    const hasCampaigned = campaigns || (leads && !isTermUnconfirmed && term !== this.#ledTerms.get(process));
    const repeatsTerm = zeroSamples > 0 && term === earlierTerm && hasCampaigned;
    if (term < earlierTerm || repeatsTerm) this.#names.add(process);

    this.#zeroSamples.delete(process);
    this.#terms.set(process, term);
    if (leads) this.#ledTerms.set(process, term);
  }
}
