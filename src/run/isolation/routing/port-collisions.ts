/** Ends a test whose process needs a port at which `start` runs the same entry. That is a mistake of the set-up, and no failure of the application. */
import { relative } from 'node:path';
import { qualifier } from '../../../base/notices/qualifier.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { procfileLocation, type RunOptions } from '../../options.ts';
import { readProcfile } from '../../project/read-procfile.ts';
import type { Report } from '../../report.ts';
import type { DevelopmentCopies, HeldPort } from './development-copies.ts';

interface Watched {
  readonly spec: ProcessSpec;
  readonly held: readonly HeldPort[];
  /** The process also listens elsewhere, so it may do without these ports, as without that of a debugger. */
  readonly hasOtherPort: boolean;
}

/** An exit this soon after the error is its result. */
const exitWithinMs = 10_000;
/** Every runtime quotes the system's error, and Spring Boot's own sentence has these words too. */
const takenPort = /EADDRINUSE|(?:already|address) in use/i;
const namedPorts = /(?<=:|\bport\W{1,2}|['"], )\d{4,5}\b/gi;

export class PortCollisions {
  readonly #options: RunOptions;
  readonly #report: Report;
  readonly #watched = new Map<string, Watched>();
  /** The last port on which a watched process has failed to listen. */
  readonly #failures = new Map<string, { readonly port: number; readonly atMs: number }>();

  constructor(options: RunOptions, report: Report) {
    [this.#options, this.#report] = [options, report];
  }

  /** Call this before the process starts. A port in its command is reported at once. */
  async watch(spec: ProcessSpec, isMoved: boolean, copies: DevelopmentCopies): Promise<void> {
    const { isIsolated, members } = this.#options;
    const held = isIsolated && members === null && spec.endpoint === null ? await copies.heldPorts(spec) : [];
    if (held.length === 0) return;
    this.#watched.set(spec.name, { spec, held, hasOtherPort: isMoved || held.some(({ isOwn }) => isOwn) });
    // The default in `${PORT:-3000}` is not used.
    const command = spec.command.replace(/\$\{(\w+):?[-=][^}]*\}/g, (text, name: string) =>
      spec.env[name] ? '' : text,
    );
    const named = isMoved ? [] : (command.match(/\b\d{4,5}\b/g) ?? []).map(Number);
    const port = held.find((one) => named.includes(one.port))?.port;
    if (port !== undefined) this.#end(spec, `has port ${port}`, 'write $PORT there');
  }

  get isWatching(): boolean {
    return this.#watched.size > 0;
  }

  readOutput(name: string, output: Buffer): void {
    const watched = this.#watched.get(name);
    const port =
      watched &&
      failedPortIn(
        output.toString(),
        watched.held.map((one) => one.port),
      );
    if (port === undefined) return;
    this.#failures.set(name, { port, atMs: performance.now() });
    if (watched?.hasOtherPort === false) this.noteExit(name);
  }

  noteExit(name: string): void {
    const [spec, failure] = [this.#watched.get(name)?.spec, this.#failures.get(name)];
    if (spec === undefined || failure === undefined || performance.now() > failure.atMs + exitWithinMs) return;
    const remedy = /\b(?:java|mvnw?|gradlew?)\b/.test(spec.command)
      ? 'for Spring Boot, write SERVER_PORT=$PORT before the command'
      : 'give it $PORT in this line, by its flag or its variable, or let its code read the variable PORT';
    this.#end(spec, `cannot listen on port ${failure.port}`, remedy);
  }

  #end({ name, entry }: ProcessSpec, clause: string, remedy: string): void {
    this.#watched.delete(name);
    const file = procfileLocation(this.#options);
    const procfile = readProcfile(file, () => {}, true);
    const line = procfile.ok ? procfile.value.entries.find((one) => one.name === entry)?.line : undefined;
    const place = line === undefined ? '' : `${relative('.', file)}:${line}: `;
    const text = `${place}${entry} ${clause}, at which clusterctl start runs it, and a test cannot move it: ${remedy}`;
    this.#report(qualifier('port-in-use', text));
  }
}

/** Returns the one of `held` on which the output reports a failure to listen. Python and Rust name no port, so any counts then. Pure. */
export function failedPortIn(output: string, held: readonly number[]): number | undefined {
  const lines = takenPort.test(output) ? output.split('\n') : [];
  for (const line of lines.filter((one) => takenPort.test(one) && !/inspector|debugger/i.test(one))) {
    const named = (line.match(namedPorts) ?? []).map(Number);
    const port = held.find((one) => named.length === 0 || named.includes(one));
    if (port !== undefined) return port;
  }
  return undefined;
}
