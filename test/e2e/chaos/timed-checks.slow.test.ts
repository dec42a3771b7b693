/**
 * Runs each timed row of `check-timing.ts` against a cluster that cannot fail over, at each entry point that has the
 * check. The rows of gaps need a quorum that elects nobody, so they run in virtual time.
 */
import { join } from 'node:path';
import { startCluster } from 'clusterctl';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import type { ScenarioResult } from '../../../src/chaos/result/result.ts';
import type { CheckWith } from '../../../src/chaos/runner/faults/check-timing.ts';
import { chaosProject } from './project.ts';

const bin = join(import.meta.dirname, '../../../bin/clusterctl');

/** With etcd3 down for good, the loss of any other member takes the quorum. */
const lose = (member: string) => `{ fault: kill ${member}, for: 2s }`;
const expecting = (keys: string) => `{ wait: 1ms, expect: { ${keys} } }`;
const put = 'etcdctl --command-timeout 20s put a 1';

/** The fault, and the step that can pass only after that fault. Only the library has `during`. */
const steps: Record<Exclude<CheckWith<'success'>, 'during'>, readonly [fault: string, check: string]> = {
  'wait leader': [lose('leader'), '{ wait: leader }'],
  'wait new-leader': [lose('leader'), '{ wait: new-leader }'],
  // The write makes the log of etcd2 longer than that of etcd1, so only etcd2 can win.
  'member leader': [
    `{ fault: elect etcd2 }, ${lose('etcd1')}, { writes: 1, to: etcd2 }, { wait: etcd2 is not leader }`,
    '{ wait: etcd2 is leader }',
  ],
  'step run': [lose('leader'), `{ run: ${put} }`],
  'step etcdctl': [lose('leader'), '{ etcdctl: --command-timeout 20s put a 1 }'],
  'step writes': [lose('follower'), '{ writes: 1, until: acknowledged }'],
  'step reads': [lose('follower'), '{ reads: last, to: leader, until: served }'],
  'step names': [lose('leader'), '{ names: { a: leader } }'],
  http: [lose('web'), expecting('http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/"')],
  port: [lose('web'), expecting('port: $CLUSTERCTL_PORT_WEB')],
  command: [lose('leader'), expecting(`exec: ${put}`)],
  majority: ['{ fault: disk leader --slow 5s, for: 2s }', expecting('majority: accepts')],
  minority: ['{ fault: partition --isolate follower, for: 2s }', expecting('minority: accepts')],
};

describe('a check that passes only after its fault', { timeout: 240_000 }, () => {
  it('gets a warning in a scenario', async (test) => {
    const rows = Object.entries(steps);
    const lines = rows.flatMap(([, [fault, check]]) => [`  ${fault},`, `  ${check},`, '  { wait: caught-up },']);
    const head = ['cluster: { members: 3, procfile: Procfile }', 'steps: [{ fault: kill etcd3 }, { wait: caught-up },'];
    const { chaos, read } = chaosProject(test, {
      Procfile: `etcd: etcd\nweb: node -e "http.createServer((_, response) => response.end()).listen($PORT, '127.0.0.1')"`,
      'a.yaml': [...head, ...lines, ']'].join('\n'),
    });

    await chaos('run a.yaml --report report', 3);

    const { qualifiers = [], steps: results }: ScenarioResult = JSON.parse(read('report/result.json'));
    expect(results.filter(({ outcome }) => outcome !== 'passed')).toEqual([]);
    const late = qualifiers.filter(({ code }) => code === 'passed-after-fault' || code === 'outlasted-fault');
    const isWarned = (at: number) => late.some(({ place }) => place === `a.yaml:${head.length + 3 * at + 2}`);
    expect(rows.flatMap(([name], at) => (isWarned(at) ? [] : name))).toEqual([]);
  });

  it('gets a warning in a script, as does a second wait on one election', async (test) => {
    const script = ['leader', 'new-leader']
      .map((state) => `"$BIN" wait --for caught-up; "$BIN" fault kill leader --for 8s; "$BIN" wait --for ${state}`)
      .join('; ');
    const args = ['test', '--members', '2', `set -e; ${script}; "$BIN" wait --for new-leader`];
    const options = { cwd: chaosProject(test, {}).folder, env: { BIN: bin }, reject: false };

    const { stderr, exitCode } = await execa(bin, args, options);

    expect(exitCode, stderr).toBe(3);
    expect(stderr).toMatch(/wait for a leader began under.*wait for a new leader began under.*same election/s);
  });

  it('gets a warning in the library, as does a second wait on one election', async ({ onTestFinished }) => {
    const cluster = await startCluster({ members: 2 });
    onTestFinished(() => cluster.close());
    const kill = () => cluster.kill('leader', { for: '3s' });
    const within = '1m';

    await kill();
    await cluster.leader({ within });
    await expect(cluster.reset()).rejects.toThrow(/the wait for a leader .*\[passed-after-fault\]/);

    await kill();
    await Promise.all([cluster.newLeader({ within }), cluster.newLeader({ within })]);
    await expect(cluster.reset()).rejects.toThrow(
      /^warning: the wait for a new leader .*\[passed-after-fault\]\nremove the cause/,
    );

    await cluster.during(kill(), () => cluster.caughtUp({ within }));
    await cluster.newLeader();
    await cluster.newLeader();
    await expect(cluster.reset()).rejects.toThrow(/^warning: two waits .*\[reused-election\]\nremove the cause/);
  });
});
