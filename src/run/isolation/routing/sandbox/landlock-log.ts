/** The files into which the library of landlock-log.c logs, one for each role. */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pollUntil } from '../../../../base/async/poll-until.ts';
import { listed } from '../../../../base/text/english.ts';
import { tryOr } from '../../../../base/try-or.ts';
import { isAlive } from '../../../../supervisor/process/alive.ts';
import type { CProgram } from '../../../programs/c-program.ts';
import type { CallerRole } from '../../policy/policy.ts';
import { type ParsedLog, parseLog } from './landlock-records.ts';
import { callerRoles, type Denial, type DenialLog, type Denied } from './mechanism.ts';

type WrapperOf = (denied: Denied, options: readonly string[]) => readonly string[];

/** How long a running program gets to load the library, in case it has only just been executed. */
const loadTimeoutMs = 300;

export class LandlockLog implements DenialLog {
  /** It is the library's, and `close` removes it. */
  readonly folder: string;
  readonly #wrapperOf: WrapperOf;
  readonly #library: CProgram;

  constructor(wrapperOf: WrapperOf, library: CProgram) {
    [this.#wrapperOf, this.#library, this.folder] = [wrapperOf, library, dirname(library.path)];
    for (const role of callerRoles) {
      writeFileSync(this.#pathOf(role), '');
      // Root's programs can become other users.
      chmodSync(this.#pathOf(role), process.geteuid?.() === 0 ? 0o622 : 0o600);
    }
  }

  wrapperFor(denied: Denied, role: CallerRole): readonly string[] {
    return this.#wrapperOf(denied, ['--log', this.#library.path, this.#pathOf(role)]);
  }

  async calls(): Promise<readonly Denial[]> {
    return callerRoles.flatMap((role) => this.#read(role).calls.map((call) => ({ ...call, role })));
  }

  async unreported(): Promise<string | null> {
    let unobserved = [...this.#unobserved()];
    const haveSettled = (): boolean => {
      const latest = this.#unobserved();
      unobserved = unobserved.filter(([pid, name]) => latest.get(pid) === name);
      return !unobserved.some(([pid]) => isAlive(pid));
    };
    await pollUntil(haveSettled, { timeoutMs: loadTimeoutMs });
    const lost = callerRoles.flatMap((role) => [...this.#read(role).lost]);
    const names = [...new Set([...unobserved.map(([, name]) => name), ...lost])];
    return names.length === 0 ? null : `the calls of ${listed(names, 'and')}`;
  }

  mayHaveDenied(): boolean {
    return callerRoles
      .map((role) => this.#read(role))
      .some(({ calls, unobserved, lost }) => calls.length + unobserved.size + lost.size > 0);
  }

  close(): void {
    this.#library.close();
  }

  #unobserved(): ReadonlyMap<number, string> {
    return new Map(callerRoles.flatMap((role) => [...this.#read(role).unobserved]));
  }

  /** A test may have emptied the temporary folder. */
  #read(role: CallerRole): ParsedLog {
    const log = tryOr(() => readFileSync(this.#pathOf(role)), null);
    return log === null ? { calls: [], unobserved: new Map(), lost: new Set(['any program']) } : parseLog(log);
  }

  #pathOf(role: CallerRole): string {
    return join(this.folder, `${role}.log`);
  }
}
