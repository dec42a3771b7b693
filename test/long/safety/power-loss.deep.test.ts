/**
 * Real stores, run by an ordinary user, survive 20 power failures with safe settings, and fail with unsafe settings.
 */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { causesOf } from '../../../src/chaos/evidence/causes.ts';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import type { Exploration } from '../../../src/chaos/search/result.ts';
import { notReached } from '../../../src/chaos/search/summary.ts';
import { endsAsDocumented, needsNats, unprivilegedProject } from '../../support/clusters/other-clusters.ts';
import { whyNoTap } from '../../support/faults/tap.ts';
import { realProgram } from '../../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd');
const whyNot = whyNoTap ?? (realEtcd === null ? ' (skipped: set REAL_ETCD_DIR)' : '');
const lostElements = expect.stringMatching(/^lost elements/);

const readyLines: Readonly<Record<string, string>> = {
  etcd: 'ready to serve client requests',
  redis: 'Ready to accept connections',
  postgres: 'ready to accept connections',
};

function stepsOf(fault: string, rounds: number): readonly object[] {
  const round = [{ fault, for: '300ms' }, { wait: 'recovered', within: '60s' }, { wait: '1s..2s' }];
  return [{ wait: '2s' }, { repeat: rounds, do: round }];
}

type Files = Readonly<Record<string, string>>;

async function chaos(words: string, scenario: object, files: Files) {
  const { cwd, clusterctl } = unprivilegedProject();
  cpSync(join(import.meta.dirname, '../../testdata/power-loss'), cwd, { recursive: true });
  cpSync(realEtcd ?? '', join(cwd, 'real', 'etcd'));
  for (const [name, text] of Object.entries({ ...files, 'power.yaml': JSON.stringify(scenario) }))
    writeFileSync(join(cwd, name), text);
  const output = await clusterctl`package/bin/clusterctl chaos ${words.split(' ')} power.yaml --json --report evidence`;
  rmSync(cwd, { recursive: true });
  return output;
}

/** Resolves to the verdict, its causes, and the number of faults that have taken bytes back. */
async function runScenario(scenario: object, files: Files = {}) {
  const { stdout, stderr } = await chaos('run', scenario, files);
  const [result]: readonly ScenarioResult[] = JSON.parse(stdout || '{}').scenarios ?? [];
  if (result === undefined) throw new Error(stdout + stderr);
  const causes = causesOf(result).map(({ name, detail }) => `${name}: ${detail}`);
  const losses = result.steps.filter(({ detail }) => /took back [1-9]/.test(detail)).length;
  console.info(`${files['Procfile'] ?? 'cluster'}: ${result.outcome}, ${losses} faults took bytes back`, causes);
  return { outcome: result.outcome, causes, losses };
}

/** `args` are the arguments of store.sh. */
function storeOf(args: string, keys: object, clients = 4): readonly [object, Files] {
  const [store = ''] = args.split(' ');
  const ready = store in readyLines ? { log: readyLines[store] } : 'port';
  // After SIGTERM, PostgreSQL waits for its clients, and would never reach its shutdown checkpoint.
  const stopSignal = store === 'postgres' ? 'INT' : 'TERM';
  const db = { data: '$CLUSTERCTL_STATE_DIR/db', ports: ['peer'], ready, stopSignal };
  const load = { workload: 'set', nodes: 'db', client: `python3 client.py ${store}`, clients, rate: '60/s' };
  return [
    { cluster: { procfile: 'Procfile' }, load, ...keys },
    { Procfile: `db: sh store.sh ${args}`, 'clusterctl.yaml': JSON.stringify({ processes: { db } }) },
  ];
}

function runStore(args: string, rounds: number, fault = 'kill db --lose-unsynced') {
  return runScenario(...storeOf(args, { steps: stepsOf(fault, rounds) }));
}

function runCluster(fsync: boolean, rounds: number) {
  const steps = stepsOf('kill all --lose-unsynced', rounds);
  return runScenario({ cluster: { members: 3, etcd: './real/etcd', fsync }, load: { puts: '100/s' }, steps });
}

describe.skipIf(whyNot !== '')(`under power failures${whyNot}`, { timeout: 600_000 }, () => {
  it.each([
    'etcd real/etcd',
    'etcd package/dist/shims/etcd',
    'redis --appendfsync always',
    'sqlite delete full',
    'sqlite wal full',
    'postgres',
  ])('%s loses nothing', async (args) => {
    const { losses, ...verdict } = await runStore(args, 20);
    expect(verdict).toEqual({ outcome: 'passed', causes: [] });
    expect(losses).toBeGreaterThan(0);
  });

  it.each([
    'etcd real/etcd --unsafe-no-fsync',
    'redis --appendfsync no',
    'sqlite delete off',
    'sqlite wal normal',
    'postgres -c synchronous_commit=off',
  ])('%s loses acknowledged writes', async (args) => {
    expect((await runStore(args, 4)).causes).toContainEqual(lostElements);
  });

  it.each(['etcd package/dist/shims/etcd', 'sqlite delete full', 'sqlite wal full', 'postgres'])(
    '%s survives the search at all of its file calls',
    { timeout: 1_860_000 },
    async (args) => {
      const explore = { only: ['kill --before'], failOnNotes: true };
      const { stdout } = await chaos('explore --for 30m', ...storeOf(args, { explore }, 2));
      const { outcome, findings, summary, trials }: Exploration = JSON.parse(stdout);
      const open = trials.filter((trial) => trial.phase === 'power' && trial.outcome !== 'passed');
      console.info(
        `${args}: ${summary}`,
        open.map(({ faults, detail }) => `${faults}: ${detail}`),
      );
      expect({ outcome, findings }).toEqual({ outcome: 'passed', findings: [] });
      expect(open.filter(({ detail }) => detail === notReached)).toEqual([]);
    },
  );

  it('a plain kill does not reveal an unsafe setting', async () => {
    expect(await runStore('redis --appendfsync no', 4, 'kill db')).toMatchObject({ outcome: 'passed' });
  });

  it('three real members lose nothing', async () => {
    const { losses, ...verdict } = await runCluster(true, 20);
    expect(verdict).toEqual({ outcome: 'passed', causes: [] });
    expect(losses).toBeGreaterThan(0);
  });

  it('three real members without fsync fail', async () => {
    expect(await runCluster(false, 1)).toMatchObject({ outcome: 'failed', losses: 1 });
  });

  const example = { name: 'power-loss', needs: needsNats };
  it.for([
    { ...example, how: 'loses messages', cause: /^lost elements: / },
    { ...example, how: 'is mended by one line', mend: ['nats.conf', 'sync_interval'] as const },
  ])('the NATS example $how', endsAsDocumented);
});
