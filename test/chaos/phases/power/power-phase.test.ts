import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { commandsOf, killWords, scriptOf } from '../../../../src/chaos/phases/power/cut.ts';
import { withFirstWrites } from '../../../../src/chaos/phases/power/first-writes.ts';
import { cutsOf, patternOf, snapshotCutsOf } from '../../../../src/chaos/phases/power/points.ts';
import { PowerPhase } from '../../../../src/chaos/phases/power/power-phase.ts';
import { untestedGaps } from '../../../../src/chaos/phases/power/stores.ts';
import type { DiskResult } from '../../../../src/chaos/result/disk-result.ts';
import type { ScenarioResult, StepResult } from '../../../../src/chaos/result/result.ts';
import { Deadline } from '../../../../src/chaos/search/deadline.ts';
import { SearchEngine } from '../../../../src/chaos/search/engine.ts';
import { findingOf } from '../../../../src/chaos/search/finding.ts';
import type { Ran, Script } from '../../../../src/chaos/search/lab.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import { symptomsOf } from '../../../../src/chaos/search/symptom.ts';
import { Violations } from '../../../../src/chaos/search/violations.ts';
import { type FileCall, fileMatcher } from '../../../../src/faults/model/file-call.ts';
import { liveProcess } from '../../../support/faults/participants.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { scenarioOf } from '../faults/shop.ts';

const sync = (file: string, ...risks: FileCall['risks']): FileCall => ({ type: 'sync', file, bytes: 0, risks });
const disk: DiskResult = {
  process: 'db',
  cut: [],
  untested: [],
  periods: [
    { period: 'start', calls: [sync('meta')] },
    { period: 'work', calls: Array.from({ length: 50 }, (_, at) => sync(`${at}.log`, 'tearable', 'replaced')) },
    { period: 'stop', calls: [] },
    { period: 'recovery', calls: [sync('meta')] },
    { period: 'stop', calls: [sync('snapshot')] },
  ],
};

/** The store does not recover from the faults that match `harmful`, and never makes the calls that match `missing`. */
function ranOf({ setup = [], steps }: Script, harmful: RegExp, missing: RegExp): Ran {
  const results: StepResult[] = [];
  const step = { text: '', name: '', line: 1, startMs: 0, endMs: 0, detail: '' };
  let isDamaged = false;
  for (const { fault } of [...setup, ...steps]) {
    isDamaged ||= typeof fault === 'string' && harmful.test(fault);
    if (typeof fault !== 'string')
      results.push({ ...step, until: 'recovered', outcome: isDamaged ? 'failed' : 'passed' });
    else results.push({ ...step, action: 'fault', outcome: missing.test(fault) ? 'inconclusive' : 'passed' });
    if (results.at(-1)?.outcome !== 'passed') break;
  }
  const run = { version: 1, name: '', file: '', seed: 1, startedAt: '', startMs: 0, durationMs: 0 } as const;
  const outcome = results.at(-1)?.outcome ?? 'passed';
  const result: ScenarioResult = {
    ...run,
    members: [],
    etcd: { program: '', version: '' },
    steps: results,
    checks: [],
    outcome,
  };
  return { result, symptoms: symptomsOf(result), logs: [], evidence: null };
}

async function searched(harmful: RegExp, { missing = /^$/, explore = '{}' } = {}) {
  const scenario = scenarioOf(`load: { workload: set, nodes: db, client: ./client }\nexplore: ${explore}`);
  const violations = new Violations();
  const engine = new SearchEngine({
    violations,
    lab: {
      room: () => setImmediate('any'),
      async run(script, purpose) {
        const ran = ranOf(script, harmful, missing);
        violations.record(ran, purpose);
        return ran;
      },
    },
    deadline: new Deadline(new ManualClock(), 600_000, new AbortController().signal),
    phases: [new PowerPhase(scenario, [liveProcess('db')], [disk])],
    topology: { participants: [], tasks: [], calls: [], processes: [] },
    selection: new TrialSelection(scenario.explore),
    listener: {
      note() {},
      planned() {},
      learned() {},
      save: (failure, phase) => findingOf(failure, phase, () => 'found.yaml'),
    },
  });
  await engine.search();
  return engine.verdict();
}

describe('the plan of power failures', () => {
  it('takes three of many like calls, and covers each period', () => {
    const plain = cutsOf(disk).flatMap(({ cut }) => (cut.loss === 'all' ? killWords(cut) : []));
    expect(plain.map((words) => words.replace(/.*--file /, ''))).toEqual([
      "'*.log'",
      "'*.log' --nth 2",
      "'*.log' --nth 3",
      'meta --during recovery',
      'meta --during start',
      'snapshot --during stop',
      'kill db --lose-unsynced',
    ]);
  });

  it.each([
    ['a workload', '{ workload: set, nodes: db, client: ./client }', ['recovered', 'healed']],
    ['no load', 'false', ['recovered', 'recovered']],
  ])('waits between two cuts, and after the last as long as needed with %s', (_, load, waits) => {
    const trial = cutsOf(disk).map(({ cut }) => cut);
    const { steps } = scriptOf(trial.slice(0, 2), scenarioOf(`load: ${load}`));
    expect(steps.flatMap(({ wait }) => wait ?? [])).toEqual(waits);
  });

  it.each([
    ['load: { workload: set, nodes: db, client: ./client }', /^kill db .* --during recovery$/, /--during start$/],
    ['actions: { save: { exec: ./save } }', /^kill db,kill db /, /^stop db,kill db /],
  ])('begins at the first writes after a recovery and a start with %s', (text, recovery, start) => {
    const calls: FileCall[] = [{ ...sync('log.1'), type: 'write' }, sync('log.1')];
    const periods = (['start', 'work', 'stop', 'recovery', 'work'] as const).map((period) => ({
      period,
      calls: period === 'work' ? calls : [sync('meta')],
    }));
    const listed = { ...disk, periods, firstPass: calls };
    const cuts = withFirstWrites(cutsOf(listed), listed, scenarioOf(text))
      .toSorted((a, b) => a.rank - b.rank)
      .map(({ cut }) => cut);
    expect(
      cuts
        .slice(0, 4)
        .map(({ aim, loss }) => `${aim?.call} ${aim?.nth} ${aim?.file} ${loss}`)
        .sort(),
    ).toEqual(['sync 1 log.* all', 'sync 1 log.* none', 'write 1 log.* all', 'write 1 log.* none']);
    for (const [at, cut] of cuts.slice(0, 8).entries())
      expect(commandsOf(cut).join()).toMatch(at < 4 ? recovery : start);
  });

  it('counts the calls on other files that a pattern matches', () => {
    const cuts = cutsOf({ ...disk, periods: [{ period: 'start', calls: [sync('meta'), sync('17')] }] });
    expect(cuts[1]?.cut.aim).toMatchObject({ file: '*', nth: 2 });
  });

  it.each([
    ['wal/0000-00af.wal', 'wal/0001-0fff.wal'],
    ['tmpab_cdefg', 'tmpz9y8x7w6'],
    ['.state.aBcDeF', '.state.Zz91aa'],
    ['state.qwerty.tmp', 'state.asdfgh.tmp'],
  ])('aims at %s with a pattern that also matches %s', (seen, next) => {
    expect([seen, next, 'other'].map(fileMatcher(patternOf(seen)))).toEqual([true, true, false]);
  });
});

describe('a search at file calls', () => {
  it.each([/--during start/, /--strict/])(
    'passes with a note if only %s fails, unless failOnNotes is set',
    async (harmful) => {
      expect(await searched(harmful)).toMatchObject({ outcome: 'passed', findings: [], notes: [{ failures: 3 }] });
      expect(await searched(harmful, { explore: '{ failOnNotes: true }' })).toMatchObject({ outcome: 'failed' });
    },
  );

  it('fails if a later call has the symptom of a note', async () => {
    expect(await searched(/--during start|--keep later .*--nth 3/)).toMatchObject({ outcome: 'failed' });
  });

  it('fails if a failure with --strict also occurs without --strict', async () => {
    expect(await searched(/--lose-unsynced/, { explore: '{ only: [--strict] }' })).toMatchObject({ outcome: 'failed' });
  });

  it('names each file once that the power failures could not test', () => {
    const mapped = { ...disk, untested: ['data.mdb'] };
    expect(untestedGaps([disk])).toEqual([]);
    expect(untestedGaps([mapped, mapped])).toEqual([expect.stringContaining('of db to data.mdb, so')]);
  });

  it('blames a plain kill if the plain kill fails in the same way', async () => {
    expect((await searched(/snapshot/)).findings).toMatchObject([
      { faults: 'kill db --before sync --file snapshot --during stop' },
    ]);
  });

  it('is inconclusive if no trial reaches a call of the workload', async () => {
    expect(await searched(/^$/, { missing: /\.log/ })).toMatchObject({ outcome: 'inconclusive' });
  });
});

it('cuts the power at each call of a compaction and of an install, but not at the calls of every write', () => {
  const appends = Array.from({ length: 50 }, () => sync('1.log'));
  const rename: FileCall = { type: 'rename', file: 'snapshot', bytes: 0, risks: [] };
  const periods = [
    { period: 'work', calls: [...appends, rename] },
    { period: 'work', calls: [] },
    { period: 'work', calls: [...appends, sync('received')] },
  ] as const;
  const cuts = snapshotCutsOf({ ...disk, periods }, ['b', 'c'], cutsOf(disk)).map(({ cut }) => cut);
  const steps = cuts.map((cut) =>
    scriptOf([cut], scenarioOf('cluster: {}')).steps.map(({ fault, writes }) => fault ?? writes),
  );
  const cutOff = 'partition --only b=c --mode reset';
  expect(steps.map((some) => some.filter(Boolean))).toEqual([
    ['kill db --lose-unsynced --before rename --file snapshot', 'past-snapshot'],
    [cutOff, 'past-snapshot', cutOff, 'kill db --lose-unsynced --before sync --file received'],
  ]);
});
