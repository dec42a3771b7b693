/** Rereads the files of a run on a reload, and when processes are started, restarted or scaled. */

import {
  adoptPipedFiles,
  hasNamedPipes,
  peekProjectFile,
  pipedFiles,
  type UnrenewedPipe,
} from '../../base/files/piped-files.ts';
import { isQualifier, type Notice, noticeText } from '../../base/notices/notice.ts';
import { atPlace, type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { RunFiles } from '../../supervisor/commands.ts';
import type { Config, Groups } from '../../supervisor/config/settings.ts';
import { planProcesses, type Scaled, type Spec } from '../../supervisor/plan.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';
import { parseProcfile } from '../../supervisor/procfile/parse.ts';
import { isSameProgram, planReload, type ReloadPlan } from '../../supervisor/reload-plan.ts';
import type { Rereading } from '../../supervisor/rereading.ts';
import { procfileOf, type RunOptions } from '../options.ts';
import { type Prepared, prepare, type RunResources, warningsOf } from '../processes/process-specs.ts';
import { planRun, type RunPlan } from '../project/plan.ts';
import { alsoRunning, neededBy, withAll } from '../project/planned-specs.ts';
import type { Reader } from '../project/read-config.ts';
import { usable } from '../project/read-procfile.ts';
import { type Report, reportAll } from '../report.ts';
import { newEnvQualifiers, overriddenEdits } from './env-edits.ts';

/** How long a restart or a reload waits for the writers of named pipes. */
const pipeTimeoutMs = 5_000;

/** The named pipes whose old text stays, or the errors in the new texts. */
type Renewal = Result<readonly UnrenewedPipe[], string>;

export class SourceFiles implements RunFiles {
  #options: RunOptions;
  /** The last valid plan. */
  #plan: RunPlan;
  /** The plan of the start, or of the last restart or reload. Edits since then have not been told. */
  #toldPlan: RunPlan;
  readonly #renewals = new WeakMap<Rereading, Promise<Renewal>>();
  readonly #initialBasePort: Config['basePort'];
  #specs: readonly Spec[];
  #scaled: Scaled = new Map();
  readonly #resources: RunResources;
  readonly #reader: Reader;
  /** Returns why the files must not be read, as when their paths lead into another checkout. Otherwise null. */
  readProblem: () => string | null = () => null;

  /** `specs` are what the run begins with. */
  constructor(plan: RunPlan, specs: readonly Spec[], resources: RunResources, reader: Reader) {
    this.#options = plan.options;
    this.#plan = plan;
    this.#toldPlan = plan;
    this.#initialBasePort = plan.config.basePort;
    this.#specs = specs;
    this.#resources = resources;
    this.#reader = { ...reader, pipes: { timeoutMs: pipeTimeoutMs } };
  }

  /** The processes from the last read of the files. */
  get specs(): readonly Spec[] {
    return this.#specs;
  }

  get groups(): Groups {
    return this.#config.groups;
  }

  /** The last valid settings. */
  get #config(): Config {
    return this.#plan.config;
  }

  async read(
    rereading: Rereading,
    problemOf: (specs: readonly ProcessSpec[]) => string | null,
  ): Promise<Result<readonly ProcessSpec[], string>> {
    const renewal = await this.#renewPipes();
    const unrenewed = renewal.ok ? renewal.value : [];
    const errors = renewal.ok
      ? unrenewed.flatMap(({ problem, hasFailed }) => (hasFailed ? problem : []))
      : [renewal.error];
    reportAll(errors, this.#reader.report);
    const read =
      errors.length > 0
        ? err(errors.join('\n'))
        : await this.#readFor(withoutMissing(this.#options, this.#config), this.#reader.report);
    const unchanged = (reasons: string): Result<never, string> => {
      this.#reader.report('reload: nothing has changed, for the reasons above');
      return err(reasons);
    };
    if (!read.ok) return unchanged(read.error);
    const problem = problemOf(read.value.map(({ process }) => process));
    if (problem !== null) {
      this.#reader.report(problem);
      return unchanged(problem);
    }
    if (this.#config.basePort !== this.#initialBasePort)
      this.#reader.report(
        qualifier('ignored-setting', 'basePort has changed, which takes effect when the run is started again'),
      );
    reportAll(warningsOf(read.value), this.#reader.report);
    this.#tellOfFiles(unrenewed, rereading);
    this.#specs = read.value.map(({ spec }) => spec);
    return ok(read.value.map(({ process }) => process));
  }

  async leftOut(names: readonly string[]): Promise<Result<readonly ProcessSpec[], string>> {
    const whole = await planRun(withAll(withoutMissing(this.#options, this.#config)), {
      ...this.#reader,
      report: silently,
    });
    let options = alsoRunning(this.#options, names, names);
    let wanted = names;
    if (whole.ok) {
      const { entries, all } = whole.value.planned;
      const known = [...entries, ...all.map((spec) => spec.name)];
      if (!names.every((name) => known.includes(name))) return ok([]);
      wanted = [...names, ...neededBy(names, all, whole.value.config, this.#options)];
      options = alsoRunning(this.#options, wanted, entries);
    }
    const scaled = new Map([...this.#scaled].filter(([entry, count]) => count > 0 || !wanted.includes(entry)));
    const read = await this.#readFor(withoutMissing(options, this.#config), silently, scaled);
    if (!read.ok) return read;
    this.#options = options;
    this.#scaled = scaled;
    // Other processes may be new in the files. Those processes start with the next reload.
    const more = read.value.filter(
      ({ spec: { name, entry } }) =>
        (wanted.includes(name) || wanted.includes(entry)) && !this.#specs.some((spec) => spec.name === name),
    );
    this.#specs = [...this.#specs, ...more.map(({ spec }) => spec)];
    return ok(more.map(({ process }) => process));
  }

  /** Resolves to the names of the entries that the files have now, or to what is wrong with the files. */
  async entries(): Promise<Result<readonly string[], string>> {
    const notices: Notice[] = [];
    const reader = { ...this.#reader, report: (notice: Notice) => void notices.push(notice) };
    const plan = await planRun(withoutMissing(this.#options, this.#config), reader, this.#scaled);
    return plan.ok ? ok(plan.value.planned.entries) : err(notices.map(noticeText).join('\n'));
  }

  /**
   * Resolves to the processes to run with these instance counts. The remaining `running` processes get the new
   * addresses at their next start, unless their command or variables have changed in the files, which requires a
   * reload.
   */
  async scaled(counts: Scaled, running: readonly ProcessSpec[]): Promise<Result<readonly ProcessSpec[], string>> {
    const { names } = this.#options;
    const isOther = (name: string) => !this.#specs.some((spec) => spec.name === name && counts.has(spec.entry));
    const options =
      names.length === 0 ? this.#options : { ...this.#options, names: [...names.filter(isOther), ...counts.keys()] };
    const scaled = new Map([...this.#scaled, ...counts]);
    const read = await this.#readFor(withoutMissing(options, this.#config), silently, scaled);
    if (!read.ok) return read;
    const fresh = new Map(read.value.map((prepared) => [prepared.spec.name, prepared]));
    const staying = this.#specs.flatMap((spec) => {
      const [now, before] = [fresh.get(spec.name), running.find(({ name }) => name === spec.name)];
      if (before === undefined || (now === undefined && counts.has(spec.entry))) return [];
      const isSame = now !== undefined && isSameProgram(before, now.process);
      return { spec: now?.spec ?? spec, process: isSame ? now.process : before };
    });
    const added = read.value.filter(
      ({ spec }) => counts.has(spec.entry) && !staying.some((prepared) => prepared.spec.name === spec.name),
    );
    const order = [...fresh.keys()];
    const all = [...staying, ...added].sort((a, b) => order.indexOf(a.spec.name) - order.indexOf(b.spec.name));
    this.#options = options;
    this.#scaled = scaled;
    this.#specs = all.map(({ spec }) => spec);
    return ok(all.map(({ process }) => process));
  }

  async current(specs: readonly ProcessSpec[], rereading: Rereading): Promise<Result<readonly ProcessSpec[], string>> {
    // The files of a test or a scenario count as they were at its start.
    if (this.#options.isIsolated) return ok([]);
    const renewing = this.#renewals.getOrInsertComputed(rereading, () => this.#renewPipes());
    const renewal = await renewing;
    if (!renewal.ok) return renewal;
    const read = await this.#readFor(withoutMissing(this.#options, this.#config), silently);
    if (!read.ok) return read;
    const unstarted = read.value.find(
      ({ spec, process }) =>
        process.endpoint !== null &&
        !specs.some(({ name }) => name === spec.name) &&
        specs.some(({ entry, generated }) => entry === spec.entry && (generated ?? process.generated) !== null),
    );
    // Processes would get the endpoints of a cluster that nobody has started, as after git has deleted the settings.
    if (unstarted !== undefined)
      return err(
        `the configured members of ${unstarted.spec.entry} differ from the running ones: restore the files, or run clusterctl reload`,
      );
    reportAll(this.#tellOfFiles(renewal.value, rereading), this.#reader.report);
    const { restart } = planReload(
      specs,
      read.value.map(({ process }) => process),
    );
    const isChanged = ({ spec }: Prepared) => restart.includes(spec.name);
    reportAll(warningsOf(read.value.filter(isChanged)), this.#reader.report);
    // What a generated member waits for is up to the faults that remove and replace the member.
    return ok(
      read.value
        .filter((prepared) => prepared.spec.cluster === null || isChanged(prepared))
        .map(({ process }) => process),
    );
  }

  /** Resolves to the process as it would start now. The process must be running. */
  async again(name: string): Promise<Result<ProcessSpec, string>> {
    const read = await this.#readFor(withoutMissing(this.#options, this.#config), silently);
    if (!read.ok) return read;
    const found = read.value.find(({ spec }) => spec.name === name);
    return found === undefined
      ? err(`${name} is no longer in the Procfile: restore its entry, or run clusterctl reload`)
      : ok(found.process);
  }

  applied(plan: ReloadPlan): void {
    this.#reader.report(`reloaded: ${describeReload(plan)}`);
  }

  /** Tells of the stale pipes, and of the edits since the last call. Returns the qualifiers that those edits have brought. */
  #tellOfFiles(unrenewed: readonly UnrenewedPipe[], rereading: Rereading): readonly Qualifier[] {
    const before = this.#toldPlan;
    this.#toldPlan = this.#plan;
    for (const { problem } of unrenewed)
      rereading.tell({ code: 'stale-pipe', message: `keeping the old text of ${problem}` });
    for (const warning of overriddenEdits(before, this.#plan)) rereading.tell(warning);
    const qualifiers = newEnvQualifiers(before, this.#plan);
    reportAll(qualifiers, (item) => {
      rereading.reply({ code: 'env-file', message: isQualifier(item) ? atPlace(item.place, item.text) : item });
    });
    return qualifiers;
  }

  /** Reads the named pipes again, so that a rotated secret arrives. If the new texts make the files invalid, the old texts stay. */
  async #renewPipes(): Promise<Renewal> {
    if (!hasNamedPipes()) return ok([]);
    const unrenewed: UnrenewedPipe[] = [];
    const oldTexts = pipedFiles();
    const errors = await this.#errorsInFiles({
      timeoutMs: pipeTimeoutMs,
      onUnrenewed: (pipe) => void unrenewed.push(pipe),
    });
    if (errors === null) return ok(unrenewed);

    const newTexts = pipedFiles();
    adoptPipedFiles(oldTexts);
    if ((await this.#errorsInFiles({ timeoutMs: pipeTimeoutMs })) === null) return err(errors);
    // The pipes are not the cause, and `#readFor` reports the real cause.
    adoptPipedFiles(newTexts);
    return ok(unrenewed);
  }

  /** Resolves to null if the files are valid. */
  async #errorsInFiles(pipes: NonNullable<Reader['pipes']>): Promise<string | null> {
    const notices: Notice[] = [];
    const reader = { ...this.#reader, report: (notice: Notice) => void notices.push(notice), pipes };
    const options = withAll(withoutMissing(this.#options, this.#config));
    const plan = await planRun(options, reader).catch((error: unknown) => void notices.push(messageOf(error)));
    return plan?.ok === true ? null : notices.map(noticeText).join('\n');
  }

  /** The error has all messages that were shown meanwhile. */
  async #readFor(
    options: RunOptions,
    show: Report,
    scaled = this.#scaled,
  ): Promise<Result<readonly Prepared[], string>> {
    const notices: Notice[] = [];
    const report = (notice: Notice) => {
      notices.push(notice);
      show(notice);
    };
    try {
      const problem = this.readProblem();
      if (problem !== null) throw new Error(problem);
      const plan = await planRun(options, { ...this.#reader, report }, scaled);
      if (!plan.ok) return err(notices.map(noticeText).join('\n'));
      this.#plan = plan.value;
      const prepared = await prepare(plan.value, this.#specs, this.#resources);
      if (prepared.ok) return prepared;
      report(prepared.error);
    } catch (error) {
      // The processes keep running, whatever the system refuses.
      report(messageOf(error));
    }
    return err(notices.map(noticeText).join('\n'));
  }
}

/** Returns the options without names that the Procfile does not have any more, unless no name would be left. */
function withoutMissing(options: RunOptions, { processes: settings }: Config): RunOptions {
  const { names, formation, members, isIsolated } = options;
  if (members !== null || (names.length === 0 && formation === null)) return options;
  const file = procfileOf(options);
  const procfile = usable(parseProcfile(file, peekProjectFile(file)), silently);
  if (!procfile.ok) return options;
  const { entries } = procfile.value;
  const counts = new Map(
    [...(formation?.counts ?? [])].filter(([name]) => entries.some((entry) => entry.name === name)),
  );
  const there = { ...options, formation: formation === null ? null : { ...formation, counts } };
  const choice = { formation: withAll(there).formation, only: [], basePort: 0, setPorts: false, isIsolated, settings };
  const all = planProcesses(entries, choice);
  if (!all.ok) return there;
  const left = names.filter((name) => all.value.some((spec) => spec.name === name || spec.entry === name));
  return left.length === 0 ? there : { ...there, names: left };
}

function silently(): void {}

function describeReload({ start, stop, restart, adjust }: ReloadPlan): string {
  const parts = Object.entries({ starts: start, stops: stop, restarts: restart, 'is adjusted': adjust });
  const changes = parts.flatMap(([verb, names]) => names.map((name) => `${name} ${verb}`));
  return changes.length === 0 ? 'nothing has changed' : changes.join(', ');
}
