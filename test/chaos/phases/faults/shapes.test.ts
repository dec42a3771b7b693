/** The plan for drawn shapes of a stack: declared clusters, replicas, logins, TLS, and one to five members. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { seededRandom } from '../../../../src/base/algorithms/prng.ts';
import { healthyRunOf } from '../../../../src/chaos/phases/faults/aims.ts';
import type { FaultEntry } from '../../../../src/chaos/phases/faults/batches.ts';
import { FaultPhase } from '../../../../src/chaos/phases/faults/fault-phase.ts';
import { injectedIn } from '../../../../src/chaos/phases/faults/injected.ts';
import { faultsIn } from '../../../../src/chaos/phases/faults/move.ts';
import { trialSentence, trialWords, unrolled } from '../../../../src/chaos/phases/faults/trial.ts';
import type { Ran } from '../../../../src/chaos/search/lab.ts';
import { TrialLedger } from '../../../../src/chaos/search/ledger.ts';
import { TrialSelection } from '../../../../src/chaos/search/selection.ts';
import type { Topology } from '../../../../src/chaos/topology.ts';
import { planFaults } from '../../../../src/faults/planning/all-target.ts';
import { parseFault } from '../../../../src/faults/planning/parse.ts';
import { isInjection } from '../../../../src/faults/table.ts';
import { etcdUse } from '../../../support/faults/etcd-use.ts';
import { liveMember, liveProcess } from '../../../support/faults/participants.ts';
import { sweep } from '../../../support/sweep.ts';
import { byCode } from '../limits.ts';
import { call, scenarioOf } from './shop.ts';

const plain = { members: 3, replicas: 1, declared: 0, lease: false, watch: false, login: false, tls: false };
type Shape = typeof plain;

const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => `${prefix}${at + 1}`);

/** With `declared: 1`, the application is a cluster. With 2, another entry is one too. The writer is not probed. */
function topologyOf({ members, replicas, declared, lease, watch, login, tls }: Shape): Topology {
  const [etcds, apps] = [numbered('etcd', members), numbered('app.', replicas)];
  const features = [lease && 'renewal', watch && 'watch', login && 'login'] as const;
  const use = tls
    ? { unreadable: 'TLS' }
    : { features: features.filter((one) => one !== false), ttls: lease ? [5] : [] };
  return {
    participants: [
      ...etcds
        .map((name) => liveMember(name))
        .map((member) => ({ ...member, etcd: { ...(member.etcd ?? expect.unreachable()), hasTls: tls } })),
      ...apps.map((name) => ({ ...liveProcess(name), entry: 'app', ...(declared > 0 && { cluster: 'db' }) })),
      { ...liveProcess('writer'), ...(declared > 1 && { cluster: 'other' }) },
    ],
    tasks: [],
    calls: [...apps, 'writer'].flatMap((caller) => etcds.map((member) => call(caller, member))),
    etcdUses: apps.map((name) => etcdUse(name, use)),
  };
}

async function planned(shape: Shape, etcdVersion = '3.6.5') {
  const [scenario, topology] = [scenarioOf('load: false'), topologyOf(shape)];
  const exclusionsOf = async () => new Map();
  const phase = new FaultPhase({ scenario, probed: ['app.1'], etcdVersion, random: seededRandom(1), exclusionsOf });
  const ledger = new TrialLedger(phase, new TrialSelection(scenario.explore));
  ledger.add(await phase.propose(topology));
  const [entries, urgent] = [ledger.entries as readonly FaultEntry[], ledger.urgent as readonly FaultEntry[]];
  return { phase, topology, entries, urgent, optional: entries.filter((entry) => !urgent.includes(entry)) };
}

/** Returns the plans of a fault's words in a healthy run, whose first member leads. */
function plansOf(words: string, topology: Topology) {
  const parsed = parseFault(words.split(' '));
  if (!parsed.ok || !isInjection(parsed.value)) throw new Error(words);
  const plans = planFaults(parsed.value, healthyRunOf(topology), { below: () => 0 });
  return plans.ok ? plans.value : expect.unreachable(`${words}: ${plans.error}`);
}

const shapes = fc.record({
  members: fc.integer({ min: 1, max: 5 }),
  replicas: fc.integer({ min: 1, max: 3 }),
  declared: fc.integer({ min: 0, max: 2 }),
  lease: fc.boolean(),
  watch: fc.boolean(),
  login: fc.boolean(),
  tls: fc.boolean(),
});

it('every shape of a stack gets the essential trials that the manual lists', () =>
  fc.assert(
    fc.property(shapes, async (shape) => {
      const { topology, urgent } = await planned(shape);
      const etcds = numbered('etcd', shape.members);
      const faults = urgent
        .flatMap(({ trial }) => faultsIn(unrolled(trial)))
        .map((fault) => {
          const plans = plansOf(fault.choice.words, topology);
          return { ...fault, verb: fault.choice.verb, plans, targets: plans.flatMap(({ targets }) => targets) };
        });
      const kills = faults.filter(({ verb }) => verb === 'kill');
      const outages = kills.filter(({ targets }) => targets.join() === etcds.join());
      const cuts = faults.filter(({ plans }) =>
        etcds.every((member) => plans[0]?.links?.some(({ from, to }) => from === 'app.1' && to === member)),
      );
      expect(outages.filter(({ ms }) => ms <= 1_000)).toMatchObject([shape.login || shape.tls ? { before: {} } : {}]);
      if (shape.members > 1) {
        expect(kills.map(({ targets }) => targets)).toContainEqual(['etcd1']);
        for (const member of etcds)
          expect(faults.map(({ choice }) => choice.words)).toContain(`partition --isolate ${member}`);
      }
      if (shape.lease || shape.tls)
        for (const some of [outages, cuts]) expect(some.some(({ ms }) => ms >= 15_000)).toBe(true);
      if (shape.watch || shape.tls) expect(cuts.some(({ meanwhile }) => meanwhile?.compacts)).toBe(true);
    }),
    { numRuns: sweep(120), examples: [[{ ...plain, declared: 1, replicas: 2, lease: true }]] },
  ));

it('the routine operations, a restore and a rotation follow the essential trials', async () => {
  const { optional } = await planned({ ...plain, declared: 1, tls: true });
  const replacement = (name: string) => `replace ${name} --learner --promote-after 6s`;
  expect(optional.slice(0, 3).map(({ trial }) => trialWords(trial).split(', then '))).toEqual([
    [
      'move-leader',
      'defrag all:etcd',
      'compact',
      'rolling-restart etcd --etcd-version 3.7',
      replacement('etcd1'),
      replacement('etcd2'),
      `${replacement('etcd3')} --new-address`,
    ],
    ['restore'],
    ['rotate-certificates'],
  ]);
  expect(optional.slice(0, 3).map(({ essential }) => essential)).toEqual([undefined, undefined, undefined]);
});

it('says which operations the members cannot do', async () => {
  const { phase, entries, optional } = await planned({ ...plain, members: 1 }, '3.7.4');
  expect(trialWords(optional[0]?.trial ?? [])).toBe('defrag all, then compact');
  expect(byCode(phase.limits(entries)).caveats.join()).toMatch(
    /leaves out the upgrade \(.*3\.7 already\), the transfer .* and the replacements/,
  );
});

it('each kind of fault comes once on the path of the probes, before any second trial of a kind or a fault elsewhere', async () => {
  const { entries, urgent } = await planned(plain);
  const verbsOf = (some: readonly FaultEntry[]) =>
    some.flatMap(({ trial }) => faultsIn(trial).map(({ choice }) => choice.verb));
  const singles = entries.filter((entry) => entry.kind === 'single' && !urgent.includes(entry));
  const tried = new Set(verbsOf([...urgent, ...entries.filter(({ kind }) => kind === 'sequence')]));
  const fresh = new Set(verbsOf(singles).filter((verb) => !tried.has(verb)));
  expect(verbsOf(singles.slice(0, fresh.size))).toEqual([...fresh]);
  const isOnWriter = singles.map(({ trial }) => trialWords(trial).includes('writer'));
  expect(isOnWriter.indexOf(true)).toBe(isOnWriter.lastIndexOf(false) + 1);
});

it('a title names only the faults that were injected', async () => {
  const { urgent } = await planned({ ...plain, watch: true });
  const titleAfter = (words: string, ...types: readonly string[]) => {
    const trial = urgent.find((entry) => trialWords(entry.trial).includes(words))?.trial ?? [];
    const faults = types.map((type) => ({ type, command: type, text: '', fromMs: 0, toMs: 1 }));
    return trialSentence(injectedIn({ ran: { result: { faults } } as unknown as Ran, trial, symptom: undefined }));
  };
  expect(titleAfter('--isolate', 'compact', 'partition')).toBe('etcd1 is cut off');
  expect(titleAfter('--isolate', 'compact', 'partition', 'partition')).toBe('etcd1 is cut off, then etcd2 is cut off');
  expect(titleAfter('refuse', 'partition')).toBe("app.1's link to etcd is closed");
  expect(titleAfter('refuse', 'partition', 'compact')).toBe("app.1's link to etcd is closed during a compaction");
});
