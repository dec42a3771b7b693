/**
 * Judges the order of a search in seconds. It runs the real engine on a virtual clock, with the recorded durations of
 * real trials, and prints when a modelled bug is first reported. It cannot judge a change to the steps of a trial.
 *
 *   npm run bench -- time-to-finding [--jobs 3] [--draws 20]
 *   npm run bench -- time-to-finding --record REPORT --as STORE
 *
 * `--record` takes the durations of a store from the folder that `chaos explore --report` has written.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { parse } from 'yaml';
import { z } from 'zod';
import { seededRandom } from '../src/base/algorithms/prng.ts';
import type { CheckReport, ScenarioResult } from '../src/chaos/result/result.ts';
import { readSequences } from '../src/chaos/sequence-files.ts';
import { tableLines } from '../src/cli/output/table.ts';
import { type Defect, simulateRaftSearch } from '../test/chaos/verdict/simulated-raft-search.ts';
import { median } from './support/member-load.ts';
import { refuse } from './support/search.ts';

/** The median milliseconds of a stack, by the result of `kindOf`. */
type Durations = Readonly<Record<string, number>>;

interface Bug {
  readonly name: string;
  readonly report: CheckReport;
  /** Returns in how many of 100 runs a stack of this kind shows it. */
  percentOf(kind: string): number;
}

const durationsFile = 'bench/support/trial-durations.json';
const sequences = readSequences('examples/chaos');
const traits = { snapshotEvery: 50, changesMembers: true, movesLeader: true } as const;
const failed = { outcome: 'failed', detail: '' } as const;
const lostWrite: CheckReport = { ...failed, kind: 'history', subject: 'lost writes', code: 'write-lost' };
const noRecovery: CheckReport = { ...failed, kind: 'recovery', code: 'not-recovered' };
const bugs: readonly Bug[] = [
  { name: 'lost write in laggard', report: lostWrite, percentOf: (kind) => (kind === 'laggard' ? 100 : 0) },
  { name: 'lost write in 50% of storms', report: lostWrite, percentOf: (kind) => (kind === 'storm' ? 50 : 0) },
  { name: 'lost write in 10% of stacks', report: lostWrite, percentOf: () => 10 },
  { name: 'no recovery after rejoin', report: noRecovery, percentOf: (kind) => (kind === 'rejoin' ? 100 : 0) },
];

const { values } = parseArgs({
  args: process.argv.slice(2),
  options: {
    jobs: { type: 'string', default: '3' },
    draws: { type: 'string', default: '20' },
    record: { type: 'string' },
    as: { type: 'string' },
  },
});
const [jobs, draws] = [Number(values.jobs), Number(values.draws)];
if (![jobs, draws].every((count) => Number.isInteger(count) && count > 0))
  refuse('invalid --jobs or --draws: expected a positive integer');
const stores = z
  .record(z.string(), z.record(z.string(), z.number()))
  .parse(JSON.parse(readFileSync(durationsFile, 'utf8')));

if (values.record === undefined) {
  const rows = [['store', 'bug', 'found in 5 min', 'median time', 'sequences reached']];
  for (const [store, durations] of Object.entries(stores))
    for (const bug of bugs) rows.push([store, bug.name, ...(await measure(bug, durations))]);
  console.log(tableLines(rows).join('\n'));
} else {
  stores[values.as ?? refuse('--record requires --as STORE')] = recordedIn(values.record);
  writeFileSync(durationsFile, `${JSON.stringify(stores, null, 2)}\n`);
}

async function measure({ report, percentOf }: Bug, durations: Durations): Promise<readonly string[]> {
  const usualMs = median(Object.values(durations));
  const seconds: number[] = [];
  const reached: number[] = [];
  for (let seed = 1; seed <= draws; seed++) {
    const random = seededRandom(seed);
    const defect: Defect = (_, { steps }) => (random.below(100) < percentOf(kindOf(steps)) ? [report] : []);
    const { prints, extent } = await simulateRaftSearch(defect, {
      jobs,
      traits,
      durationMsOf: ({ steps }) => durations[kindOf(JSON.stringify(steps))] ?? usualMs,
    });
    const first = prints.find(({ outcome }) => outcome === 'failed');
    if (first !== undefined) seconds.push(first.atMs / 1_000);
    reached.push(extent.sequences?.reached ?? 0);
  }
  const time = seconds.length === 0 ? '' : `${median(seconds).toFixed(0)} s`;
  return [`${seconds.length} of ${draws}`, time, String(median(reached))];
}

/** Only passed runs count, because a failure or the deadline has ended the others. */
function recordedIn(report: string): Durations {
  const folders = existsSync(report) ? readdirSync(report).map((name) => join(report, name)) : [];
  const runs = folders
    .filter((folder) => existsSync(join(folder, 'result.json')))
    .flatMap((folder) => {
      const { outcome, durationMs }: ScenarioResult = JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8'));
      const { steps } = parse(readFileSync(join(folder, 'scenario.yaml'), 'utf8'), { schema: 'failsafe' });
      return outcome === 'passed' ? { kind: kindOf(JSON.stringify(steps)), durationMs } : [];
    });
  if (runs.length === 0) refuse(`invalid --record ${report}: it has no passed run; expected the folder of --report`);
  const byKind = [...Map.groupBy(runs, ({ kind }) => kind)].sort(([a], [b]) => a.localeCompare(b));
  return Object.fromEntries(
    byKind.map(([kind, same]) => [kind, Math.round(median(same.map((run) => run.durationMs)))]),
  );
}

/** Names a stack by its steps, which are JSON. A sequence is recognized by the rule that it says. */
function kindOf(steps: string): string {
  const sequence = sequences.find(({ scenario }) =>
    scenario.steps.some(({ says }) => says && steps.includes(JSON.stringify(says))),
  );
  if (sequence !== undefined) return sequence.name;
  if (steps.includes('"random"')) return 'storm';
  if (steps.includes('"until":"failover"')) return 'faults on the leader';
  return steps.includes('"fault"') ? 'other faults' : 'no fault';
}
