/** What one request, such as a rolling restart, tells its user about the files that the request reads again. Pure. */
import type { ControlNote, ControlWarning } from './control/protocol.ts';
import type { ProcessSpec } from './process/spec.ts';
import { ownVariablesOf } from './reload-plan.ts';

type Told = ControlWarning | ControlNote;

/** A request may read the files once for each replica, but reads each pipe once, and says everything once. */
export class Rereading {
  readonly #warn: ((notice: Told) => void) | undefined;
  readonly #log: (text: string) => void;
  readonly #told = new Set<string>();

  /** `log` writes to the log of a process, which is all that the user of `watch` or SIGHUP sees. */
  constructor(warn: ((notice: Told) => void) | undefined, log: (text: string) => void) {
    this.#warn = warn;
    this.#log = log;
  }

  /** Adds a notice to the reply and to the log. */
  tell(notice: Told, log = this.#log): void {
    if (this.reply(notice)) log(notice.message.replaceAll('\n', '; '));
  }

  /** Adds a notice only to the reply. Returns false if the request has said the same already. */
  reply(notice: Told): boolean {
    if (this.#told.has(notice.message)) return false;
    this.#told.add(notice.message);
    this.#warn?.(notice);
    return true;
  }
}

/** A note about variables, and the name of the first process that the note is about. */
interface VariableNote {
  readonly note: ControlNote;
  readonly name: string;
}

/**
 * Names the variables that differ between the specs of each process, but never a value. Entries with the same changes
 * share a note, such as `variables of web, jobs: added A; changed B`.
 */
export function variableNotes(before: readonly ProcessSpec[], after: readonly ProcessSpec[]): readonly VariableNote[] {
  const known = new Map(before.map((spec) => [spec.name, spec]));
  const changed = after
    .map((spec) => ({ spec, text: changesText(known.get(spec.name) ?? spec, spec) }))
    .filter(({ text }) => text !== '');
  return [...Map.groupBy(changed, ({ text }) => text)].map(([text, group]) => {
    const entries = new Set(group.map(({ spec }) => spec.entry));
    const message = `variables of ${[...entries].join(', ')}: ${text}`;
    return { note: { code: 'changed-variables', message }, name: group[0]?.spec.name ?? '' };
  });
}

function changesText(before: ProcessSpec, after: ProcessSpec): string {
  const old = ownVariablesOf(before);
  const now = ownVariablesOf(after);
  const changes = {
    added: [...now.keys()].filter((name) => !old.has(name)),
    changed: [...now.keys()].filter((name) => old.has(name) && old.get(name) !== now.get(name)),
    removed: [...old.keys()].filter((name) => !now.has(name)),
  };
  return Object.entries(changes)
    .filter(([, names]) => names.length > 0)
    .map(([verb, names]) => `${verb} ${names.join(', ')}`)
    .join('; ');
}
