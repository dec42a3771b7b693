/** Reads from the logs of members which of them have installed a snapshot. */
import type { Run } from '../../../run/run.ts';
import { LinePattern } from '../../../supervisor/output/line-pattern.ts';
import { textLines } from '../logs/log-tail.ts';

/** etcd logs this only at the level info, so its absence proves nothing. */
const etcdPattern = 'applied snapshot';

export class Installs {
  readonly #run: Pick<Run, 'listen' | 'participants'>;
  #installers: Set<string> | null = null;

  constructor(run: Pick<Run, 'listen' | 'participants'>) {
    this.#run = run;
  }

  /** Forgets the earlier installs, and follows the logs of these members until `signal` aborts. */
  follow(members: readonly string[], signal: AbortSignal): void {
    const installers = new Set<string>();
    this.#installers = installers;
    followInstalls(this.#run, signal, (member) => {
      if (members.includes(member)) installers.add(member);
    });
  }

  /** False until the first call of `follow`. */
  get hasFollowed(): boolean {
    return this.#installers !== null;
  }

  has(member: string): boolean {
    return this.#installers?.has(member) ?? false;
  }

  /** Whether each install of this member shows in its log. */
  isLoggedBy(member: string): boolean {
    return this.#run.participants.find(({ name }) => name === member)?.declared?.installedPattern !== undefined;
  }
}

/** Calls `onInstall` whenever a member logs that it has installed a snapshot, until `signal` aborts. */
export function followInstalls(
  run: Pick<Run, 'listen' | 'participants'>,
  signal: AbortSignal,
  onInstall: (member: string) => void,
): void {
  const matchers = new Map<string, (block: Buffer) => boolean>();
  for (const { name, etcd, declared } of run.participants) {
    if (etcd !== undefined) matchers.set(name, (block) => block.includes(etcdPattern));
    if (declared?.installedPattern === undefined) continue;
    const pattern = new LinePattern(new RegExp(declared.installedPattern, 'u'));
    matchers.set(name, (block) => pattern.testAll(textLines(block.toString())).includes('match'));
  }

  if (matchers.size === 0) return;
  run.listen((name, block) => {
    if (matchers.get(name)?.(block)) onInstall(name);
  }, signal);
}
