/** What `init` has learnt about a project, whichever file the information comes from. Pure. */

import type { WrittenConfig } from '../../supervisor/config/schema.ts';
import type { RawSettings } from '../../supervisor/config/setting-table.ts';
import { isOurs, protect } from '../../supervisor/env-file/template.ts';

export interface Stack {
  /** The files that the processes come from. */
  readonly sources: readonly string[];
  /** The project's own Procfile. Absent if a Procfile has to be written. */
  readonly procfile?: string;
  /** The top-level keys of `clusterctl.yaml`. */
  readonly project: Pick<WrittenConfig, 'procfile' | 'envFiles' | 'envRules' | 'basePort' | 'services'>;
  readonly processes: readonly StackProcess[];
  readonly defaults?: RawSettings;
  readonly groups?: Readonly<Record<string, readonly string[]>>;
  /** One line for each part of the sources that is lost, or works differently now. */
  readonly notCarriedOver: readonly string[];
}

export interface StackProcess {
  readonly name: string;
  /** One line for `/bin/sh`. */
  readonly command: string;
  readonly settings: RawSettings;
}

/** Hands out names that every reader of Procfiles accepts, each only once. */
export class EntryNames {
  /** How often each name has been asked for. A formation gives `all` a meaning of its own. */
  readonly #counts = new Map([['all', 1]]);

  take(wanted: string): string {
    const name = wanted.match(/[A-Za-z\d]+(?:_[A-Za-z\d]+)*/g)?.join('-') ?? 'process';
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    return count === 1 ? name : this.take(`${name}-${count}`);
  }
}

/** Returns the process for a script. A multi-line script goes into a variable, as a Procfile entry is one line. */
export function scriptProcess(name: string, script: string, shell: string, settings: RawSettings): StackProcess {
  if (!script.trim().includes('\n')) return { name, command: script.trim(), settings };
  // The script may set PORT itself, so its variables are left to the shell.
  const verbatim = script.replace(/\$\{?(\w+)/g, (mention, variable) =>
    isOurs(variable) ? protect(mention) : mention,
  );
  const env = { ...settings.env, PROCESS_SCRIPT: verbatim };
  return { name, command: `${shell} -c "$PROCESS_SCRIPT"`, settings: { ...settings, env } };
}
