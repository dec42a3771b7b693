/**
 * `npm run sim` runs seeds on all processors, and then shows the first failure with as few events as possible. A seed that fails once
 * always fails, on every machine and version of Node.
 */

import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { isMainThread, parentPort, workerData } from 'node:worker_threads';
import { parseRecovery } from '../../src/etcd/recovery.ts';
import type { Mode } from './choices.ts';
import { explain } from './explain.ts';
import { runScenario } from './run.ts';
import { scenarioOf } from './scenario.ts';
import { type Result, type Run, resultOf, runInWorkers, runsOf, type Share, tuneV8 } from './workers.ts';

const usage = `Usage: npm run sim -- [--seed S | --seeds N [--from S] | --list FILE] [--members 3|5] [--recovery R] [--busy | --trials] [--until-fail] [--jobs J]

  --seed S       run one seed, and show all that happens in it
  --seeds N      run N seeds, from a random one on unless --from says which (default: 1000)
  --list FILE    run the seeds with which the lines of a file begin; "busy" after one is like --busy, and "trials" like --trials
  --members M    founders of the cluster (default: 3)
  --recovery R   etcd or fast (default: fast)
  --busy         let several times as much happen in each seed, which takes as much longer
  --trials       let every seed end with a trial, and not only a few
  --until-fail   stop at the first seed that fails
  --jobs J       seeds that run at a time (default: one for each processor)`;

/** The processor time after which a seed counts as endless. The longest ones take a few seconds while V8 still compiles. */
const timeoutMs = 30_000;

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      seed: { type: 'string' },
      seeds: { type: 'string' },
      from: { type: 'string' },
      list: { type: 'string' },
      members: { type: 'string', default: '3' },
      recovery: { type: 'string', default: 'fast' },
      jobs: { type: 'string' },
      busy: { type: 'boolean', default: false },
      trials: { type: 'boolean', default: false },
      'until-fail': { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    console.log(usage);
    return 0;
  }
  const members = whole('members', values.members, 3);
  const parsed = parseRecovery(values.recovery);
  if (!parsed.ok) throw new Error(`--recovery: ${parsed.error}`);
  const recovery = parsed.value;
  const mode = values.busy ? 'busy' : values.trials ? 'trials' : 'quick';
  if (values.seed !== undefined) {
    const scenario = scenarioOf(whole('seed', values.seed, 0), members, mode);
    return (await explain({ ...scenario, recovery }, (line) => console.log(line))) ? 0 : 1;
  }
  const runs = values.list === undefined ? range(values.seeds, values.from, mode) : listed(values.list, mode);
  const jobs = Math.min(runs.length, whole('jobs', values.jobs ?? String(availableParallelism()), 1));
  console.log(`seeds ${runs[0]?.seed} to ${runs.at(-1)?.seed}, ${members} members, ${jobs} at a time`);
  const begunMs = performance.now();
  const begunCpu = process.cpuUsage();
  const failed: Result[] = [];
  const sums = { seeds: 0, requests: 0, elections: 0, digest: 0 };
  const take = (result: Result): boolean => {
    sums.seeds++;
    sums.requests += result.requests;
    sums.elections += result.elections;
    // The sum does not depend on the order in which the seeds end.
    sums.digest = (sums.digest + result.digest) % 2 ** 32;
    if (result.check !== null) {
      failed.push(result);
      console.log(`seed ${result.seed} fails: ${result.check}: ${result.message.split('\n')[0]}`);
    }
    if (sums.seeds % 1000 === 0) console.log(`${sums.seeds} of ${runs.length} seeds, ${failed.length} failed`);
    return values['until-fail'] && failed.length > 0;
  };
  tuneV8();
  await runInWorkers({ runs, members, recovery }, { script: new URL(import.meta.url), jobs, timeoutMs }, take);
  const seconds = (performance.now() - begunMs) / 1000;
  const cpu = process.cpuUsage(begunCpu);
  const each = (sum: number): string => (sum / sums.seeds).toFixed(1);
  console.log(
    `${sums.seeds - failed.length} seeds passed, ${failed.length} failed; ${(sums.seeds / seconds).toFixed(1)} a second, ` +
      `${each((cpu.user + cpu.system) / 1000)} ms of processor time each; ` +
      `${each(sums.requests)} requests and ${each(sums.elections)} elections in each; digest ${sums.digest.toString(16)}`,
  );
  const worst = failed.sort((a, b) => a.seed - b.seed)[0];
  if (worst === undefined) return 0;
  console.log(
    `see it with: npm run sim -- --seed ${worst.seed}${members === 3 ? '' : ` --members ${members}`}${recovery === 'fast' ? '' : ` --recovery ${recovery}`}${worst.mode === 'quick' ? '' : ` --${worst.mode}`}`,
  );
  return 1;
}

function whole(flag: string, text: string, min: number): number {
  const value = Number(text);
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(value) || value < min)
    throw new Error(`--${flag} takes a whole number of at least ${min}, not ${JSON.stringify(text)}`);
  return value;
}

function range(count: string | undefined, from: string | undefined, mode: Mode): readonly Run[] {
  const first = from === undefined ? Math.floor(Math.random() * 2 ** 31) : whole('from', from, 0);
  return Array.from({ length: whole('seeds', count ?? '1000', 1) }, (_, i) => ({ seed: first + i, mode }));
}

function listed(file: string, mode: Mode): readonly Run[] {
  const lines = readFileSync(file, 'utf8').split('\n');
  const words = lines.map((line) => line.trim().split(/\s+/)).filter(([first = '']) => first !== '' && first !== '#');
  if (words.length === 0) throw new Error(`${file} names no seed`);
  return words.map(([seed = '', own]) => ({
    seed: whole('list', seed, 0),
    mode: own === 'busy' || own === 'trials' ? own : mode,
  }));
}

async function work(share: Share): Promise<void> {
  const { members, recovery = 'fast' } = share;
  for (const run of runsOf(share))
    parentPort?.postMessage(resultOf(run, await runScenario({ ...scenarioOf(run.seed, members, run.mode), recovery })));
}

if (isMainThread) {
  main().then(
    (code) => {
      process.exitCode = code;
    },
    (error: unknown) => {
      console.error(`sim: ${error instanceof Error ? error.message : String(error)}\n\n${usage}`);
      process.exitCode = 2;
    },
  );
} else {
  await work(workerData as Share);
}
