/**
 * Gives a test copies of development's SQLite databases and uploads, in its state folder. Under `start`, it does nothing.
 *
 * A file or folder that a variable names is copied before the start. Rails and Django load a file of the folder `preload`, which sends the line
 * `database<TAB>PATH` or `folder<TAB>PATH`. The response is a line with the path to use, which is empty if the test is refused. Django then
 * sends `django<TAB>PID`.
 */
import { existsSync, mkdirSync } from 'node:fs';
import { isAbsolute, join, relative } from 'node:path';
import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import { isWithin } from '../../../base/paths.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { shellWord } from '../../../base/shell/shell-word.ts';
import { withAssignments } from '../../../base/text/shown-url.ts';
import { resolveLinks } from '../../../faults/disk/folder.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { readIfThere } from '../../../supervisor/small-files.ts';
import { type RunOptions, stateDirOf } from '../../options.ts';
import { type Loader, loaderVariables, PreloadFolder } from '../../programs/preloads.ts';
import type { RunPlan } from '../../project/plan.ts';
import { processSettings } from '../../project/process-settings.ts';
import type { Report } from '../../report.ts';
import { ciRemedy, sharesAllData, sharesData } from '../policy/consent.ts';
import { TestSockets } from '../servers/test-sockets.ts';
import { copiesFolder, copyData, copyPathOf, copyVariables, copyWithin, type DataKind } from './copies.ts';
import { hasOnlyTestData } from './data-records.ts';
import { hasContent, isSqlite, isWritable, namedPaths, pathAssignmentsIn } from './databases.ts';
import { django } from './frameworks/django.ts';
import { djangoSqliteFiles, unhookedProcesses } from './frameworks/django-check.ts';
import type { Framework } from './frameworks/framework.ts';
import { projectRoots } from './frameworks/project-roots.ts';
import { rails } from './frameworks/rails.ts';
import { withEmptyFolder } from './frameworks/redis.ts';
import { folderLimits, isDataFolder, isTooLarge, pathOf } from './named-folders.ts';
import { consentAdvice } from './rules.ts';

type Variables = Readonly<Record<string, string>>;

export class PrivateFiles {
  readonly #options: RunOptions;
  readonly #report: Report;
  readonly #listeners = new TestSockets();
  /** By the real path of the original. A copy is null if it has failed. */
  readonly #copies = new Map<string, Promise<string | null>>();
  /** The finished copies of the files and folders that variables name. */
  readonly #named = new Map<string, string>();
  readonly #emptied = new Set<string>();
  /** The processes in which Django has moved its data. */
  readonly #hooked = new Set<number>();
  /** The SQLite files that a Django without its hook may change. Empty after the first `look`. */
  #ofDjango: readonly string[] = [];
  #hooks: PreloadFolder | null = null;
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

  /**
   * Call this with all processes of the run, before `lead`. `hasCopiedServer`: a private server has development's rows. A copy that fails is
   * reported as a blocker.
   */
  async provide(processes: readonly ProcessSpec[], plan: RunPlan, hasCopiedServer: boolean): Promise<void> {
    if (!this.#options.isIsolated || sharesAllData()) return;
    const all = processes.filter(({ endpoint }) => endpoint === null);
    const [own, sharing] = [all.filter((spec) => !sharesData(spec)), all.filter(sharesData)];
    this.#declared = all.flatMap(({ data }) => data?.realPath ?? []);
    const roots = projectRoots(own.map(({ cwd }) => cwd));
    this.#frameworks = [rails, django].filter(
      ({ marker, commands }) =>
        own.some(({ command }) => commands.test(command)) || roots.some((root) => existsSync(join(root, marker))),
    );
    this.#ofCommands = this.#frameworks.filter(
      ({ commands }) => !sharing.some(({ command }) => commands.test(command)),
    );

    const filesOf = (specs: readonly ProcessSpec[]): readonly string[] =>
      specs.flatMap(namedPaths).flatMap(([, path]) => (isSqlite(path) && isWritable(path) ? resolveLinks(path) : []));
    // With a copy for only some entries, the application would have two databases. database-check.ts refuses that.
    const shared = filesOf(sharing);
    const files = [...new Set(filesOf(own))].filter((path) => !shared.includes(path) && !hasOnlyTestData(path));
    if (hasCopiedServer || files.length > 0 || this.#frameworks.length > 0) await this.#copyFolders(all, plan);
    for (const path of files) await this.#copyNamed('database', path);
    this.#defaults = Object.assign({}, ...own.toReversed().map(({ env, cwd }) => this.movedIn(env, cwd)));

    if (this.#frameworks.length === 0 || this.#hooks !== null) return;
    this.#ofDjango = djangoSqliteFiles(roots).filter((path) => this.#namedCopyOf(path) === undefined);
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    this.#hooks = await PreloadFolder.open(this.#listeners, (fields) => this.#respond(fields));
  }

  /** Call this before the first step or command. It refuses the test if a process runs Django without the hook. */
  async look(processes: readonly SupervisedProcess[], signal: AbortSignal): Promise<void> {
    const [file] = this.#ofDjango;
    this.#ofDjango = [];
    if (file === undefined) return;
    const own = processes.filter(({ spec }) => spec.endpoint === null && !sharesData(spec));
    const names = await unhookedProcesses(own, this.#hooked, signal);
    const entries = [...new Set(own.flatMap(({ spec }) => (names.includes(spec.name) ? spec.entry : [])))];
    if (entries.length === 0) return;
    const lines = [
      `${entries.join(', ')}: Django has not loaded the test's sitecustomize, so it may change the database ${shownPath(file)}`,
      '  A launcher such as opentelemetry-instrument hides that file, and python -E or -I ignores PYTHONPATH.',
      '  Leave that out in tests, where CLUSTERCTL_RUN is set, or name the database in a variable of .env that the settings read.',
      `  To test on this data, ${consentAdvice(...entries)}, or ${ciRemedy}.`,
    ];
    this.#report(qualifier('changes-data', lines.join('\n')));
  }

  /** Returns the process as it uses the copies. */
  lead(spec: ProcessSpec): ProcessSpec {
    if (!this.#options.isIsolated || spec.endpoint !== null || sharesData(spec)) return spec;
    const { name, cwd, env, readyEnv } = spec;
    const added = (base: EnvironmentVariables): Variables => ({
      ...this.movedIn(base, cwd),
      ...this.#hookVariables(base, this.#frameworks, name),
    });
    const ofCheck = Object.entries(added({ ...env, ...readyEnv })).filter(([key]) => readyEnv && key in readyEnv);
    const command = withAssignments(this.#withEmptyFolder(spec), this.movedIn(pathAssignmentsIn(spec.command), cwd));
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
      ...this.movedIn(env, process.cwd()),
      ...this.#hookVariables(env, this.#ofCommands, '.command'),
    };
  }

  /** Returns the variables of `env` that name a copied file or folder, with the paths of the copies. */
  movedIn(env: EnvironmentVariables, cwd: string): Variables {
    return this.#named.size === 0 ? {} : copyVariables(env, cwd, (real) => this.#named.get(real));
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

  /** Copies the folders that the variables of env files name. One that only entries with `shareData` name stays. */
  async #copyFolders(all: readonly ProcessSpec[], { fileVariables, planned, config, options }: RunPlan): Promise<void> {
    const uses = all.flatMap((spec) => {
      const settings = planned.specs.flatMap((one) =>
        one.name === spec.name ? processSettings(one, config, options) : [],
      );
      const names = [...fileVariables.map(({ key }) => key), ...(settings[0]?.all.fromEnvFiles ?? [])];
      return names.flatMap((name) => {
        const path = pathOf(name, spec.env[name] ?? '', spec.cwd);
        return path === null || sharesData(spec) || !existsSync(path) ? [] : { name, path, spec };
      });
    });
    // A folder comes before those within it, which are part of its copy.
    const sorted = uses.toSorted((a, b) => a.path.length - b.path.length);
    for (const [path, [first, ...others]] of Map.groupBy(sorted, (use) => use.path)) {
      const real = resolveLinks(path);
      if (first === undefined || this.#isKept(real) || this.#namedCopyOf(real) !== undefined) continue;
      const holdsEntry = all.some(({ cwd }) => isWithin(real, resolveLinks(cwd)));
      const holdsKept = this.#kept.some((folder) => isWithin(real, folder));
      if (holdsEntry || holdsKept || ![process.cwd(), first.spec.cwd].some((root) => isDataFolder(path, root)))
        continue;
      if (!isTooLarge(real)) await this.#copyNamed('folder', real);
      else
        this.#report(
          tooLargeRefusal(
            real,
            first.name,
            [first, ...others].map(({ spec }) => spec.entry),
          ),
        );
    }
  }

  async #copyNamed(kind: DataKind, path: string): Promise<void> {
    const copy = await this.#copyOf(kind, path);
    if (copy !== null && copy !== path) this.#named.set(path, copy);
  }

  #namedCopyOf(path: string): string | undefined {
    return copyWithin(path, (real) => this.#named.get(real));
  }

  #loadersOf(frameworks: readonly Framework[]): readonly Loader[] {
    return frameworks.flatMap(({ hook }) => this.#hooks?.loadersOf(hook) ?? []);
  }

  #hookVariables(env: EnvironmentVariables, frameworks: readonly Framework[], name: string): Variables {
    const own = frameworks.map(({ variables }) => variables(join(this.#folder, name)));
    return Object.assign({}, loaderVariables(env, this.#loadersOf(frameworks)), ...own);
  }

  async #respond([kind, subject = '']: readonly string[]): Promise<string> {
    if (kind === 'django') this.#hooked.add(Number(subject));
    if ((kind !== 'database' && kind !== 'folder') || !isAbsolute(subject)) return '';
    return (await this.#copyOf(kind, resolveLinks(subject))) ?? '';
  }

  /** The real paths of the folders whose data the test uses in place. */
  get #kept(): readonly string[] {
    return [stateDirOf(this.#options), ...(this.#options.notData ?? []), ...this.#declared].map(resolveLinks);
  }

  #isKept(path: string): boolean {
    return this.#kept.some((folder) => isWithin(folder, path));
  }

  /** Resolves to the path that the test uses for a real path, or to null if the test is refused. Never rejects. */
  async #copyOf(kind: DataKind, path: string): Promise<string | null> {
    if (this.#isKept(path)) return path;
    const named = this.#namedCopyOf(path);
    if (named !== undefined) return named;
    return this.#copies.getOrInsertComputed(path, () => this.#copy(kind, path));
  }

  async #copy(kind: DataKind, path: string): Promise<string | null> {
    const shown = shownPath(path);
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

function shownPath(path: string): string {
  return isWithin(process.cwd(), path) ? relative(process.cwd(), path) || '.' : path;
}

function tooLargeRefusal(folder: string, variable: string, entries: readonly string[]): Qualifier {
  const lines = [
    `the folder ${shownPath(folder)} (${variable}) is too large to copy for the test: the limits are ${folderLimits.bytes / 1e9} GB and ${folderLimits.files} files`,
    `  The test's rows would name development's files. Remove the files that you do not need, or let ${variable} name a smaller folder.`,
    `  To test on these files, ${consentAdvice(...new Set(entries))}, or ${ciRemedy}.`,
  ];
  return qualifier('changes-data', lines.join('\n'));
}

/** A command such as `PYTHONPATH=src python manage.py runserver` would otherwise drop the hook. */
function withLoader(command: string, { variable, item, separator }: Loader): string {
  return command.replace(
    new RegExp(`(^(?:(?:env|export|exec|\\w+=\\S*) +)*|(?:&&|;) *(?:export +)?)${variable}=`, 'g'),
    (assignment) => assignment + shellWord(item + separator),
  );
}
