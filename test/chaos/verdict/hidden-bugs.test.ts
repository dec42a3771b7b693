/** One bug of a simulated Raft must not hide another. */
import { describe, expect, it } from 'vitest';
import { PowerPhase } from '../../../src/chaos/phases/power/power-phase.ts';
import { type CheckReport, moment, type ScenarioResult } from '../../../src/chaos/result/result.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';
import { shapeOf } from '../../../src/chaos/runner/logs/line-shape.ts';
import { symptomsOf } from '../../../src/chaos/search/symptom.ts';
import { scenarioOf } from '../phases/faults/shop.ts';
import { membersOf } from '../runner/clusters/fake-cluster.ts';
import { type Defect, simulateRaftSearch } from './simulated-raft-search.ts';

const failed = { outcome: 'failed', detail: '' } as const;
const lostWrite: CheckReport = { ...failed, kind: 'history', subject: 'lost writes', code: 'write-lost' };
const [deposed, secondVote] = ['has been deposed', 'votes only once'];

function crash(error: string, atMs = 0, subject = 'a'): CheckReport {
  return { ...failed, kind: 'process', subject, code: 'crashed', error, when: moment(atMs) };
}

function failing(words: string, ...reports: readonly CheckReport[]): Defect {
  return (_, { steps }) => (steps.includes(words) ? reports : []);
}

function together(...defects: readonly Defect[]): Defect {
  return (faults, run) => defects.flatMap((defect) => defect(faults, run));
}

/** The member `a` exits so long after each power failure. */
function crashAfterPowerFailure(afterMs: number): Defect {
  return (faults) =>
    faults
      .filter(({ command }) => command.startsWith('kill a --lose-unsynced'))
      .slice(0, 1)
      .map(({ toMs }) => crash(`${toMs} ERROR no snapshot found`, toMs + afterMs));
}

function powerPhase(): PowerPhase {
  const calls = ['log', 'log', 'meta'].map((file) => ({ type: 'rename', file, bytes: 0, risks: [] }) as const);
  const disk = { process: 'a', cut: [], untested: [], periods: [{ period: 'work', calls }] } as const;
  return new PowerPhase(scenarioOf('cluster: {}'), membersOf('kv', ['a']), [disk]);
}

describe('wrong data', () => {
  it.each<[string, CheckReport]>([
    ['a crash', crash('out of range')],
    ['two leaders', { ...failed, kind: 'one-leader', code: 'two-leaders' }],
  ])('beside %s is a finding of its own, and is printed at once', async (_, other) => {
    const { findings, prints, runs, caveats, files } = await simulateRaftSearch(failing(deposed, other, lostWrite));
    expect(findings.map(({ check, failures }) => [check, failures])).toContainEqual(['lost writes', 3]);
    expect([findings.length, files.size, caveats.filter((text) => text.includes('beside'))]).toEqual([2, 2, []]);
    const firstRepetitionMs = runs.find(({ purpose }) => purpose === 'repetition')?.startMs ?? 0;
    expect(prints.filter(({ atMs }) => atMs < firstRepetitionMs)).toHaveLength(2);
  });

  it('is what the trial names, and the only finding with --max-findings 1', async () => {
    const defect = failing(deposed, crash('out of range'), lostWrite);
    const { trials, findings } = await simulateRaftSearch(defect);
    expect(trials.filter(({ outcome }) => outcome === 'failed')).toMatchObject([{ finding: findings[0]?.file }]);
    expect(findings[0]?.severity).toBe('wrong-data');
    expect((await simulateRaftSearch(defect, { findingsMax: 1 })).findings).toMatchObject([{ check: 'lost writes' }]);
  });

  it('does not count as repeated if only the crash is', async () => {
    let runs = 0;
    const defect: Defect = (_, { steps }) =>
      steps.includes(deposed) ? [crash('x'), ...(runs++ ? [] : [lostWrite])] : [];
    expect((await simulateRaftSearch(defect)).findings).toMatchObject([
      { check: 'lost writes', failures: 1, repeated: false },
      { severity: 'crash', failures: 3 },
    ]);
  });

  it('is blamed on the trial that has caused the damage, although a later trial of the stack has crashed', async () => {
    const defect: Defect = (faults) =>
      faults.flatMap(({ command, toMs }) => [
        ...(command === 'kill leader' ? [{ ...lostWrite, when: moment(toMs - 1) }] : []),
        ...(command === 'kill all' ? [crash('no manifest', toMs)] : []),
      ]);
    const { trials, findings } = await simulateRaftSearch(defect);
    const fileOf = (start: string) => trials.find(({ faults }) => faults.startsWith(start))?.finding;
    expect([fileOf('kill leader'), fileOf('kill all')]).toEqual(findings.map(({ file }) => file));
  });

  it.each<[string, CheckReport]>([
    ['a recovery', { ...failed, kind: 'recovery', code: 'not-recovered' }],
    ['its own log line', { ...failed, kind: 'probe', subject: 'no panic', code: 'forbidden-line' }],
    [
      'a command that finds no server',
      { ...failed, kind: 'command', code: 'expectation-unmet', failure: { type: 'wrong', code: 'exit', message: '' } },
    ],
  ])('is not %s that has failed after a crash', async (_, consequence) => {
    const { findings } = await simulateRaftSearch(failing(deposed, crash('panic'), consequence));
    expect(findings).toMatchObject([{ severity: 'crash' }]);
  });
});

describe('crashes', () => {
  it('with one error are one finding, whichever phases and faults cause them', async () => {
    const error = (at: string) => `${at} ERROR cannot open /tmp/run-${at}/snap: bad magic`;
    const defect = together(
      failing(deposed, crash(error('12'))),
      failing('pause follower', crash(error('345'))),
      failing('--file meta', crash(error('6'))),
    );
    const search = await simulateRaftSearch(defect, { surveyed: [powerPhase()], forMs: 1_800_000, jobs: 3 });
    expect(search.findings).toHaveLength(1);
    expect(search.files.size).toBe(1);
    const named = search.findings.flatMap(({ faults, otherTrials = [] }) => [faults, ...otherTrials]).join();
    for (const trial of ['sequence deposed', 'pause follower', '--file meta']) expect(named).toContain(trial);
  });

  it('with different errors stay apart, although their last lines are equal', async () => {
    const exit = ' / 99 [main] ERROR ServiceUtils - Exiting JVM with code 1';
    const defect = together(
      failing(deposed, crash(`Caused by: java.io.EOFException${exit}`)),
      failing(secondVote, crash(`Caused by: java.io.IOException${exit}`)),
    );
    expect((await simulateRaftSearch(defect)).findings).toHaveLength(2);
  });

  it('have no error if their last line is one that the run without faults has printed', () => {
    const checks = [judge(crash('listening on 7001'))];
    const result = { checks, steps: [] } as unknown as ScenarioResult; // the other fields do not count
    expect(symptomsOf(result)[0]?.error).toBe('listening on');
    expect(symptomsOf(result, new Set([shapeOf('listening on 3000')]))[0]?.error).toBeUndefined();
  });

  it('of one trial count as repeated, although their errors vary', async () => {
    let runs = 0;
    const defect: Defect = (_, { steps }) => (steps.includes(deposed) ? [crash(runs++ ? 'EPIPE' : 'ECONNRESET')] : []);
    expect((await simulateRaftSearch(defect)).findings).toMatchObject([{ failures: 3, runs: 3 }]);
  });
});

describe('a member that does not start after a power failure', () => {
  const options = { hasData: true, forMs: 900_000, jobs: 2 };
  const losesPower = (script: unknown) => JSON.stringify(script).includes('--lose-unsynced');
  /** The second bug shows only in a run that the first bug does not end. */
  const behind =
    (first: Defect, second: Defect): Defect =>
    (faults, run) =>
      first(faults, run).length > 0 ? first(faults, run) : second(faults, run);

  it('makes later sequences and the storm restart by a kill, and the search says so once', async () => {
    const defect = behind(crashAfterPowerFailure(0), failing(secondVote, lostWrite));
    const { findings, files, lines, runs, prints, summary } = await simulateRaftSearch(defect, options);
    expect(findings).toMatchObject([{ check: 'lost writes' }, { severity: 'crash' }]);
    expect(summary).toMatch(/\d+ trials had plain kills in place of power failures/);
    expect(findings.map(({ file }) => losesPower(files.get(file)))).toEqual([false, true]);
    expect(lines.filter(({ text }) => text.includes('by a kill'))).toHaveLength(1);

    const later = runs.filter(({ startMs, purpose }) => startMs > (prints[0]?.atMs ?? 0) && purpose !== 'repetition');
    const steered = later.filter(({ script }) => JSON.stringify(script).includes('"sequence"'));
    expect(steered.length).toBeGreaterThan(10);
    expect(steered.filter(({ script }) => losesPower(script))).toEqual([]);
  });

  it('makes the sequences that have ended in that crash run again, after the sequences that have not run', async () => {
    const comeback = 'away during many writes';
    const defect = behind(crashAfterPowerFailure(0), failing(comeback, lostWrite));
    const { findings, runs, extent } = await simulateRaftSearch(defect, { ...options, jobs: 1 });
    expect(findings[0]).toMatchObject({ check: 'lost writes', faults: 'sequence comeback, with plain kills' });
    const trials = runs.filter(({ purpose }) => purpose !== 'repetition').map(({ script }) => JSON.stringify(script));
    const [, againAt] = trials.flatMap((text, at) => (text.includes(comeback) ? at : []));
    expect(againAt).toBeGreaterThan(trials.findIndex((text) => text.includes(secondVote)));
    expect(extent.sequences?.reached).toBe(extent.sequences?.planned);
  });

  it('makes a failed trial at a file call run as a plain kill', async () => {
    const defect = behind(crashAfterPowerFailure(0), failing('--file log', crash('unexpected end of file')));
    const { findings } = await simulateRaftSearch(defect, { ...options, surveyed: [powerPhase()] });
    expect(findings.map(({ faults }) => faults)).toEqual(['sequence comeback', 'kill a --before rename --file log']);
  });

  it('is not a member that crashes long after its restart', async () => {
    const { lines, runs } = await simulateRaftSearch(crashAfterPowerFailure(60_000), options);
    expect(lines.filter(({ text }) => text.includes('by a kill'))).toEqual([]);
    expect(runs.filter(({ script }) => /"kill [a-c]"/.test(JSON.stringify(script)))).toEqual([]);
  });
});
