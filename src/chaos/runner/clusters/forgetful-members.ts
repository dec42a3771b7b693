import { injectionOf } from '../../../faults/planning/check-command.ts';
import type { Observer } from '../../../supervisor/observe/observer.ts';

/** Notes the members that report a lower term after a restart than before it, as those that come back empty do. */
export class ForgetfulMembers {
  readonly #terms = new Map<string, number>();
  readonly #ledTerms = new Map<string, number>();
  readonly #names = new Set<string>();
  readonly #leaves: readonly (() => void)[];

  constructor(observer: Pick<Observer, 'follow' | 'followRoles'>) {
    this.#leaves = [
      observer.followRoles({
        onSample: ({ process, leads, term }) => {
          if (term === null) return;
          if (term < (this.#terms.get(process) ?? term)) this.#names.add(process);
          this.#terms.set(process, term);
          if (leads) this.#ledTerms.set(process, term);
        },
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
    return [...this.#names].sort();
  }

  close(): void {
    for (const leave of this.#leaves) leave();
  }
}
