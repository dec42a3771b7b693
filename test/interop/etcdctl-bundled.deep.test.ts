/** The bundled etcdctl prints what the real one prints, ends as it ends and complains as it does, on real and on bundled members. */

import { type ChildProcess, spawn } from 'node:child_process';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { nameOf } from '../../src/base/cobra/command.ts';
import { etcdctl } from '../../src/cli/etcd-tools/etcdctl/commands.ts';
import { defaultRelease } from '../../src/etcd/releases.ts';
import { untilStorageVersion } from '../support/clients/calls.ts';
import { TestClient } from '../support/clients/client.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { type Nobody, nobodyListens } from '../support/machine/nobody.ts';
import { freePorts } from '../support/machine/ports.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import {
  compare,
  ctlFormats,
  inAllFormats,
  outputs,
  realEtcd,
  realEtcdctl,
  type Step,
} from '../support/real-etcd/ctl-compare.ts';
import { helpLayout } from '../support/real-etcd/ctl-output.ts';
import { run } from '../support/real-etcd/real-etcd.ts';
import { runTool } from '../support/real-etcd/tool-host.ts';

const txn = (input: string, format = 'simple'): Step => ({ line: `txn -w ${format}`, input });
/** With `both`, a member must respond within the timeout, also on a busy machine. */
const from = (asks: 'nobody' | 'both', line: string): Step => ({
  line: `${line} --command-timeout=${asks === 'both' ? '2s' : '200ms'}`,
  asks,
});

/** Ordered, because each command finds what those before it have left. */
const keys: readonly (string | Step)[] = [
  'version',
  ...['put foo bar', 'put foo bar2 --prev-kv', 'put k1 v1', 'put k2 v2', 'put k3 v3', 'put dash -- -v'],
  ...[...inAllFormats('get foo'), ...inAllFormats('put foo v --prev-kv'), ...inAllFormats('get foo --hex')],
  { line: 'put stdin', input: 'two\nlines\n' },
  ...['get k1 k3', 'get --prefix k --limit 2 -w json', 'get --prefix k --count-only', 'get --from-key k2 --keys-only'],
  ...['get  --prefix --print-value-only', 'get foo --rev=2', 'get foo --rev=999', 'get k --prefix --order descend'],
  ...[
    'get',
    'get a b --prefix',
    'get a --prefix --from-key',
    'get k --order x',
    'get k --sort-by x',
    'get k --limit x',
  ],
  ...['get k --consistency x', 'get k --min-mod-rev 5 --max-mod-rev 3', 'get k --bogus', 'get k -x', 'get k -w'],
  ...['put', 'put a', 'put a b --ignore-value', 'put new --ignore-value', 'put a b --lease=beef', 'put a b --lease=zz'],
  ...['put  v', 'ge foo', 'gett foo', 'bogus', 'member bogus', '-w json get foo'],
  ...[...inAllFormats('del --prefix k --prev-kv'), 'del a b --range', 'del a b --from-key', 'del', 'del a b c'],
  'put t 1',
  ...ctlFormats.map((format) => txn('val("t") = "1"\n\nput t 1\nget t\ndel none\n\nget t\n\n', format)),
  { line: 'txn -i', input: 'mod("t") > "0"\nver("t") != "9"\n\nput t "a \\"word\\" \\x00"\n\nput t no\n\n' },
  ...['', 'foo\n', 'foo("t") = "1"\n', 'mod("t") = "x"\n', 'mod(t) = "1"\n', 'mod("t") =\n', '\nput a\n'].map((input) =>
    txn(input),
  ),
  ...['\nfoo a b\n', '\nget a b --prefix\n', '\nput a 1\nput a 2\n\n\n', '\n\n\n'].map((input) => txn(input)),
  ...['get t', 'get t -w fields', 'compaction 99999', 'compaction 5', 'compaction 5', 'compaction 7 --physical'],
  ...['compaction', 'compaction x', 'get foo --rev=3', 'endpoint hashkv', 'endpoint hashkv --rev 7 -w json'],
  ...['endpoint hashkv -w fields', 'endpoint health', 'endpoint health --cluster -w json', 'endpoint health -w yaml'],
  ...[...inAllFormats('member list'), 'member list --hex', 'member list --hex -w json', 'member add', 'member add a'],
  ...['member add a --peer-urls x', 'member remove zz', 'member remove abc', 'member update abc', 'member promote abc'],
  ...[
    ...inAllFormats('alarm list'),
    'alarm disarm',
    'alarm list x',
    'move-leader',
    'move-leader zz',
    'move-leader abc',
  ],
  ...['defrag --cluster', 'downgrade validate', 'downgrade validate 3.5', 'downgrade validate 3.4 -w json'],
  ...['lease grant 60', 'put l1 v --lease=LEASE', ...inAllFormats('lease timetolive LEASE')],
  ...['lease timetolive LEASE --keys', ...inAllFormats('lease keep-alive --once LEASE'), ...inAllFormats('lease list')],
  ...['get l1 -w fields --hex', 'lease revoke LEASE -w fields', 'lease revoke LEASE', 'lease timetolive LEASE'],
  ...[
    'lease keep-alive --once LEASE',
    'lease keep-alive LEASE',
    'lease grant 60 -w json',
    'lease revoke LEASE -w protobuf',
  ],
  ...['lease grant abc', 'lease grant', 'lease revoke zz', 'lease timetolive', 'lease grant 99999999999'],
  ...[
    'watch',
    'watch a b --prefix',
    'watch a --',
    'watch t --rev=2',
    'watch t --rev=2 -w json',
    'watch t --rev=2 -w fields',
  ],
  { line: 'watch b', env: { ETCDCTL_WATCH_KEY: 'a' } },
  { line: 'watch', env: { ETCDCTL_WATCH_RANGE_END: 'a' } },
  ...['', 'foo\n', 'watch\n', '\n', 'watch a b --prefix\n', 'watch a --foo\n'].map((input) => ({
    line: 'watch -i',
    input,
  })),
  ...['lock l true', 'lock l false', 'lock', 'elect', 'elect e', 'elect e b -l'],
  ...['make-mirror', 'snapshot save', 'snapshot save /nowhere/x', 'check perf --load x', 'check datascale --prefix t'],
  ...['completion', 'completion x'],
  { line: 'get foo', env: { ETCDCTL_WRITE_OUT: 'json', ETCDCTL_BOGUS: '1' } },
  { line: 'get foo --hex', env: { ETCDCTL_HEX: 'true' } },
  ...[
    'get a --cert ',
    'get a --cert x',
    'get a --cert x --key y',
    'get a --cacert /nowhere/ca.crt',
    'get a --max-recv-bytes=5',
  ],
  ...['put a bbbbbbbbbbbbbbbbbbbbbbb --max-request-bytes=20', 'get a --max-recv-bytes=5 --max-request-bytes=7'],
  ...['get a', 'put a b', 'endpoint status', 'endpoint health', 'defrag', 'lease grant 5', 'alarm list'].map((line) =>
    from('nobody', line),
  ),
  ...['get a', 'endpoint health', 'snapshot save x'].map((line) => from('both', line)),
];

const users: readonly (string | Step)[] = [
  ...[
    'auth status',
    'auth enable',
    'user add root:pw',
    'user add ann:a',
    'user add bob --no-password',
    'user add ann:b',
  ],
  { line: 'user add eve', input: 'a\na\n' },
  { line: 'user add tom', input: 'a\nb\n' },
  { line: 'user add tom', input: '\n' },
  { line: 'user add tom --interactive=false', input: 'secret\n' },
  ...[
    'user add',
    'user add :x',
    'user get ann',
    'user get none',
    ...inAllFormats('user list'),
    'role add r',
    'role add r',
  ],
  ...[
    'role grant-permission r readwrite foo',
    'role grant-permission r read a c',
    'role grant-permission r write p --prefix',
  ],
  ...[
    'role grant-permission r read q --from-key',
    'role grant-permission r read  --prefix',
    'role grant-permission r x foo',
  ],
  ...['role grant-permission r read a b --prefix', 'role grant-permission r read a --prefix --from-key'],
  ...[...inAllFormats('role get r'), 'role get root', 'role get none', ...inAllFormats('role list')],
  ...['role revoke-permission r a c', 'role revoke-permission r  --prefix', 'role revoke-permission r none'],
  ...['user grant-role ann r', 'user grant-role ann none', 'user get ann --detail', 'user revoke-role bob r'],
  { line: 'user passwd ann --interactive=false', input: 'b\n' },
  ...[
    'user delete eve',
    'user delete eve',
    'role add gone',
    'role delete gone',
    'role delete gone',
    'put foo 1',
    'put secret 1',
    'auth enable',
    'auth enable',
    'get foo',
  ],
  ...['get foo --user ann:b', 'get secret --user ann:b', 'get foo --user ann:a', 'get foo --user ann --password b'],
  { line: 'get foo --user ann', input: 'b\n' },
  { line: 'get foo', env: { ETCDCTL_USER: 'ann:b' } },
  ...['endpoint health', 'endpoint health --user ann:b', 'endpoint health --user ann:a', 'endpoint status', 'defrag'],
  ...['watch foo', 'lock l true', 'user get ann --user ann:b', 'user delete root --user root:pw'],
  ...['auth disable', 'auth disable --user root:pw', 'auth status'],
];

let nobody: Nobody;
beforeAll(async () => {
  nobody = await nobodyListens();
});
afterAll(() => nobody.remove());

describe.skipIf(realEtcdctl === '' || realEtcd === '')(
  'both etcdctls print the same on real and on bundled members',
  () => {
    it.each([
      ['keys', keys],
      ['users', users],
    ])('for %s', async (_what, steps) => {
      // The same ports and the same token give the same ids.
      const ports = await freePorts(2);
      const differences = await compare(steps, async (etcdctl, binary) => {
        await using member = await TestMember.create({ binary, ports, flags: ['--bcrypt-cost=4'] });
        await member.start().ready;
        await untilStorageVersion([member], '3.6.0');
        return await outputs(steps, etcdctl, [member.endpoint], nobody);
      });
      expect(differences).toEqual([]);
    });
  },
);

it.skipIf(realEtcdctl === '')('the help of every command has the same layout', async () => {
  const commands = etcdctl(defaultRelease).root.commands.flatMap((command) => [
    nameOf(command),
    ...command.commands.map((below) => `${nameOf(command)} ${nameOf(below)}`),
  ]);
  for (const command of ['', ...commands]) {
    const words = `${command} --help`.trim().split(' ');
    const [expected, seen] = await Promise.all([run(realEtcdctl, words), runTool(etcdctl, words)]);
    expect(helpLayout(seen.stdout)).toBe(helpLayout(expected.stdout));
  }
});

describe.skipIf(realEtcdctl === '' || realEtcd === '')('make-mirror', () => {
  it('copies what was there, and then every change, whoever runs it', async () => {
    const clusters = await Promise.all([realEtcd, 'bundled'].map((etcd) => startCluster({ members: 1, etcd })));
    const clients = clusters.map((cluster) => new TestClient(cluster.endpoints[0] ?? ''));
    const mirrors: ChildProcess[] = [];
    const copyFrom = async (program: string, from: number, name: string): Promise<void> => {
      const [source, target] = [clients[from], clients[1 - from]];
      const keys = { key: Buffer.from(`${name}/`), range_end: Buffer.from(`${name}0`) };
      const copied = async () => {
        const outcome = await target?.call('etcdserverpb.KV/Range', keys);
        const { kvs } = outcome?.ok ? (outcome.answer as { kvs: { key: Buffer; value: Buffer }[] }) : { kvs: [] };
        return kvs.map(({ key, value }) => `${key}=${value}`);
      };
      await source?.put(`${name}/old`, '1');
      const words = [`--endpoints=${clusters[from]?.endpoints}`, 'make-mirror', '--prefix', `${name}/`];
      mirrors.push(
        spawn(program, [...words, new URL(clusters[1 - from]?.endpoints[0] ?? '').host], { stdio: 'ignore' }),
      );
      await expect.poll(copied, { timeout: 20_000 }).toEqual([`${name}/old=1`]);
      await source?.put(`${name}/new`, '2');
      await source?.call('etcdserverpb.KV/DeleteRange', { key: Buffer.from(`${name}/old`) });
      await expect.poll(copied, { timeout: 20_000 }).toEqual([`${name}/new=2`]);
    };
    try {
      const programs = [realEtcdctl, join(dirname(bundledEtcd), 'etcdctl')];
      await Promise.all(programs.flatMap((program, i) => [0, 1].map((from) => copyFrom(program, from, `${i}${from}`))));
    } finally {
      for (const mirror of mirrors) mirror.kill('SIGKILL');
      for (const client of clients) client.close();
      await Promise.all(clusters.map((cluster) => cluster.close()));
    }
  });
});
