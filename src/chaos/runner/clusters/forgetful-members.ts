import type { Observer } from '../../../supervisor/observe/observer.ts';

/** Notes the members that report a lower term after a restart than before it, as those that come back empty do. */
export class ForgetfulMembers {
  readonly #terms = new Map<string, number>();
  readonly #names = new Set<string>();
  readonly close: () => void;

  constructor(observer: Pick<Observer, 'followRoles'>) {
    this.close = observer.followRoles({
      onSample: ({ process, term }) => {
        if (term === null) return;
        if (term < (this.#terms.get(process) ?? term)) this.#names.add(process);
        this.#terms.set(process, term);
      },
      onAsleep() {},
    });
  }

  get names(): readonly string[] {
    return [...this.#names].sort();
  }
}
