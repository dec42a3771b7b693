/**
 * Runs trials, each as `clusterctl chaos run` in a child process. A found scenario therefore runs later exactly as it
 * did here, and the checkers of one trial cannot delay the probes of another.
 */

import { spawn } from 'node:child_process';
import { once, setMaxListeners } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import { parseObject } from '../../base/json-check.ts';
import { argumentsOfSelf } from '../../base/own-files.ts';
import type { Redactor } from '../../base/redactor.ts';
import { tryOr } from '../../base/try-or.ts';
import { createEvidenceFolder } from '../evidence/folder.ts';
import type { ProcessOutput, ScenarioResult } from '../evidence/result.ts';
import { withoutPasswords } from '../evidence/scenario-copy.ts';
import { gistSourceLines, lastLinesOf } from '../runner/log-tail.ts';
import { lingerMinMs } from '../runner/probe-tally.ts';
import { flagWords } from '../runner/request.ts';
import { folderOf } from '../runner/run-options.ts';
import type { Scenario } from '../scenario/scenario.ts';
import type { Lab, Purpose, Ran } from './confirm.ts';
import { judgesInTheEnd } from './plan.ts';
import { Slots } from './slots.ts';
import { type Subject, scenarioText } from './subject.ts';
import { symptomsOf } from './symptom.ts';
import { addRun, noTotals } from './totals.ts';
import type { WrittenStep } from './trial.ts';

export interface LabOptions {
  readonly subject: Subject;
  readonly redactor: Redactor;
  readonly seed: number;
  readonly forMs: number;
  /** How many clusters run at once. Null: as many as leave the processors some idle time. */
  readonly jobs: number | null;
  /** Each run gets a folder in this one. */
  readonly folder: string;
  /** Whether the evidence of a run that has passed is kept, too. */
  readonly keepsAll: boolean;
  readonly interrupted: AbortSignal;
  /** Gets each different warning of the runs once. */
  readonly warn: (text: string) => void;
}

/** The repetitions of a failure may go on for this long after the deadline. */
const overtimeMs = 10_000;
const lateHarmMs = 5_000;
const timerMaxMs = 2 ** 31 - 1;

export class ProcessLab implements Lab {
  readonly slots: Slots;
  subject: Subject;
  totals = noTotals;
  readonly #options: LabOptions;
  readonly #endMs: number;
  readonly #signals: Readonly<Record<Purpose, AbortSignal>>;
  readonly #warnings = new Set<string>();
  #runs = 0;
  /** How long the last run took until its first step. */
  #startupMs = 0;

  constructor(options: LabOptions) {
    const { subject, jobs, forMs, interrupted } = options;
    const deadline = abortedAfter(forMs, interrupted);
    const overtime = abortedAfter(forMs + overtimeMs, interrupted);
    this.#options = options;
    this.subject = subject;
    this.slots = new Slots(jobs, overtime);
    this.#endMs = performance.now() + forMs;
    this.#signals = { baseline: interrupted, trial: deadline, 'long-trial': deadline, repetition: overtime };
  }

  leftMs(): number {
    return this.#signals.trial.aborted ? 0 : Math.max(0, this.#endMs - performance.now() - this.#startupMs);
  }

  hasRoom(): Promise<boolean> {
    return this.slots.hasRoom();
  }

  run(steps: readonly WrittenStep[], purpose: Purpose): Promise<Ran | null> {
    return this.slots.use(purpose === 'repetition', () => this.#run(steps, purpose));
  }

  async #run(steps: readonly WrittenStep[], purpose: Purpose): Promise<Ran | null> {
    const { subject } = this;
    const { seed, keepsAll } = this.#options;
    const interrupted = this.#signals[purpose];
    if (interrupted.aborted) return null;
    const folder = join(this.#options.folder, `run-${++this.#runs}`);
    const file = join(folder, 'scenario.yaml');
    createEvidenceFolder(folder);
    const cwd = folderOf(subject.scenario, subject.file);
    const text = scenarioText(subject, { steps, seed, cwd, settleMs: settleMsOf(subject.scenario, purpose) });
    writeFileSync(file, text);
    const linger = purpose === 'repetition' && this.leftMs() > lingerMinMs ? [`--linger=${lingerMinMs}ms`] : [];
    const flags = [
      '--fail-fast',
      ...linger,
      '--discard-data',
      '--json',
      `--report=${folder}`,
      ...unwrittenFlags(subject),
    ];
    // The run masks the passwords in its scenario, unless it is stopped before it has read the file.
    const maskFile = () => writeFileSync(file, withoutPasswords(text));
    const result = await this.#play([...flags, '--', file], interrupted).finally(maskFile);
    if (result === null || (interrupted.aborted && result.outcome === 'inconclusive')) return null;
    this.totals = addRun(this.totals, result);
    this.#startupMs = (result.steps[0]?.startMs ?? result.startMs) - result.startMs;
    const logs = purpose === 'baseline' || result.outcome === 'failed' ? logsIn(folder, result) : [];
    const isKept = keepsAll || result.outcome !== 'passed';
    if (!isKept) rmSync(folder, { recursive: true });
    return { result, symptoms: symptomsOf(result), logs, evidence: isKept ? folder : null };
  }

  async #play(words: readonly string[], interrupted: AbortSignal): Promise<ScenarioResult | null> {
    const { warn } = this.#options;
    // In our process group, a run would get Ctrl-C twice, and take that for an order to exit without cleaning up.
    const child = spawn(process.execPath, argumentsOfSelf([], ['chaos', 'run', ...words]), {
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    const stop = () => child.kill('SIGTERM');
    interrupted.addEventListener('abort', stop);
    const [output, errors] = await Promise.all([
      readAll(child.stdout),
      readAll(child.stderr),
      once(child, 'close'),
    ]).finally(() => interrupted.removeEventListener('abort', stop));
    const [result] = (parseObject(output)?.['scenarios'] ?? []) as ScenarioResult[]; // this very program has printed it
    for (const text of result?.warnings ?? []) {
      if (!this.#warnings.has(text)) warn(text);
      this.#warnings.add(text);
    }
    if (result !== undefined || interrupted.aborted) return result ?? null;
    throw new Error(
      `the process of a trial exited with ${child.signalCode ?? `code ${child.exitCode}`} and no result: ${errors.trim() || 'if memory ran out, lower --jobs'}`,
    );
  }
}

/** Returns the flags for which a scenario has no key. */
export function unwrittenFlags({ flags: { formation } }: Subject): readonly string[] {
  return flagWords({ etcd: null, members: null, procfile: null, formation });
}

/** Only a polled probe can show a recovery. Without one, the default of a scenario applies. */
function settleMsOf(scenario: Scenario, purpose: Purpose): number | undefined {
  if (judgesInTheEnd(scenario) || !scenario.probes.some(({ type }) => type === 'polled')) return undefined;
  return purpose === 'trial' ? 0 : lateHarmMs;
}

export function logsIn(folder: string, { topology, probes = [], logSizes }: ScenarioResult): readonly ProcessOutput[] {
  // What the shutdown causes is not a cause of the failure. But a probed process may log an error after its response.
  const endOf = (name: string) =>
    logSizes === undefined || probes.some(({ processes }) => processes?.includes(name))
      ? undefined
      : (logSizes[name] ?? 0);
  return (topology?.processes ?? []).map(({ name }) => ({
    name,
    lines: tryOr(
      () => lastLinesOf(join(folder, 'logs', `${encodeURIComponent(name)}.log`), gistSourceLines, 0, endOf(name)),
      [],
    ),
  }));
}

function abortedAfter(ms: number, interrupted: AbortSignal): AbortSignal {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  setTimeout(() => controller.abort(), Math.min(ms, timerMaxMs)).unref();
  interrupted.addEventListener('abort', () => controller.abort());
  return controller.signal;
}
