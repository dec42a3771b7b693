/** Which `etcd` each process of a run finds. The members of a generated cluster may differ, and change while they run. */

import { err, ok, type Result } from '../../base/result.ts';
import { type ReleaseName, releaseVariable } from '../../etcd/releases.ts';
import { type EtcdChoice, findOnPath } from '../../supervisor/etcd/binary.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { bundledFolders } from '../programs/bundled-folders.ts';
import { etcdFor } from '../programs/etcd-choice.ts';
import type { RunPlan } from '../project/plan.ts';

export class Etcds {
  readonly #usual: EtcdChoice;
  readonly #path: string;
  readonly #chosen = new Map<string, EtcdChoice>();
  /** The releases that faults have chosen for members. These choices outlast a reload. */
  readonly #releases = new Map<string, string | undefined>();
  /** Includes the etcds that are no longer used, because a process may still run in one of their folders. */
  readonly #all: EtcdChoice[];

  private constructor(usual: EtcdChoice, path: string) {
    this.#usual = usual;
    this.#path = path;
    this.#all = [usual];
  }

  /** Finds the programs that the options name. Unless an etcd is `needed`, the bundled etcd may be missing. */
  static open({ options, environment, planned }: RunPlan, needed: boolean): Result<Etcds, string> {
    const path = environment['PATH'] ?? '';
    const usual = etcdFor(options, path, needed);
    if (!usual.ok) return usual;
    const etcds = new Etcds(usual.value, path);
    for (const [at, { name }] of planned.all.entries()) {
      const etcd = options.memberEtcds[at];
      const chosen = etcd === undefined ? ok(undefined) : etcds.choose(name, etcd);
      if (chosen.ok) continue;
      etcds.close();
      return err(`${name}: ${chosen.error}`);
    }
    return ok(etcds);
  }

  /** The etcd of every process for which no other was chosen. */
  get usual(): EtcdChoice {
    return this.#usual;
  }

  of(name: string): EtcdChoice {
    return this.#chosen.get(name) ?? this.#usual;
  }

  /** Call this before the process starts. See `EtcdChoice.restore`. */
  restore(name: string): string | null {
    bundledFolders(); // a single executable may have its links in the temporary folder
    return this.of(name).restore();
  }

  /** Lets a process find this etcd from now on: `bundled`, `system` or a path. Returns what takes that back. */
  choose(name: string, etcd: string): Result<() => void, string> {
    const choice = etcdFor({ etcd }, this.#path, true);
    if (!choice.ok) return choice;
    if (etcd === 'system' && findOnPath('etcd', this.#path) === null)
      return err('there is no etcd on the PATH: name a binary or its folder');
    const before = this.of(name);
    this.#all.push(choice.value);
    this.#chosen.set(name, choice.value);
    return ok(() => void this.#chosen.set(name, before));
  }

  /** Returns the variable that tells a process which release a fault has chosen for the process, if any. */
  releaseEnv(name: string): Readonly<Record<string, string | undefined>> {
    return this.#releases.has(name) ? { [releaseVariable]: this.#releases.get(name) } : {};
  }

  /** Lets a bundled member be this release from its next start on. Returns a function that undoes the choice. */
  chooseRelease(
    name: string,
    release: ReleaseName,
    processes: readonly SupervisedProcess[],
  ): Result<() => void, string> {
    const process = processes.find(({ spec }) => spec.name === name);
    if (process === undefined || process.spec.adminSocket === null)
      return err(`${name} is not a bundled member, and only those can change their version: leave out --etcd-version`);
    if (process.spec.command.includes('--etcd-version'))
      return err(`the command of ${name} already sets --etcd-version: remove the flag from the command`);
    const set = (value: string | undefined): void => {
      this.#releases.set(name, value);
      process.adopt({ ...process.spec, env: { ...process.spec.env, ...this.releaseEnv(name) } });
    };
    const before = process.spec.env[releaseVariable];
    set(release);
    return ok(() => set(before));
  }

  /** Whether any etcd of the run offers an admin socket. */
  get haveBundled(): boolean {
    return this.#all.some(({ isBundled }) => isBundled);
  }

  /** Whether any etcd of the run is real, so that only the fault fabric can put faults on its links. */
  get haveReal(): boolean {
    return this.#all.some(({ isProgram }) => isProgram);
  }

  /** Removes what was created for the etcds. */
  close(): void {
    for (const etcd of this.#all) etcd.close();
  }
}
