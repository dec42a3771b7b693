/** The order in which a search of a Raft that no application calls starts its stacks. */
import { isDeepStrictEqual } from 'node:util';
import { expect, it } from 'vitest';
import { PowerPhase } from '../../../src/chaos/phases/power/power-phase.ts';
import type { CheckReport } from '../../../src/chaos/result/result.ts';
import type { Script } from '../../../src/chaos/search/lab.ts';
import { scenarioOf } from '../phases/faults/shop.ts';
import { membersOf } from '../runner/clusters/fake-cluster.ts';
import { type Defect, simulateRaftSearch } from './simulated-raft-search.ts';

const lostWrite: CheckReport = {
  kind: 'history',
  outcome: 'failed',
  detail: '',
  subject: 'lost writes',
  code: 'write-lost',
};
const correct: Defect = () => [];
const traits = { snapshotEvery: 50, changesMembers: true, movesLeader: true } as const;

/** The cuts at `log` are essential, and those at the 20 other files are not. */
function powerPhase(): PowerPhase {
  const files = ['log', 'log', ...[...'ghijklmnopqrstuvwxyz'].map((letter) => `other.${letter}`)];
  const calls = files.map((file) => ({ type: 'rename', file, bytes: 0, risks: [] }) as const);
  const disk = { process: 'a', cut: [], untested: [], periods: [{ period: 'work', calls }] } as const;
  return new PowerPhase(scenarioOf('cluster: {}'), membersOf('kv', ['a']), [disk]);
}

const marks: readonly (readonly [string, RegExp])[] = [
  ['survey', /"wait":"survey"/],
  ['essential cut', /--file log(?! --nth [23])/],
  ['cut', /--before/],
  ['variation', /while \$b is away/],
  ['comeback', /away during many writes/],
  ['over-tail', /replaces a log/],
  ['rejoin', /removed and added again/],
  ['transfer', /transfer of the leadership/],
  ['storm', /"random":\[\{"fault":"partition/],
  ['sequence', /"sequence"/],
  ['leader', /"until":"failover"/],
];

function kindOf({ script }: { readonly script: Script }): string {
  return marks.find(([, mark]) => mark.test(JSON.stringify(script.steps)))?.[0] ?? 'single';
}

async function search(options: Parameters<typeof simulateRaftSearch>[1], defect = correct) {
  const searched = await simulateRaftSearch(defect, { traits, surveyed: [powerPhase()], ...options });
  const kinds = searched.runs.map(kindOf);
  const startOf = (kind: string) => searched.runs[kinds.indexOf(kind)]?.startMs ?? Number.NaN;
  return { ...searched, kinds, startOf };
}

it('with one job, the leader comes first, then the survey, the storm and a sequence for each declared feature', async () => {
  const { kinds } = await search({});
  expect(kinds.slice(0, 9)).toEqual([
    'leader',
    'comeback',
    'survey',
    'essential cut',
    'storm',
    'over-tail',
    'rejoin',
    'transfer',
    'sequence',
  ]);
});

it('each kind of fault is tried before the other cuts, which then alternate with the variations', async () => {
  const { kinds, runs, summary } = await search({ forMs: 900_000 });
  const verbsOf = (some: typeof runs) =>
    new Set(some.flatMap(({ faults }) => faults.match(/(?<=^|,)[a-z-]+(?= )/g) ?? []));
  const singles = runs.filter((run) => kindOf(run) === 'single');

  const verbsBefore = verbsOf(runs.slice(0, kinds.indexOf('cut')));
  expect([...verbsOf(singles)].filter((verb) => !verbsBefore.has(verb) && verb !== 'heal')).toEqual([]);
  expect(kinds.filter((kind) => kind === 'cut' || kind === 'variation').join()).toMatch(
    /variation,cut.*,variation,cut/,
  );
  expect(summary).toMatch(/24 of 24 power failures.* ([45]) of \1 variations/);
});

it('a free slot gets a sequence while the essential trials still run', async () => {
  const { startOf } = await search({ jobs: 4 });
  expect(startOf('over-tail') - startOf('leader')).toBeLessThan(1_000);
});

it('a free slot stays empty while the time is too short to repeat the running essential trials', async () => {
  const { startOf, kinds } = await search({ jobs: 4, forMs: 60_000 });
  expect(kinds.slice(0, 4)).toEqual(['leader', 'comeback', 'survey', 'essential cut']);
  expect(startOf('essential cut')).toBeGreaterThan(startOf('survey') + 4_000);
});

it('a search that ends before its survey is inconclusive, and names the essential cut', async () => {
  const { outcome, trials } = await search({ forMs: 20_000 });
  expect(outcome).toBe('inconclusive');
  expect(trials.filter(({ phase, essential }) => phase === 'power' && essential)).toMatchObject([
    { outcome: 'not-tried' },
  ]);
});

it('a write that is lost at a cut is a finding beside the running sequences', async () => {
  const defect: Defect = (faults) => (faults.some(({ command }) => command.includes('other.k')) ? [lostWrite] : []);
  const { outcome, findings } = await search({ jobs: 3 }, defect);
  expect([outcome, findings]).toMatchObject(['failed', [{ faults: expect.stringContaining('other.k'), failures: 3 }]]);
});

it('a second search begins with the variation that the first has found, although its own seeds differ', async () => {
  const found = (await search({ forMs: 3_000_000 })).runs.findLast((run) => kindOf(run) === 'variation')?.script;
  const fileWith = (script: Script) => (isDeepStrictEqual(script.steps, found?.steps) ? 'found/1.yaml' : undefined);

  const planned = await search({});
  const second = await search({ saved: { seeds: [found?.seed ?? 0], fileWith } });
  expect(planned.runs.map(({ script }) => script)).not.toContainEqual(found);
  expect(second.runs[0]?.script).toEqual(found);
  expect(second.extent.essential).toBe(planned.extent.essential + 1);
});
