/**
 * Gives a test copies of development's SQLite databases and uploads, in its state folder. Under `start`, it does nothing.
 *
 * A file that a variable names is copied before the start. Rails and Django load a file of the folder `hooks`, which sends the line
 * `database<TAB>PATH` or `folder<TAB>PATH` to the socket in CLUSTERCTL_GUARD_COPIES. The response is a line with the path to use, which is empty if
 * the test is refused.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { isAbsolute, join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import type { EnvironmentVariables } from '../../../base/environment-variables.ts';
import { ownFilesBelow, readOwnFile } from '../../../base/own-files.ts';
import { isWithin } from '../../../base/paths.ts';
import { qualifier } from '../../../base/qualifier.ts';
import { shellWord } from '../../../base/shell-word.ts';
import { withAssignments } from '../../../base/shown-url.ts';
import { resolveLinks } from '../../../faults/disk/folder.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { readIfThere } from '../../../supervisor/small-files.ts';
import { type RunOptions, stateDirOf } from '../../options.ts';
import { programsFolder } from '../../programs/programs.ts';
import type { Report } from '../../report.ts';
import { ciRemedy, sharesAllData, sharesData } from '../policy/consent.ts';
import { StandIns } from '../servers/stand-ins.ts';
import { copiesFolder, copyData, copyPathOf, type DataKind } from './copies.ts';
import { hasOnlyTestData } from './data-records.ts';
import { hasContent, isSqlite, isWritable, namedPaths, pathAssignmentsIn, withMovedPaths } from './databases.ts';
import { django } from './frameworks/django.ts';
import type { Framework, Loader } from './frameworks/framework.ts';
import { projectRoots } from './frameworks/project-roots.ts';
import { rails } from './frameworks/rails.ts';
import { withEmptyFolder } from './frameworks/redis.ts';

type Variables = Readonly<Record<string, string>>;

const socketVariable = 'CLUSTERCTL_GUARD_COPIES';

export class PrivateFiles {
  readonly #options: RunOptions;
  readonly #report: Report;
  readonly #listeners = new StandIns();
  /** By the real path of the original. A copy is null if it has failed. */
  readonly #copies = new Map<string, Promise<string | null>>();
  /** The finished copies of the files that variables name. */
  readonly #named = new Map<string, string>();
  readonly #emptied = new Set<string>();
  #socket: string | null = null;
  #frameworks: readonly Framework[] = [];
  /** What a command gets unless it has the variable, because it may load the env files itself. */
  #defaults: Variables = {};
  #ofCommands: readonly Framework[] = [];
  /** The `data` folders of the processes. Disk faults act there, so the data must stay. */
  #declared: readonly string[] = [];

  constructor(options: RunOptions, report: Report) {
    this.#options = options;
    this.#report = report;
  }

  /** The real paths of which the test has copies, so that a change there is not the test's. */
  get originals(): readonly string[] {
    return [...this.#copies.keys()];
  }

  /** Has `ownFolder` remove the folder of the socket even if this process is killed. */
  attach(ownFolder: (folder: string) => void): void {
    this.#listeners.onFolder(ownFolder);
  }

  /** Call this with all processes of the run, before `lead`. A copy that fails is reported as a blocker. */
  async provide(processes: readonly ProcessSpec[]): Promise<void> {
    if (!this.#options.isIsolated || sharesAllData()) return;
    const all = processes.filter(({ endpoint }) => endpoint === null);
    const [own, sharing] = [all.filter((spec) => !sharesData(spec)), all.filter(sharesData)];
    this.#declared = all.flatMap(({ data }) => data?.realPath ?? []);
    const filesOf = (specs: readonly ProcessSpec[]): readonly string[] =>
      specs.flatMap(namedPaths).flatMap(([, path]) => (isSqlite(path) && isWritable(path) ? resolveLinks(path) : []));
    // With a copy for only some entries, the application would have two databases. database-check.ts refuses that.
    const shared = filesOf(sharing);
    for (const path of new Set(filesOf(own))) {
      const copy = shared.includes(path) || hasOnlyTestData(path) ? null : await this.#copyOf('database', path);
      if (copy !== null && copy !== path) this.#named.set(path, copy);
    }
    this.#defaults = Object.assign({}, ...own.toReversed().map(({ env, cwd }) => this.#movedIn(env, cwd)));

    const roots = projectRoots(own.map(({ cwd }) => cwd));
    this.#frameworks = [rails, django].filter(
      ({ marker, commands }) =>
        own.some(({ command }) => commands.test(command)) || roots.some((root) => existsSync(join(root, marker))),
    );
    this.#ofCommands = this.#frameworks.filter(
      ({ commands }) => !sharing.some(({ command }) => commands.test(command)),
    );
    if (this.#frameworks.length === 0 || this.#socket !== null) return;
    // The files of the single executable are not on disk.
    const source = join(programsFolder, 'hooks');
    for (const name of ownFilesBelow(source))
      writeFileSync(join(this.#listeners.folder, name), readOwnFile(join(source, name)));
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    this.#socket = await this.#listeners.listenOnPath((socket) => this.#serve(socket));
  }

  /** Returns the process as it uses the copies. */
  lead(spec: ProcessSpec): ProcessSpec {
    if (!this.#options.isIsolated || spec.endpoint !== null || sharesData(spec)) return spec;
    const { name, cwd, env, readyEnv } = spec;
    const added = (base: EnvironmentVariables): Variables => ({
      ...this.#movedIn(base, cwd),
      ...this.#hookVariables(base, this.#frameworks, name),
    });
    const ofCheck = Object.entries(added({ ...env, ...readyEnv })).filter(([key]) => readyEnv && key in readyEnv);
    const command = withAssignments(this.#withEmptyFolder(spec), this.#movedIn(pathAssignmentsIn(spec.command), cwd));
    return {
      ...spec,
      command: this.#loadersOf(this.#frameworks).reduce(withLoader, command),
      env: { ...env, ...added(env) },
      ...(readyEnv && { readyEnv: { ...readyEnv, ...Object.fromEntries(ofCheck) } }),
    };
  }

  /** Returns the variables that must change in `env` for a command beside the processes. */
  variablesFor(env: EnvironmentVariables): Variables {
    return {
      ...Object.fromEntries(Object.entries(this.#defaults).filter(([name]) => env[name] === undefined)),
      ...this.#movedIn(env, process.cwd()),
      ...this.#hookVariables(env, this.#ofCommands, '.command'),
    };
  }

  /** Resolves when nothing is written to the state folder any more. */
  async close(): Promise<void> {
    this.#listeners.close();
    await Promise.all(this.#copies.values());
  }

  get #folder(): string {
    return copiesFolder(stateDirOf(this.#options));
  }

  #withEmptyFolder({ name, command, cwd, data }: ProcessSpec): string {
    const folder = join(this.#folder, name);
    const moved = data === undefined ? withEmptyFolder({ command, cwd }, folder, readIfThere) : null;
    if (moved === null) return command;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    if (!this.#emptied.has(name)) this.#report(`${name} gets an empty folder for this test`);
    this.#emptied.add(name);
    return moved;
  }

  #movedIn(env: EnvironmentVariables, cwd: string): Variables {
    const moved = Object.entries(this.#named.size === 0 ? {} : env).flatMap(([name, value = '']) => {
      const changed = withMovedPaths(value, cwd, (path) => this.#named.get(resolveLinks(path)));
      return changed === value ? [] : [[name, changed] as const];
    });
    return Object.fromEntries(moved);
  }

  #loadersOf(frameworks: readonly Framework[]): readonly Loader[] {
    return frameworks.flatMap(({ loaders }) => loaders(this.#listeners.folder));
  }

  #hookVariables(env: EnvironmentVariables, frameworks: readonly Framework[], name: string): Variables {
    if (this.#socket === null || frameworks.length === 0) return {};
    const lists = this.#loadersOf(frameworks).map(({ variable, item, separator }) => ({
      [variable]: env[variable]?.includes(item) ? env[variable] : [item, env[variable]].filter(Boolean).join(separator),
    }));
    const own = frameworks.map(({ variables }) => variables(join(this.#folder, name)));
    return Object.assign({ [socketVariable]: this.#socket }, ...lists, ...own);
  }

  #serve(socket: Socket): void {
    createInterface({ input: socket })
      .on('error', () => {}) // the client has left
      .once('line', (line) => {
        const [, kind, path = ''] = /^(\w+)\t(.*)$/.exec(line) ?? [];
        if ((kind !== 'database' && kind !== 'folder') || !isAbsolute(path)) return void socket.end('\n');
        void this.#copyOf(kind, resolveLinks(path)).then((copy) => socket.end(`${copy ?? ''}\n`));
      });
  }

  /** Resolves to the path that the test uses for a real path, or to null if the test is refused. Never rejects. */
  async #copyOf(kind: DataKind, path: string): Promise<string | null> {
    const { notData = [] } = this.#options;
    const kept = [stateDirOf(this.#options), ...notData, ...this.#declared];
    if (kept.some((folder) => isWithin(resolveLinks(folder), path))) return path;
    const copy = this.#copies.get(path) ?? this.#copy(kind, path);
    this.#copies.set(path, copy);
    return copy;
  }

  async #copy(kind: DataKind, path: string): Promise<string | null> {
    const shown = isWithin(process.cwd(), path) ? relative(process.cwd(), path) || '.' : path;
    const copy = copyPathOf(path, this.#folder);
    const copied = await copyData(kind, path, copy);
    if (copied.ok && hasContent(path)) this.#report(`the test gets a copy of ${shown}`);
    if (copied.ok) return copy;
    const remedy = `set shareData: true for the entries that use it, or ${ciRemedy}`;
    this.#report(
      qualifier('changes-data', `cannot copy ${shown} for the test: ${copied.error}\n  Remove the cause, ${remedy}.`),
    );
    return null;
  }
}

/** A command such as `PYTHONPATH=src python manage.py runserver` would otherwise drop the hook. */
function withLoader(command: string, { variable, item, separator }: Loader): string {
  return command.replace(
    new RegExp(`(^(?:(?:env|export|exec|\\w+=\\S*) +)*|(?:&&|;) *(?:export +)?)${variable}=`, 'g'),
    (assignment) => assignment + shellWord(item + separator),
  );
}
