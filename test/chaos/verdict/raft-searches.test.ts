import { describe, expect, it } from 'vitest';
import { PowerPhase } from '../../../src/chaos/phases/power/power-phase.ts';
import { type CheckReport, type FaultPeriod, moment } from '../../../src/chaos/result/result.ts';
import type { Script } from '../../../src/chaos/search/lab.ts';
import { scenarioOf } from '../phases/faults/shop.ts';
import { membersOf } from '../runner/clusters/fake-cluster.ts';
import { type Defect, simulateRaftSearch } from './simulated-raft-search.ts';

const failed = { kind: 'history', outcome: 'failed', detail: '' } as const;
const staleRead = (atMs: number): CheckReport => ({
  ...failed,
  subject: 'linearizability',
  code: 'not-linearizable',
  stillHolds: 'eventual',
  when: moment(atMs),
});
const lostWrite: CheckReport = { ...failed, subject: 'lost writes', code: 'write-lost' };
const during =
  (words: string): Defect =>
  (faults, { consistency }) =>
    faults
      .flatMap(({ command, fromMs }) =>
        command.includes(words) && consistency === 'linearizable' ? staleRead(fromMs + 1) : [],
      )
      .slice(0, 1);

describe('a bug without a fault', () => {
  it('is a finding, after which no fault is tried', async () => {
    const { outcome, findings, runs, summary } = await simulateRaftSearch(() => [lostWrite], { startsBroken: true });
    expect([outcome, findings]).toMatchObject([
      'failed',
      [{ title: expect.stringContaining('before any fault'), failures: 3 }],
    ]);
    expect([runs.map(({ faults }) => faults), summary]).toEqual([
      ['', '', ''],
      expect.stringContaining('no fault was tried'),
    ]);
  });

  it('does not hide the next bug if the first bug is a stale read, and each scenario has the guarantee that it broke', async () => {
    const defect: Defect = (faults, { consistency, startMs }) =>
      consistency === 'linearizable'
        ? [staleRead(startMs)]
        : faults.some(({ command }) => command === 'kill all')
          ? [lostWrite]
          : [];
    const { findings, files } = await simulateRaftSearch(defect, { startsBroken: true });
    expect(findings).toMatchObject([
      { check: 'linearizability', faults: '', failures: 3, hint: expect.stringContaining('consistency: eventual') },
      { check: 'lost writes', faults: 'kill all --for 1s' },
    ]);
    expect([...files.values()].map(({ consistency }) => consistency)).toEqual(['linearizable', 'eventual']);
  });
});

describe('a stale read under a fault', () => {
  it('is blamed on the fault during which the read happened, and the trials before that fault have passed', async () => {
    const { findings, trials, runs } = await simulateRaftSearch(during('--isolate'));
    expect(findings).toMatchObject([{ faults: 'partition --isolate leader, until a failover', failures: 3 }]);
    expect(trials.slice(0, 4).map(({ outcome }) => outcome)).toEqual(['passed', 'passed', 'failed', 'passed']);
    expect(runs.filter(({ faults }) => faults.startsWith('kill leader,pause'))).toHaveLength(1);
  });

  it('is not confirmed by repetitions that fail before the fault', async () => {
    const { findings } = await simulateRaftSearch((faults, run) =>
      run.number === 1
        ? during('pause')(faults, run)
        : run.consistency === 'linearizable'
          ? [staleRead(run.startMs)]
          : [],
    );
    expect(findings).toMatchObject([{ faults: '', title: expect.stringContaining('before any fault') }]);
  });
});

describe('the scenario of a finding', () => {
  const inSequence = (words: string, steps: string) => (steps.includes(words) ? [lostWrite] : []);
  const underFault = (words: string, faults: readonly FaultPeriod[]) =>
    faults.some(({ command }) => command === words) ? [lostWrite] : [];

  it('keeps rounds after 3 of 3 if the trial is a sequence, whose timing differs on an idle machine', async () => {
    const sequence = await simulateRaftSearch((_, { steps }) => inSequence('has been deposed', steps));
    const plain = await simulateRaftSearch((faults) => underFault('pause leader', faults));
    expect([sequence.findings, plain.findings]).toMatchObject([[{ failures: 3 }], [{ failures: 3 }]]);
    expect([...sequence.files.values(), ...plain.files.values()].map(({ rounds }) => rounds)).toEqual([3, undefined]);
  });

  it('stays with the first of two sequences that always fail alike', async () => {
    const { runs, findings } = await simulateRaftSearch((_, { steps }) => inSequence('"sequence"', steps));
    expect(findings).toMatchObject([{ faults: 'sequence comeback', failures: 3 }]);
    expect(runs.filter(({ purpose }) => purpose === 'repetition')).toHaveLength(2);
  });

  it('has a single fault in place of a sequence, if both always fail alike', async () => {
    const defect: Defect = (faults, { steps }) =>
      steps.includes('"sequence"') ? inSequence('away during many writes', steps) : underFault('pause leader', faults);
    // Both trials run at once, and the sequence fails first.
    const durationMsOf = ({ steps }: Script) => (steps.some((step) => 'sequence' in step) ? 20_000 : 30_000);
    const { findings, prints } = await simulateRaftSearch(defect, { jobs: 3, durationMsOf });
    expect(prints[0]?.faults).toBe('sequence comeback');
    expect(findings).toMatchObject([{ faults: 'pause leader, until a failover', failures: 3 }]);
  });
});

describe('the time of a search', () => {
  const isSequence = ({ faults }: { readonly faults: string }) => faults === 'sequence';

  it('goes to the election sequences before slow repetitions, which follow the sequences', async () => {
    const defect: Defect = (faults) => (faults.some(({ command }) => command === 'pause leader') ? [lostWrite] : []);
    const { runs, extent, findings } = await simulateRaftSearch(defect, { forMs: 330_000, failedRunMs: 80_000 });
    const lastSequence = runs.findLastIndex(isSequence);
    expect(extent.sequences).toEqual({ planned: 8, reached: 8 });
    expect(runs.slice(0, lastSequence).filter(({ purpose }) => purpose === 'repetition').length).toBeLessThan(3);
    expect(findings).toMatchObject([{ outcome: 'failed' }]);
  });

  it('goes to the election sequences before the power failures that are not essential', async () => {
    const calls = ['a', 'b', 'c'].map(
      (file) => ({ type: 'rename', file: `file.${file}z`, bytes: 0, risks: [] }) as const,
    );
    const disk = { process: 'a', cut: [], untested: [], periods: [{ period: 'work', calls }] } as const;
    const power = new PowerPhase(scenarioOf('cluster: {}'), membersOf('kv', ['a']), [disk]);
    const { runs } = await simulateRaftSearch(() => [], { earlier: [power] });
    const lastCut = runs.findIndex(({ faults }) => faults.includes('file.cz'));
    const sequencesBefore = runs.slice(0, lastCut).filter(({ faults }) => faults.startsWith('sequence'));
    expect(sequencesBefore).toHaveLength(8);
  });

  it('goes to the essential trials before the repetitions of a stale read without faults, if the time is too short for both', async () => {
    const defect: Defect = (_, { consistency, startMs }) =>
      consistency === 'linearizable' ? [staleRead(startMs)] : [];
    const { runs, findings } = await simulateRaftSearch(defect, { startsBroken: true, forMs: 45_000 });
    expect(runs.find(({ purpose }) => purpose !== 'baseline')?.faults).toContain('kill leader');
    expect(findings).toMatchObject([{ outcome: 'failed', faults: '' }]);
  });

  it('is named if the time was too short for the election sequences, and is then enough', async () => {
    const { summaryLines } = await simulateRaftSearch(() => [], { forMs: 40_000 });
    const [, minutes] = /election sequences did not run for lack of time: --for (\d+)m/.exec(summaryLines.join()) ?? [];
    const { extent } = await simulateRaftSearch(() => [], { forMs: Number(minutes) * 60_000 });
    expect(extent.sequences).toEqual({ planned: 8, reached: 8 });
  });
});

it('two sequences that crash members with different panics are two findings, and the same panic is one finding', async () => {
  const search = async (secondPanic: string) => {
    const crash = (subject: string, panic: string): CheckReport => ({
      kind: 'process',
      subject,
      outcome: 'failed',
      code: 'crashed',
      detail: `${subject} exited with code 2 before the end: panic: ${panic}`,
    });
    const { findings } = await simulateRaftSearch((_, { steps }) => {
      if (steps.includes('has been deposed')) return [crash('n1', 'nil pointer dereference at 0x18')];
      return steps.includes('votes only once') ? [crash('n2', secondPanic)] : [];
    });
    return findings.map(({ faults }) => faults);
  };
  expect(await search('a second leader was elected in term 7')).toEqual(['sequence deposed', 'sequence second-vote']);
  expect(await search('nil pointer dereference at 0x20')).toEqual(['sequence deposed']);
});

it('names the trials that had run when the time ended in the middle of their stack', async () => {
  const { outcome, trials, summaryLines } = await simulateRaftSearch(() => [], {
    forMs: 30_000,
    durationMsOf: () => 60_000,
  });
  expect(outcome).toBe('inconclusive');
  expect(trials[0]).toMatchObject({
    outcome: 'inconclusive',
    detail: expect.stringContaining('before the final checks'),
  });
  expect(summaryLines).toContainEqual(
    expect.stringMatching(/^No failure so far, but the search ended before the final checks of "kill leader/),
  );
});
