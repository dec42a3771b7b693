/**
 * Runs trials, each as `clusterctl chaos run` in a process of its own. A scenario that is found therefore runs later just as it did here,
 * and the checkers of one trial cannot delay the probes of another.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { join } from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import { parseObject } from '../../base/json-check.ts';
import { argumentsOfSelf } from '../../base/own-files.ts';
import { pause } from '../../base/pause.ts';
import { takeFolder } from '../evidence/folder.ts';
import type { ScenarioResult } from '../evidence/result.ts';
import { flagWords } from '../runner/request.ts';
import { folderOf } from '../runner/run-options.ts';
import type { Lab, Ran } from './confirm.ts';
import { type Subject, scenarioText } from './subject.ts';
import { symptomsOf } from './symptom.ts';
import { addRun, noTotals } from './totals.ts';
import type { WrittenStep } from './trial.ts';

export interface LabOptions {
  readonly subject: Subject;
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

/** Clusters start at least this far apart, because a start takes more CPU time than the rest of a trial. */
const staggerMs = 1_000;
/** Another cluster starts only while this share of the processors is idle. */
const idleShareMin = 0.35;
/** The search goes on beside a failure that is being confirmed, even on a busy machine. */
const jobsMin = 2;
const jobsMax = 16;
const bytesPerJob = 2 ** 30;

export class ProcessLab implements Lab {
  jobs: number | null;
  totals = noTotals;
  readonly #options: LabOptions;
  readonly #endMs: number;
  readonly #warnings = new Set<string>();
  #runs = 0;
  #running = 0;

  constructor(options: LabOptions) {
    this.#options = options;
    this.jobs = options.jobs;
    this.#endMs = performance.now() + options.forMs;
  }

  get running(): number {
    return this.#running;
  }

  leftMs(): number {
    return this.#options.interrupted.aborted ? 0 : Math.max(0, this.#endMs - performance.now());
  }

  async hasRoom(running: number): Promise<boolean> {
    const before = cpuTimes();
    await pause(staggerMs, this.#options.interrupted);
    if (this.jobs !== null) return running < this.jobs;
    if (running < jobsMin) return true;
    const after = cpuTimes();
    const memory = Math.min(totalmem(), process.constrainedMemory() || totalmem());
    const max = Math.min(jobsMax, 2 * availableParallelism(), memory / bytesPerJob);
    return running < max && after.idle - before.idle >= idleShareMin * (after.all - before.all);
  }

  async run(steps: readonly WrittenStep[]): Promise<Ran | null> {
    const { subject, seed, keepsAll, interrupted } = this.#options;
    if (interrupted.aborted) return null;
    const folder = join(this.#options.folder, `run-${++this.#runs}`);
    const file = join(folder, 'scenario.yaml');
    mkdirSync(folder, { recursive: true });
    if (takeFolder(folder).length > 0)
      throw new Error(`${folder} has files that are not from an earlier run: choose another --report`);
    writeFileSync(file, scenarioText(subject, { steps, seed, cwd: folderOf(subject.scenario, subject.file) }));
    const result = await this.#play([
      '--fail-fast',
      '--json',
      `--report=${folder}`,
      ...unwrittenFlags(subject),
      '--',
      file,
    ]);
    // The members' data of hundreds of runs would fill the disk.
    rmSync(join(folder, 'data'), { recursive: true, force: true });
    if (result === null || (interrupted.aborted && result.outcome === 'inconclusive')) return null;
    this.totals = addRun(this.totals, result);
    const isKept = keepsAll || result.outcome !== 'passed';
    if (!isKept) rmSync(folder, { recursive: true });
    return { result, symptoms: symptomsOf(result), evidence: isKept ? folder : null };
  }

  async #play(words: readonly string[]): Promise<ScenarioResult | null> {
    const { interrupted, warn } = this.#options;
    // In our process group, a run would get Ctrl-C twice, and take that for an order to exit without cleaning up.
    const child = spawn(process.execPath, argumentsOfSelf([], ['chaos', 'run', ...words]), {
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    const stop = () => child.kill('SIGTERM');
    interrupted.addEventListener('abort', stop);
    this.#running++;
    const [output, errors] = await Promise.all([
      readAll(child.stdout),
      readAll(child.stderr),
      once(child, 'close'),
    ]).finally(() => {
      this.#running--;
      interrupted.removeEventListener('abort', stop);
    });
    const [result] = (parseObject(output)?.['scenarios'] ?? []) as ScenarioResult[]; // this very program has printed it
    for (const text of result?.warnings ?? []) {
      if (!this.#warnings.has(text)) warn(text);
      this.#warnings.add(text);
    }
    if (result !== undefined || interrupted.aborted) return result ?? null;
    throw new Error(
      `a trial has ended with ${child.signalCode ?? `code ${child.exitCode}`} and no result: ${errors.trim()}`,
    );
  }
}

/** Returns the flags for which a scenario has no key. */
export function unwrittenFlags({ flags: { formation } }: Subject): readonly string[] {
  return flagWords({ etcd: null, members: null, procfile: null, formation });
}

function cpuTimes(): { readonly idle: number; readonly all: number } {
  const sum = (values: readonly number[]) => values.reduce((a, b) => a + b, 0);
  const times = cpus().map((cpu) => cpu.times);
  return { idle: sum(times.map(({ idle }) => idle)), all: sum(times.flatMap((one) => Object.values(one))) };
}
