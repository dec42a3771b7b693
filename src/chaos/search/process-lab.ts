/**
 * Runs trials, each as `clusterctl chaos run` in a child process. A found scenario therefore runs later exactly as the
 * scenario did here, and the checkers of one trial cannot delay the probes of another trial. Only a stack that a phase
 * drives runs in this process.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { text as readAll } from 'node:stream/consumers';
import { invariant } from '../../base/assert.ts';
import { pipeHandover } from '../../base/files/pipe-handover.ts';
import { parseObject } from '../../base/json/json-check.ts';
import { ownNodeFlags, withoutNodeOptions } from '../../base/launch/own-program.ts';
import { isQualifier, noticeText } from '../../base/notices/notice.ts';
import { endedText, endsTest, type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import type { Redactor } from '../../base/notices/redactor.ts';
import { argumentsOfSelf } from '../../base/own-files.ts';
import { version } from '../../base/system/version.ts';
import { messageOf } from '../../base/thrown.ts';
import { tryOr } from '../../base/try-or.ts';
import type { DumpHandover } from '../../run/isolation/servers/dumps.ts';
import { createEvidenceFolder } from '../evidence/folder.ts';
import type { PagePlace } from '../evidence/report.ts';
import { hasPasswords } from '../evidence/scenario-copy.ts';
import { writeEvidence } from '../evidence/write.ts';
import type { ProcessOutput, ScenarioResult } from '../result/result.ts';
import { shapeOf } from '../runner/logs/line-shape.ts';
import { gistSourceLines, lastLinesOf } from '../runner/logs/log-tail.ts';
import { folderOf } from '../runner/options/run-options.ts';
import { lingerMinMs } from '../runner/probes/probe-tally.ts';
import { flagWords } from '../runner/request.ts';
import { runScenario } from '../runner/run-scenario.ts';
import { parseScenario } from '../scenario/parse.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { trialHeading } from '../scenario/search-heading.ts';
import { derivedText } from '../scenario-file.ts';
import { isSlowToStop } from '../slow-stop.ts';
import type { Deadline } from './deadline.ts';
import type { Drive, Lab, OnCutOff, Purpose, Ran, Room, Script } from './lab.ts';
import { ownResultOf } from './own-result.ts';
import { Slots } from './slots.ts';
import { consistencyOf, type Subject, scenarioText } from './subject.ts';
import { symptomsOf } from './symptom.ts';
import { judgesInTheEnd } from './timing.ts';
import { parseQualifierRecord, trialQualifier } from './trial-qualifiers.ts';
import { Violations } from './violations.ts';

export interface LabOptions {
  readonly subject: Subject;
  readonly redactor: Redactor;
  readonly seed: number;
  /** How many clusters run at once. Null: as many as leave the processors some idle time. */
  readonly jobs: number | null;
  /** Each run gets a folder in this folder. */
  readonly folder: string;
  /** Whether the evidence of a run that has passed is kept, too. */
  readonly keepsAll: boolean;
  readonly interrupted: AbortSignal;
  /** What the private servers of the runs begin with. */
  readonly dumps: DumpHandover;
  /** Gets the line of each different warning and hint of the runs once, as soon as a run prints the line. */
  readonly warn: (line: string) => void;
}

const program = `clusterctl ${version}`;
const lateHarmMs = 5_000;

/** One run, and where its evidence goes. */
interface Stack {
  readonly folder: string;
  readonly file: string;
  readonly signal: AbortSignal;
  /** The trials that have failed without ending the run, by the text of their scenarios. Each has evidence of its own. */
  readonly failures: Map<string, { readonly result: ScenarioResult; readonly folder: string }>;
  textOf(script: Script): string;
}

export class ProcessLab implements Lab {
  readonly slots: Slots;
  readonly violations = new Violations();
  /** What `qualify` has got. The list may have duplicates. */
  readonly qualifiers: Qualifier[] = [];
  subject: Subject;
  readonly #options: LabOptions;
  readonly #deadline: Deadline;
  readonly #warnings = new Set<string>();
  /** The shapes of the lines that the runs without faults have printed. */
  readonly #usualShapes = new Set<string>();
  #runs = 0;
  #sweeps = 0;
  readonly #trialFolders: string[] = [];
  /** The runs that have not passed, by the folders of their evidence. */
  readonly #pages = new Map<string, { readonly result: ScenarioResult; readonly place: PagePlace }>();

  constructor(options: LabOptions, deadline: Deadline) {
    this.#options = options;
    this.#deadline = deadline;
    this.subject = options.subject;
    this.slots = new Slots(options.jobs);
  }

  /** Says which harmful blockers have ended the search. Null if none has. */
  get endedByWarning(): string | null {
    const harmful = this.qualifiers.filter(endsTest);
    return harmful.length === 0 ? null : endedText(harmful);
  }

  /** Adds a qualifier to the list of the search, and shows the qualifier once. A harmful blocker ends all runs. */
  qualify(item: Qualifier): void {
    const line = noticeText(item);
    this.qualifiers.push(item);
    if (!this.#warnings.has(line)) this.#options.warn(line);
    this.#warnings.add(line);
    if (endsTest(item)) this.#deadline.expire();
  }

  /** Removes the evidence of the other trials of sweeps, whose failures have not stood. */
  keepTrials(evidence: readonly (string | null)[]): void {
    for (const folder of this.#trialFolders)
      if (!evidence.includes(folder)) rmSync(folder, { recursive: true, force: true });
  }

  /** Writes these pages again, because only the end of the search decides which finding a run belongs to. */
  async retitle(titles: ReadonlyMap<string, PagePlace>): Promise<void> {
    const { redactor } = this.#options;
    for (const [folder, title] of titles) {
      const page = this.#pages.get(folder);
      if (page === undefined) continue;
      await writeEvidence(redactor.redact(page.result), folder, { ...page.place, ...redactor.redact(title) }).catch(
        (error: unknown) =>
          this.qualify(qualifier('incomplete-evidence', `cannot write the report to ${folder}: ${messageOf(error)}`)),
      );
    }
  }

  room(): Promise<Room> {
    return this.slots.room();
  }

  /**
   * After an interruption, a run may go on stopping while the search writes its report. That run keeps this process
   * alive.
   */
  run(script: Script, purpose: Purpose, drive?: Drive, onCutOff?: OnCutOff): Promise<Ran | null> {
    return this.slots.use(async () => {
      const running = this.#run(script, purpose, drive, onCutOff);
      return (await isSlowToStop(running, this.#options.interrupted)) ? null : running;
    });
  }

  async #run(script: Script, purpose: Purpose, drive?: Drive, onCutOff?: OnCutOff): Promise<Ran | null> {
    const { subject } = this;
    const { seed, keepsAll, redactor } = this.#options;
    const signal = this.#deadline.signalFor(purpose, drive !== undefined);
    if (signal.aborted) return null;
    const folder = join(this.#options.folder, script.isQuiet ? `sweep-${++this.#sweeps}` : `run-${++this.#runs}`);
    createEvidenceFolder(folder);
    const defaults = {
      seed,
      comment: [trialHeading],
      cwd: relative('', folderOf(subject.scenario, subject.file)) || '.',
      isPortable: true,
      settleMs: settleMsOf(subject.scenario, purpose),
    };
    const textOf = (written: Script) => scenarioText(subject, { ...defaults, ...written });
    const stack: Stack = { failures: new Map(), folder, file: join(folder, 'scenario.yaml'), signal, textOf };
    const result = await (drive === undefined
      ? this.#runInChild(stack, script, purpose)
      : this.#runHere(stack, script, drive));
    if (result === null) return null;
    const symptoms = symptomsOf(result, this.#usualShapes);
    if (signal.aborted && result.outcome === 'inconclusive' && symptoms.length === 0) {
      onCutOff?.(result);
      return null;
    }
    const [firstStep] = result.steps;
    if (firstStep !== undefined) this.#deadline.startupMs = firstStep.startMs - result.startMs;
    this.slots.startupMs = this.#deadline.startupMs;
    const hasFailed = result.outcome === 'failed' || symptoms.length > 0;
    const logs = purpose === 'baseline' || hasFailed ? redactor.redact(logsIn(folder, result)) : [];
    if (purpose === 'baseline' && !hasFailed)
      for (const line of logs.flatMap(({ lines }) => lines)) this.#usualShapes.add(shapeOf(line));
    const isKept = keepsAll || result.outcome !== 'passed' || stack.failures.size > 0;
    if (!isKept) rmSync(folder, { recursive: true });
    if (hasFailed) this.#pages.set(folder, { result: ownResultOf(result), place: { isOfSearch: true } });
    const consistency = script.consistency ?? subject.consistency ?? consistencyOf(subject.scenario);
    const ran = { result, symptoms, consistency, logs, evidence: isKept ? folder : null };
    this.violations.record(ran, purpose);
    return ran;
  }

  async #runHere(
    { folder, file, signal, failures, textOf }: Stack,
    script: Script,
    drive: Drive,
  ): Promise<ScenarioResult | null> {
    const { seed, redactor } = this.#options;
    const parsed = parseScenario(file, textOf(script));
    invariant(parsed.ok, 'a phase writes valid scenarios');
    const notices: string[] = [];
    let performed = script;
    const seen: ScenarioResult[] = [];
    const usualShapes = this.#usualShapes;
    const newTrialFolder = (): string => {
      const path = join(this.#options.folder, `trial-${this.#trialFolders.length + 1}`);
      this.#trialFolders.push(path);
      return path;
    };
    const ran = await runScenario({
      scenario: parsed.value,
      file,
      seed,
      flags: this.subject.flags,
      failsFast: true,
      discardsData: true,
      async drive(actions, resultWith) {
        performed = await drive(actions, (violation, ofTrial) => {
          const result = resultWith(violation);
          const text = textOf(ofTrial);
          if (violation !== null && !failures.has(text)) failures.set(text, { result, folder: newTrialFolder() });
          return {
            result,
            symptoms: symptomsOf(result, usualShapes),
            logs: redactor.redact(logsIn(folder, result)),
            evidence: (violation === null ? undefined : failures.get(text)?.folder) ?? folder,
          };
        });
      },
      folder,
      isTemporary: false,
      program,
      redactor,
      interrupted: signal,
      onResult: (result) => seen.push(result),
      progress: { begin() {}, end() {}, check() {} },
      report: (notice) => {
        notices.push(noticeText(notice));
        // The first run of the search has reported on the stack, but only this run may reach development.
        if (isQualifier(notice) && endsTest(notice)) this.#qualifyTrial(redactor.redact(notice), file);
      },
    });
    this.#writeScenario(file, textOf(performed));
    const cutOff = seen.find((result) => symptomsOf(result).length > 0) ?? null;
    const last = ran.ok ? ran.value : (cutOff ?? seen.at(-1));
    if (last !== undefined) await writeEvidence(redactor.redact(ownResultOf(last)), folder, { isOfSearch: true });
    for (const [text, trial] of failures) {
      createEvidenceFolder(trial.folder);
      const own = join(trial.folder, 'scenario.yaml');
      this.#writeScenario(own, text);
      const place = { isOfSearch: true, ...(last !== undefined && { sweep: basename(folder) }) };
      const result = { ...ownResultOf(trial.result), name: basename(trial.folder), file: own };
      this.#pages.set(trial.folder, { result, place });
      await writeEvidence(redactor.redact(result), trial.folder, place);
    }
    if (!ran.ok && (ran.error === 'interrupted' || this.endedByWarning !== null)) return cutOff;
    if (!ran.ok) throw new Error(`cannot start the application: ${notices.join('; ')}`);
    return ran.value;
  }

  async #runInChild(
    { folder, file, signal, textOf }: Stack,
    script: Script,
    purpose: Purpose,
  ): Promise<ScenarioResult | null> {
    const text = textOf(script);
    // The run needs the passwords, and the evidence must never have them.
    const secret = hasPasswords(text) ? mkdtempSync(join(tmpdir(), 'clusterctl-trial-')) : null;
    const played = secret === null ? file : join(secret, basename(file));
    writeFileSync(played, text);
    const linger =
      purpose === 'repetition' && this.#deadline.leftForStepsMs() > lingerMinMs ? [`--linger=${lingerMinMs}ms`] : [];
    const flags = [
      '--fail-fast',
      ...linger,
      '--discard-data',
      '--json',
      `--report=${folder}`,
      '--trial',
      ...unwrittenFlags(this.subject),
    ];
    const take = (item: Qualifier) => {
      if (!script.isLenient || endsTest(item)) this.#qualifyTrial(item, played);
    };
    const result = await this.#play(flags, played, signal, take).finally(() => {
      this.#writeScenario(file, text);
      if (secret !== null) rmSync(secret, { recursive: true });
    });
    if (result === null || secret === null) return result;
    await writeEvidence(this.#options.redactor.redact({ ...result, file }), folder, { isOfSearch: true });
    return { ...result, file };
  }

  #writeScenario(file: string, text: string): void {
    writeFileSync(file, derivedText(file, text, this.subject));
  }

  async #play(
    flags: readonly string[],
    file: string,
    interrupted: AbortSignal,
    take: (item: Qualifier) => void,
  ): Promise<ScenarioResult | null> {
    const handover = pipeHandover();
    const { dumps } = this.#options;
    // In our process group, a run would get Ctrl-C twice, and take the second Ctrl-C for an order to exit without
    // cleaning up.
    const child = spawn(
      process.execPath,
      argumentsOfSelf(ownNodeFlags(process.env), ['chaos', 'run', ...flags, '--', file]),
      {
        env: withoutNodeOptions({ ...process.env, ...handover.env, ...dumps.env }),
        stdio: ['pipe', 'pipe', 'pipe', ...dumps.descriptors, ...(dumps.learn ? (['pipe'] as const) : [])],
        detached: true,
      },
    );
    invariant(child.stdout !== null && child.stderr !== null, 'a trial has pipes');
    handover.send(child);
    const stop = () => child.kill('SIGTERM');
    interrupted.addEventListener('abort', stop);
    const used = dumps.learn && child.stdio.at(-1);
    const [output, errors, learned] = await Promise.all([
      readAll(child.stdout),
      relayQualifiers(child.stderr, take),
      used instanceof Readable ? readAll(used) : '',
      once(child, 'close'),
    ]).finally(() => interrupted.removeEventListener('abort', stop));
    if (!interrupted.aborted) await dumps.learn?.(learned);
    const [result] = (parseObject(output)?.['scenarios'] ?? []) as ScenarioResult[]; // this program printed the output
    if (result !== undefined || interrupted.aborted) return result ?? null;
    throw new Error(
      `the process of a trial exited with ${child.signalCode ?? `code ${child.exitCode}`} and no result: ${errors.trim() || 'if memory ran out, lower --jobs'}`,
    );
  }

  #qualifyTrial(item: Qualifier, file: string): void {
    const ofSearch = trialQualifier(item, file);
    if (ofSearch !== null) this.qualify(ofSearch);
  }
}

/**
 * Takes the qualifiers of a run while the run still waits, as for a port. Resolves to the rest of the run's standard
 * error.
 */
async function relayQualifiers(errors: Readable, take: (item: Qualifier) => void): Promise<string> {
  const lines: string[] = [];
  for await (const line of createInterface({ input: errors })) {
    const item = parseQualifierRecord(line);
    if (item === null) lines.push(line);
    else take(item);
  }
  return lines.join('\n');
}

/** Returns the flags for which a scenario has no key. */
export function unwrittenFlags({ flags: { formation } }: Subject): readonly string[] {
  return flagWords({ etcd: null, members: null, procfile: null, formation });
}

/** Only a polled probe can show a recovery. Without a polled probe, the default of a scenario applies. */
function settleMsOf(scenario: Scenario, purpose: Purpose): number | undefined {
  if (judgesInTheEnd(scenario) || !scenario.probes.some(({ type }) => type === 'polled')) return undefined;
  return purpose === 'trial' ? 0 : lateHarmMs;
}

function logsIn(
  folder: string,
  { topology, probes = [], logSizes, logStarts }: ScenarioResult,
): readonly ProcessOutput[] {
  // What the shutdown causes is not a cause of the failure. But a probed process may log an error after its response.
  const endOf = (name: string) =>
    logSizes === undefined || probes.some(({ processes }) => processes?.includes(name))
      ? undefined
      : (logSizes[name] ?? 0);
  return (topology?.processes ?? []).map(({ name }) => ({
    name,
    lines: tryOr(
      () =>
        lastLinesOf(
          join(folder, 'logs', `${encodeURIComponent(name)}.log`),
          gistSourceLines,
          logStarts?.[name],
          endOf(name),
        ),
      [],
    ),
  }));
}
