/**
 * The usual client libraries of four languages when the first member of their list fails. As it comes, each fails its probe; with the remedy of
 * docs/guides/etcd-application.md, each passes. Bundled and real etcd must agree.
 */
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { shellWord } from '../../src/base/shell/shell-word.ts';
import type { ScenarioResult } from '../../src/chaos/result/result.ts';
import { chaosProject, defaultRecovery } from '../e2e/chaos/project.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';
import { install, serverPrograms } from './clients/programs.ts';

const program = join(import.meta.dirname, '../../bin/clusterctl');
const realEtcd = realProgram('etcd');
const languages = Object.keys(serverPrograms);

/** Some clients stay with their first endpoint, so the leader is chosen such that each fault hits etcd1. */
const faults = [
  { name: 'an isolated follower', leader: 'etcd3', fault: 'partition --isolate follower' },
  { name: 'an isolated leader', leader: 'etcd1', fault: 'partition --isolate leader' },
  { name: 'an offline member', leader: 'etcd1', fault: 'offline leader' },
];
const cases = faults.flatMap((fault) =>
  ['bundled', 'real'].flatMap((etcd) => [
    { ...fault, etcd, clients: 'as they come', hasRemedy: false, outcome: 'failed' },
    { ...fault, etcd, clients: 'with their remedies', hasRemedy: true, outcome: 'passed' },
  ]),
);

function scenarioOf(leader: string, fault: string): string {
  const probeOf = (name: string) => ({
    http: `http://127.0.0.1:$CLUSTERCTL_PORT_${name.toUpperCase()}/`,
    // Node's circuit breaker ends the first outage after about 9 s. With a longer timeout, too few requests fail until then.
    timeout: '1s',
    outage: '6s',
  });
  return stringify({
    cluster: { members: 3, procfile: 'Procfile', readyWithin: '2m' },
    load: false,
    probes: Object.fromEntries(languages.map((name) => [name, probeOf(name)])),
    settle: '1s',
    // The transfer is refused if that member leads already.
    setup: [{ run: `${shellWord(program)} fault move-leader ${leader} || true` }],
    steps: [{ fault, for: '15s' }],
  });
}

describe.skipIf(realEtcd === null)('the clients of Go, Java, Node and Python (needs REAL_ETCD_DIR)', () => {
  const entries = ['etcd: etcd'];
  beforeAll(async () => {
    const installing = Object.entries(serverPrograms).map(async ([name, client]) => {
      const server = await install(client);
      if (!server.ok) throw new Error(server.error);
      const { env, command } = server.value;
      const variables = Object.entries(env).map(([key, value]) => `${key}=${value}`);
      return `${name}: ${['env', ...variables, ...command].map(shellWord).join(' ')}`;
    });
    entries.push(...(await Promise.all(installing)));
  }, 1_200_000);

  it.for(cases)('$clients have $outcome under $name of $etcd etcd', { timeout: 300_000 }, async (row, context) => {
    const files = {
      Procfile: `${entries.join('\n')}\n`,
      'clusterctl.yaml': stringify({
        processes: Object.fromEntries(languages.map((name) => [name, { ready: 'port' }])),
      }),
      's.yaml': scenarioOf(row.leader, row.fault),
    };
    const project = chaosProject(context, files, { ...defaultRecovery, REMEDY: row.hasRemedy ? '1' : '' });

    const run = project.start(`run s.yaml --json --etcd ${row.etcd === 'real' ? realEtcd : 'bundled'}`);
    await run.ended;

    const output = `${run.stderr}${run.stdout}`;
    const result: ScenarioResult | undefined = JSON.parse(String(run.stdout)).scenarios[0];
    const probes = result?.checks.filter(({ kind }) => kind === 'probe') ?? [];
    expect(result?.faults?.at(-1)?.command, output).toMatch(/ etcd1 --for 15s$/);
    expect(Object.fromEntries(probes.map(({ subject, outcome }) => [subject, outcome])), output).toEqual(
      Object.fromEntries(languages.map((name) => [name, row.outcome])),
    );
    expect(result?.outcome, output).toBe(row.outcome);
  });
});
