/** The mistakes in a scenario that can be known before anything starts. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { formatProblem, noticeOf, type Problem } from '../../../../src/base/files/problem.ts';
import { errorsAndWarnings } from '../../../../src/chaos/runner/lint/lint.ts';
import type { ClusterFlags } from '../../../../src/chaos/runner/options/run-options.ts';
import { parseScenario } from '../../../../src/chaos/scenario/parse.ts';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
writeFileSync(join(folder, 'Procfile'), 'web: serve\n');
writeFileSync(join(folder, 'Procfile.two'), 'web: serve\ndb: serve\n');
afterAll(() => rmSync(folder, { recursive: true }));

const wait = 'steps: [{ wait: 1s }]';
const plain = 'cluster: { procfile: Procfile }';
const twoOfEach = { others: 2, counts: new Map() };

async function problemsOf(text: string, flags: Partial<ClusterFlags> = {}): Promise<readonly Problem[]> {
  const file = join(folder, 'a.yaml');
  const scenario = parseScenario(file, text);
  if (!scenario.ok) throw new Error(scenario.error[0]?.message);
  const all = { etcd: null, members: null, procfile: null, formation: null, ...flags };
  return errorsAndWarnings(scenario.value, file, all);
}

async function lint(...args: Parameters<typeof problemsOf>): Promise<readonly string[]> {
  return (await problemsOf(...args)).map((problem) => formatProblem(problem).replaceAll(`${folder}/`, ''));
}

it.each([
  ['doubtful-step', 'steps: [{ fault: resume etcd1 }, { fault: pause etcd1 }]'],
  ['ignored-setting', `${plain}\nexplore: { except: [dbb] }`],
])('%s is the code of the hint about %j', async (code, text) => {
  expect((await problemsOf(text)).map(noticeOf)).toMatchObject([{ code, level: 'hint' }]);
});

it.each([
  `${plain}\nexplore: { only: [dbb] }`,
  'steps: [{ run: sleep 1 & }]',
  'steps: [{ wait: 1s, expect: { exec: [] } }]',
  `probes: { calm: { never: /panic/ } }\n${wait}`,
  `${plain}\nsteps: [{ wait: 1s, expect: { http: "http://localhost:$CLUSTERCTL_PORT_WEB/?$UNSET" } }]`,
])('%j is an error', async (text) => {
  expect(await problemsOf(text)).toMatchObject([{ severity: 'error' }]);
});

it.each([
  [`cluster: { procfile: Procfle }\n${wait}`, 'a.yaml:1:22: cluster.procfile: file Procfle does not exist'],
  [`cluster: { etcd: /no/etcd }\n${wait}`, 'a.yaml:1:18: cluster.etcd: there is no etcd at /no/etcd'],
  [`cluster: { flags: { snapshot-cuont: 1 } }\n${wait}`, 'a.yaml:1:21: cluster.flags: etcd has no flag snapshot-cuont'],
  [`cluster: { flags: { snapshot-count: many } }\n${wait}`, 'a.yaml:1:37: cluster.flags: invalid value "many"'],
  [`cluster: { flags: { data-dir: here } }\n${wait}`, 'a.yaml:1:21: cluster.flags: clusterctl sets data-dir'],
  [`cluster: { procfile: Procfile, tls: true }\n${wait}`, 'a.yaml:1:1: Procfile: tls and flags need an etcd'],
  [
    'steps:\n  - do: [{ fault: kill leeder }]',
    'a.yaml:2:19: there is no process leeder (processes: etcd1, etcd2, etcd3; or leader,',
  ],
  ['steps: [{ etcdctl: put a 1; put b 2 }]', 'a.yaml:1:20: etcdctl: this step takes one command'],
  ['steps: [{ fault: replace all }]', 'a.yaml:1:18: replace does not accept the target all: name one member'],
  ['steps: [{ fault: delay 1s --member all }]', 'a.yaml:1:18: all is not an end of a link: write etcd'],
  ['steps: [{ fault: rotate-certificates }]', 'a.yaml:1:18: rotate-certificates needs certificates'],
  [`${plain}\nsteps: [{ run: a, on: majority }]`, 'a.yaml:2:19: on: this run has no etcd cluster'],
  [`cluster: { procfile: Procfile, auth: true }\n${wait}`, 'a.yaml:1:32: auth: this run has no etcd cluster'],
  ['steps: [{ fault: restore }, { fault: snapshot }]', 'a.yaml:1:18: there is no snapshot to restore'],
  [
    'load: { command: a }\nsteps: [{ fault: snapshot }, { fault: restore }]',
    'a.yaml:2:39: the history of load.command',
  ],
  [`setup: [{ fault: partition --link etcd1=etcd4 }]\n${wait}`, 'a.yaml:1:18: there is no process etcd4'],
  [
    `${wait}\nexpect: { locks: true }`,
    'a.yaml:2:11: expect.locks: the load does nothing that tests this (add locks to load)',
  ],
  [`load: { puts: 1 }\n${wait}\nexpect: { watches: true }`, 'a.yaml:3:11: expect.watches: the load does nothing'],
  [`${wait}\nexpect: { http: { http://localhost:$PORT/: 200 } }`, 'a.yaml:2:19: $PORT has no value'],
  [`run: { command: a, env: { A: $CLUSTERCTL_ENDPOINT } }\n${wait}`, 'a.yaml:1:27: $CLUSTERCTL_ENDPOINT has no value'],
  [`probes: { a: { tcp: localhost:$CLUSTERCTL_PORT_DB } }\n${wait}`, 'a.yaml:1:16: $CLUSTERCTL_PORT_DB has no value'],
  [`probes: { a: { never: panic, in: wbe } }\n${wait}`, 'a.yaml:1:34: there is no process wbe'],
  [`${plain}\nsteps: [{ fault: kill leader }]`, 'a.yaml:2:18: there is no leader, because the run has no cluster'],
  [`${plain}\nsteps: [{ wait: leader }]`, 'a.yaml:2:11: wait: this run has no etcd cluster'],
  [`${plain}\nload: { puts: 1 }\n${wait}`, 'a.yaml:2:1: load: this run has no etcd cluster'],
  [`${plain}\n${wait}\nexpect: { lostWrites: 0 }`, 'a.yaml:3:11: lostWrites: this run has no etcd cluster'],
])('reports the error in %j', async (text, beginning) => {
  expect((await lint(text)).map((line) => line.slice(0, beginning.length))).toEqual([beginning]);
});

it('knows the application, the processes of the Procfile, and their ports', async () => {
  const http = '{ http://localhost:$PORT/: 200, http://localhost:$CLUSTERCTL_PORT_WEB/: 200 }';
  const steps = 'steps: [{ fault: kill app }, { fault: kill web }, { fault: kill random }]';
  expect(await lint(`${plain}\nrun: a\n${steps}\nexpect: { http: ${http} }`)).toEqual([]);
});

it('respects command-line flags', async () => {
  const steps = 'steps: [{ fault: kill etcd5 }, { fault: kill web.2 }]';
  expect(await lint(steps, { members: 5, procfile: join(folder, 'Procfile'), formation: twoOfEach })).toEqual([]);
  expect(await lint(wait, { formation: twoOfEach })).toEqual([expect.stringContaining('-m needs a Procfile')]);
  expect(await lint(wait, { procfile: '/no/Procfile' })).toEqual([
    'a.yaml: --procfile: file /no/Procfile does not exist',
  ]);
});

it('does not validate the flags of another etcd binary', async () => {
  expect(await lint(`cluster: { flags: { of-the-future: 1 } }\n${wait}`, { etcd: process.execPath })).toEqual([]);
});

const elsewhere = (settings: string) => `cluster: { endpoints: [http://127.0.0.1:1]${settings} }`;
const watched = `${elsewhere(', faults: kubectl')}\nload: false`;

it.each([
  [
    `${elsewhere('')}\nload: false\nprobes: { fresh: { put: colour, exec: cat colour } }\n${wait}`,
    '3:25: put: this would write to a remote cluster',
  ],
  [`${elsewhere('')}\n${wait}`, '2:1: the default load would write to a remote cluster'],
  [`${watched}\nsteps: [{ wait: 1s, expect: { majority: accepts } }]`, '3:31: majority: this would write'],
  [`${elsewhere(', writePrefix: a')}\nload: { puts: 1, compactions: 1 }\n${wait}`, '2:18: load.compactions'],
  [`${watched}\nsteps: [{ random: [{ fault: pause leader }] }]`, '3:29: there is no command for pause'],
  [`${watched}\nsteps: [{ fault: compact }]`, 'takes only kill, stop, restart, pause, partition, not compact'],
  [`${watched}\nsteps: [{ fault: kill a --tear-wal }]`, 'leave out --tear-wal'],
  [`${watched}\nsteps: [{ fault: partition --halves }]`, 'use --isolate NAME'],
  [`${elsewhere(', members: 3')}\n${wait}`, 'cluster.members: does not apply to a remote cluster'],
  [`${elsewhere(', faults: swarm')}\n${wait}`, 'expected compose, kubectl or a file with commands: swarm'],
  [`${elsewhere(', cacert: none.crt')}\n${wait}`, 'none.crt: no such file'],
  [`cluster: { faults: kubectl }\n${wait}`, 'cluster.faults: applies only to a remote cluster'],
])('refuses this for a remote cluster before connecting: %s', async (text, problem) => {
  expect(await lint(text)).toEqual([expect.stringContaining(problem)]);
});

it('a local process beside a remote cluster accepts faults without commands', async () => {
  const steps = 'steps: [{ fault: throttle web 5% }, { fault: kill any-member }]';
  expect(await lint(`${elsewhere(', procfile: Procfile, faults: compose')}\nload: false\n${steps}`)).toEqual([]);
});

it.each([
  ['procfile: Procfile.two', 'disk db --full', 'disk needs the data folder of db'],
  ['procfile: Procfile.two', 'clock web --jump 1h', 'web is not an etcd member'],
  ['procfile: Procfile.two', 'loss 10% --link web=db', 'loss needs Raft messages'],
  ['procfile: Procfile.two', 'damage db --wipe', 'db is not an etcd member'],
  ['procfile: Procfile.two', 'compact', 'the run has no etcd cluster'],
  ['procfile: Procfile.two', 'restart web --etcd-version 3.7', '--etcd-version works only on bundled'],
  ['members: 3', 'partition --ring', 'a ring needs four members'],
  ['members: 3', 'rate 1K', 'rate works only on links through the relay'],
  [`etcd: ${process.execPath}`, 'partition --halves --mode drop', '--mode drop needs a bundled member'],
  [`etcd: ${process.execPath}, tls: true`, 'loss 5%', 'TLS hides the Raft messages'],
  [`etcd: ${process.execPath}, flags: { peer-auto-tls: true }`, 'loss 5%', 'TLS hides the Raft messages'],
  ['members: 1', 'heal etcd1', 'heal takes ids of faults'],
  ['members: 1', 'heal f9', 'nothing to heal'],
  ['members: 1', 'kill follower', 'no follower is running'],
  ['members: 2', 'remove etcd1', 'a quorum is 2'],
  ['fsync: false', 'kill all --lose-unsynced', 'etcd1 makes no syncs'],
  [`etcd: ${process.execPath}`, 'clock leader --jump 1h', 'clock works only on bundled'],
  [`etcd: ${process.execPath}`, 'delay 1s --messages MsgApp', '--messages needs a bundled member'],
])('with { %s }, refuses %s as the run would', async (cluster, fault, reason) => {
  expect(await lint(`cluster: { ${cluster} }\nsteps: [{ fault: ${fault} }]`)).toEqual([
    expect.stringContaining(reason),
  ]);
});

it.each([
  '{ fault: move-leader etcd1 }',
  '{ fault: partition --link leader=etcd1 }',
  '{ fault: partition --link leader=random }',
  '{ fault: partition --link used-by:web=leader }',
  '{ fault: pause leader }, { fault: resume etcd1 }',
  '{ run: clusterctl scale etcd=5 }, { fault: kill leader }',
])('accepts %s, which depends on the state of the run', async (steps) => {
  expect(await lint(`cluster: { procfile: Procfile, members: 3 }\nsteps: [${steps}]`)).toEqual([]);
});

it.each([
  ['{ fault: resume etcd1 }, { fault: pause etcd1 }', /hint: nothing to resume/],
  ['{ run: clusterctl scale etcd=5 }, { fault: kill leeder }', /hint: .*leeder.*the command in line 1/],
  ['{ run: clusterctl reload }, { fault: rate 1K }', /hint: rate works only on/],
])('warns about %s, which a command may make possible', async (steps, warning) => {
  expect(await lint(`steps: [${steps}]`)).toEqual([expect.stringMatching(warning)]);
});

it.each(['follower', 'follower:etcd', 'leader', 'random', 'all'])(
  'accepts kill %s on a remote cluster',
  async (target) => {
    expect(await lint(`${elsewhere(', faults: compose')}\nload: false\nsteps: [{ fault: kill ${target} }]`)).toEqual(
      [],
    );
  },
);

it('reports a request that would not be sent as intended', async () => {
  const action = (keys: string) => lint(`run: a\nactions: { a: { http: POST /, ${keys} } }\n${wait}`);
  expect(await action('headers: { A: $PATH, B: $CLUSTERCTL_ACTION_ID }, body: $id')).toEqual([]);
  expect(await action('headers: { A: $UNSET_TOKEN }')).toEqual([expect.stringContaining('$UNSET_TOKEN is not set')]);
  expect(await action('body: $PATH')).toEqual([]);
  await expect(action('body: { ids: [12345678901234567890] }')).rejects.toThrow('would lose digits');
});

it.each([
  ['probes: { a: { http: /, headers: { A: $UNSET_TOKEN, B: 1.10 } } }', '$UNSET_TOKEN is not set'],
  ['expect: { http: /, headers: { A: $UNSET_TOKEN } }', '$UNSET_TOKEN is not set'],
  ['steps: [{ wait: 1s, expect: { http: "/?$filter=$UNSET_TOKEN" } }]', '$UNSET_TOKEN is not set'],
  ['probes: { a: { http: /, headers: { A: $CLUSTERCTL_PORT_B } } }', '$CLUSTERCTL_PORT_B has no value'],
  [
    'actions: { a: { exec: a } }\nexpect: { exec: a $CLUSTERCTL_ACTION_ID $CLUSTERCTL_ACTION_OUTCOM $CLUSTERCTL_MINE }',
    '$CLUSTERCTL_ACTION_OUTCOM has no value',
  ],
  ['explore: { only: [dbb, app, kill leader, refuse, "localhost:1"] }', 'explore.only: dbb is not a'],
])('reports the unknown name in %s', async (text, expected) => {
  expect(await lint(`run: a\n${text}`)).toEqual([expect.stringContaining(expected)]);
});
