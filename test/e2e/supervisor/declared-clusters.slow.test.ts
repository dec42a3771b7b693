/** Clusters that clusterctl.yaml declares, from the command line to the evidence of a scenario. Each member has its role in a file. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { project } from '../supervisor-project.ts';

const here = project();
const etcd = fileURLToPath(new URL('../../../dist/shims/etcd', import.meta.url));

const files = {
  Procfile: ['a', 'b', 'c'].map((name) => `${name}: exec sleep 1000\n`).join(''),
  'clusterctl.yaml':
    'clusters: { db: { members: [a, b, c], exec: cat $(basename $CLUSTERCTL_PROCESS .1).role, leader: primary } }',
  'a.role': 'primary',
  'b.role': 'replica',
  'c.role': 'replica',
};

async function output(...words: string[]): Promise<string> {
  const [stdout, stderr, code] = await here.command(...words);
  expect(code, stderr).toBe(0);
  return stdout;
}

it('means the declared cluster by leader, and the etcd beside it by leader:etcd', async () => {
  here.write({ ...files, Procfile: `${files.Procfile}etcd: etcd\n` });
  here.run('start', '-m', 'all=1', '--set-ports=false', '--etcd', etcd);
  await output('wait', '--for=caught-up', '--timeout', '40s');
  expect(await output('fault', 'pause', 'leader:etcd')).toContain('etcd');
  await output('wait', '--for=leader', '--timeout', '20s', 'db');
  await output('fault', 'heal', '--all');
  expect((await here.command('fault', 'defrag', 'leader'))[1]).toContain('a.1 is not an etcd member');
  expect(await output('fault', 'kill', 'leader')).toContain('a.1 is killed');
  const [, why] = await here.command('wait', '--for=new-leader', '--timeout', '200ms');
  expect(why).toContain('db has no leader (a.1: stopped; b.1: follower; c.1: follower)');
  here.write({ 'b.role': 'primary' });
  await output('wait', '--for=new-leader', '--timeout', '20s');
  await output('fault', 'heal', '--all');
  await until(async () => (await output('status', '--cluster')).includes('a.1 and b.1 both claim to lead'), {
    everyMs: 100,
  });
  expect(await output('timeline')).toMatch(/b.1 leads in place of a.1, after .* without a leader/);
}, 180_000);

it('follows the lines of a log, and a reload that declares the cluster', async () => {
  here.write({ Procfile: 'a: while sleep 0.1; do echo won term 3; done\nb: exec sleep 1000\n' });
  here.run('start', '--set-ports=false');
  await output('wait', '--timeout', '20s');
  expect((await here.command('wait', '--for=leader'))[1]).toContain('`clusters` in clusterctl.yaml');
  here.write({
    'clusterctl.yaml':
      "clusters: { raft: { members: [a, b], log: { leader: 'won term (?<term>\\d+)', follower: lost } } }",
  });
  await output('run', 'reload');
  await output('wait', '--for=leader', '--timeout', '20s');
  expect(await output('status', '--cluster')).toMatch(/^a +leader +3 +a +raft\nb +follower +- +a +raft$/m);
});

it('fails a scenario that forbids two leaders, and shows them in the report and the replay', async () => {
  const shown = `"${process.execPath}" -e "setInterval(() => /two[-]leaders/.test(require('fs').readFileSync('out/recording.jsonl')) && process.exit(), 50)"`;
  const steps = [{ run: 'echo primary > b.role' }, { run: shown }, { run: 'echo replica > a.role' }];
  const expected = { oneLeader: 'always', leaderless: '< 1m' };
  here.write({
    ...files,
    'split.yaml': JSON.stringify({ cluster: { procfile: 'Procfile' }, steps, expect: expected }),
  });
  const [stdout, , code] = await here.command('chaos', 'run', 'split.yaml', '--report', 'out');
  expect(stdout).toContain('a and b claimed to lead at the same time');
  expect(code).not.toBe(0);
  expect(readFileSync(join(here.cwd, 'out/report.html'), 'utf8')).toContain('a and b claimed to lead together for');
  expect(await output('replay', 'out/recording.jsonl')).toMatch(/a and b both claim to lead.*b leads in place of a/s);
});

it('changes members with the commands of the cluster, and names one that an interrupted run leaves removed', async () => {
  const commands = [
    'remove: echo remove $MEMBER at $NODE >> calls',
    'add: echo add $MEMBER at $NODE >> calls',
    'moveLeader: "echo replica > $NODE.role; echo primary > $MEMBER.role"',
  ];
  here.write({
    ...files,
    'clusterctl.yaml': files['clusterctl.yaml'].replace('primary', () => `primary, ${commands.join(', ')}`),
  });
  const first = here.run('start', '--set-ports=false');
  await output('wait', '--for=caught-up', '--timeout', '20s');
  expect(await output('fault', 'move-leader', 'c')).toContain('a hands leadership to c');
  await output('fault', 'remove', 'b');
  await output('run', 'stop-all');
  const advice = /b may be missing from its cluster.* clusterctl fault replace b/;
  await until(() => advice.test(first.stderr));
  await first.ended;
  const second = here.run('start', '--set-ports=false');
  await until(() => advice.test(second.stderr));
  await output('wait', '--for=caught-up', '--timeout', '20s');
  await output('fault', 'replace', 'b');
  expect(readFileSync(join(here.cwd, 'calls'), 'utf8')).toBe('remove b at c\nremove b at c\nadd b at c\n');
  expect(existsSync(join(here.cwd, '.clusterctl/b.missing'))).toBe(false);
});

it('does not call everything healed if an interrupted scenario leaves a member removed', async () => {
  const commands = 'remove: "true", add: touch adding; sleep 1000';
  here.write({
    ...files,
    'clusterctl.yaml': files['clusterctl.yaml'].replace('primary', `primary, ${commands}`),
    's.yaml': 'cluster: { procfile: Procfile }\nsteps: [{ fault: replace b }]',
  });
  const run = here.run('chaos', 'run', 's.yaml');
  await until(() => existsSync(join(here.cwd, 'adding')));
  run.child.kill('SIGINT');
  expect((await run.ended).code).toBe(130);
  expect(run.stderr).toMatch(/b(\.1)? may be missing from its cluster.* or add it yourself\n.*interrupted\n$/);
});
