/** What a search does between the first sighting of a failure and the end of the search. */
import { describe, expect, it } from 'vitest';
import { type CheckReport, moment } from '../../../src/chaos/result/result.ts';
import { closingLines } from '../../../src/chaos/search/report.ts';
import { type Defect, simulateRaftSearch } from './simulated-raft-search.ts';

const failed = { outcome: 'failed', detail: '' } as const;
const lostWrite: CheckReport = { ...failed, kind: 'history', subject: 'lost writes', code: 'write-lost' };
const crash: CheckReport = { ...failed, kind: 'process', subject: 'a', code: 'crashed' };
const stuck: CheckReport = { ...failed, kind: 'progress', code: 'no-progress' };
const outage: CheckReport = { ...failed, kind: 'probe', subject: 'page', code: 'outage' };
const [deposed, secondVote] = ['has been deposed', 'votes only once'];

/** Fails the first `times` runs whose steps have these words. */
function failing(words: string, report: CheckReport, times = Number.POSITIVE_INFINITY): Defect {
  let runs = 0;
  return (_, { steps }) => (steps.includes(words) && runs++ < times ? [report] : []);
}

function together(...defects: readonly Defect[]): Defect {
  return (faults, run) => defects.flatMap((defect) => defect(faults, run));
}

/** The model does not resolve roles, so the process is named `leader`. */
const exitAtLimit: Defect = (faults) =>
  faults
    .filter(({ command }) => command.startsWith('limit leader --files'))
    .map(({ fromMs }) => ({ ...crash, subject: 'leader', when: moment(fromMs + 1) }));

describe('a sighting', () => {
  it.each([lostWrite, crash, stuck])(
    'of $code is printed before any repetition, which improves its file',
    async (report) => {
      const { prints, runs, files } = await simulateRaftSearch(failing(deposed, report));
      expect(prints).toMatchObject([
        { file: 'deposed-1', outcome: 'failed', runs: 1 },
        { file: 'deposed-1', runs: 3 },
      ]);
      expect(prints[0]?.atMs).toBeLessThan(runs.find(({ purpose }) => purpose === 'repetition')?.startMs ?? 0);
      expect([...files.keys()]).toEqual(['deposed-1']);
    },
  );

  it('of an outage is saved at once, repeated next, and only then printed', async () => {
    const { saves, prints, runs } = await simulateRaftSearch(failing(deposed, outage));
    const at = runs.findIndex(({ script }) => JSON.stringify(script).includes(deposed));
    expect(saves[0]).toMatchObject({ outcome: 'inconclusive', runs: 1 });
    expect(runs.slice(at + 1, at + 3).map(({ purpose }) => purpose)).toEqual(['repetition', 'repetition']);
    expect(prints).toMatchObject([{ file: saves[0]?.file, outcome: 'failed', runs: 3 }]);
  });

  it('has all faults of its stack until shrinking has found the cause', async () => {
    const { saves, findings } = await simulateRaftSearch((faults) =>
      faults.some(({ command }) => command === 'kill all') ? [lostWrite] : [],
    );
    expect(saves[0]?.faults).toMatch(/^kill leader.*kill all/);
    expect(findings).toMatchObject([{ faults: 'kill all --for 1s', file: saves[0]?.file }]);
  });

  it('fails the search if the deadline has cut off its trial', async () => {
    const search = await simulateRaftSearch(failing(deposed, crash), { failedRunMs: 3_600_000, jobs: 3 });
    expect(search).toMatchObject({ outcome: 'failed', findings: [{ runs: 1 }] });
    expect(search.tookMs).toBeLessThanOrEqual(300_000);
  });

  it('in a repetition of another failure is saved before the next repetition', async () => {
    let runs = 0;
    const defect: Defect = (_, { steps }) => (steps.includes(deposed) ? [++runs === 2 ? lostWrite : outage] : []);
    const { prints } = await simulateRaftSearch(defect);
    expect(prints[0]).toMatchObject({ check: 'lost writes', runs: 1 });
  });
});

describe('--max-findings 1', () => {
  it.each([lostWrite, crash])('after $code, starts only repetitions, for at most 30 s', async (report) => {
    const search = await simulateRaftSearch(failing(deposed, report), { findingsMax: 1, durationMsOf: () => 20_000 });
    const printedMs = search.prints[0]?.atMs ?? 0;
    expect(search.runs.filter(({ startMs }) => startMs > printedMs)).toMatchObject([{ purpose: 'repetition' }]);
    expect(search.tookMs - printedMs).toBeLessThanOrEqual(30_000);
  });

  it('goes on after missing progress that does not repeat', async () => {
    const defect = together(failing(deposed, stuck, 1), failing(secondVote, lostWrite));
    const { findings } = await simulateRaftSearch(defect, { findingsMax: 1 });
    expect(findings.map(({ check }) => check)).toEqual(['lost writes', 'progress']);
  });

  it.each([
    ['no-progress', failing(deposed, stuck)],
    ['file-limit', exitAtLimit],
  ])('ends the search at %s only after the repetitions, however long they take', async (severity, defect) => {
    expect(await simulateRaftSearch(defect, { findingsMax: 1, failedRunMs: 40_000, forMs: 900_000 })).toMatchObject({
      summary: expect.stringContaining('ended by --max-findings'),
      qualifiers: expect.arrayContaining([expect.objectContaining({ code: 'search-stopped' })]),
      findings: [{ severity, repeated: true }],
    });
  });
});

it('wrong data leads, then a crash, missing progress, and an exit at the limit of files', async () => {
  const defect = together(
    failing(deposed, stuck),
    failing(secondVote, crash),
    exitAtLimit,
    failing('pause follower', lostWrite),
  );
  const { findings } = await simulateRaftSearch(defect, { forMs: 900_000, jobs: 2 });
  expect(findings.map(({ severity }) => severity)).toEqual(['wrong-data', 'crash', 'no-progress', 'file-limit']);
});

it('a lost write is not hidden by missing progress in the same run', async () => {
  const { findings } = await simulateRaftSearch(together(failing(deposed, stuck), failing(deposed, lostWrite)));
  expect(findings).toMatchObject([{ check: 'lost writes' }]);
});

it('a finding names the other trials that it stands for', async () => {
  const search = await simulateRaftSearch(together(failing(deposed, stuck), failing(secondVote, stuck)));
  expect(search.findings).toMatchObject([{ faults: 'sequence deposed', otherTrials: ['sequence second-vote'] }]);
  expect(closingLines({ ...search, flags: [], folder: '/shop' })).toContain('   also seen with "sequence second-vote"');
});

it.each(['progress', 'recovery'] as const)(
  'failures of %s that lack different things are two findings',
  async (kind) => {
    const lagging = failing(deposed, { ...stuck, kind, lacks: 'catch-up' });
    const { findings } = await simulateRaftSearch(
      together(lagging, failing(secondVote, { ...stuck, kind, lacks: 'leader' })),
    );
    expect(findings.map(({ faults }) => faults)).toEqual(['sequence deposed', 'sequence second-vote']);
  },
);

it('repetitions count for their trial, although each has measured another election timeout', async () => {
  const { findings } = await simulateRaftSearch(failing(deposed, lostWrite), { measuresTimeouts: true });
  expect(findings).toMatchObject([{ runs: 3, failures: 3 }]);
});

it('a search says at once, and only once, that its sequences cannot fit', async () => {
  const advice = async (forMs: number) =>
    (await simulateRaftSearch(() => [], { forMs })).lines.filter(({ text }) => text.includes('will not fit'));
  expect(await advice(90_000)).toEqual([
    { text: expect.stringMatching(/shorten the election timeout.*--for \d+m/), atMs: 250 },
  ]);
  expect(await advice(600_000)).toEqual([]);
});

it('a failure of a survey is printed when the survey ends', async () => {
  const { lines, outcome, qualifiers } = await simulateRaftSearch(failing('survey', lostWrite), { surveyed: [] });
  expect(lines.find(({ text }) => text.startsWith('! outside the trials'))?.atMs).toBeLessThan(60_000);
  expect(outcome).toBe('inconclusive');
  expect(qualifiers.map(({ code }) => code)).toContain('unexplained-failure');
});
