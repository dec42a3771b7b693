/** Reads from the logs of members which of them have installed a snapshot. */
import type { Run } from '../../../run/run.ts';
import { LinePattern } from '../../../supervisor/output/line-pattern.ts';
import { textLines } from '../logs/log-tail.ts';

/** etcd logs this only at the level info, so its absence proves nothing. */
const etcdPattern = 'applied snapshot';

export class Installs {
  readonly #run: Pick<Run, 'listen' | 'participants'>;
  #installers = new Set<string>();

  constructor(run: Pick<Run, 'listen' | 'participants'>) {
    this.#run = run;
  }

  /** Forgets the earlier installs, and follows the logs of these members until `signal` aborts. */
  follow(members: readonly string[], signal: AbortSignal): void {
    const installers = new Set<string>();
    this.#installers = installers;
    const { etcd, declared } = this.#run.participants.find(({ name }) => members.includes(name)) ?? {};
    const source = etcd === undefined ? declared?.installedPattern : etcdPattern;
    if (source === undefined) return;
    const pattern = new LinePattern(new RegExp(source, 'u'));
    this.#run.listen((name, block) => {
      if (members.includes(name) && pattern.testAll(textLines(block.toString())).includes('match'))
        installers.add(name);
    }, signal);
  }

  has(member: string): boolean {
    return this.#installers.has(member);
  }

  /** Whether each install of this member shows in its log. */
  isLoggedBy(member: string): boolean {
    return this.#run.participants.find(({ name }) => name === member)?.declared?.installedPattern !== undefined;
  }
}
