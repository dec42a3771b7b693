/** etcdctl 3.6.5 and 3.4.23 print the same for bundled members as they were recorded to print for etcd 3.6.5. */
import { describe, expect, it } from 'vitest';
import { replayCtl } from '../support/real-etcd/ctl-replay.ts';
import { debianEtcdctl, realProgram, run } from '../support/real-etcd/real-etcd.ts';

describe.each([
  ['3.6.5', realProgram('etcdctl'), 'ctl-s36-c36', {}],
  ['3.6.5 with users', realProgram('etcdctl'), 'ctl-auth-s36-c36', {}],
  ['3.4.23', debianEtcdctl(), 'ctl-s36-c34', { ETCDCTL_API: '3' }],
])('etcdctl %s', (_version, program, recording, env) => {
  it.skipIf(program === null)('prints what it printed in front of etcd 3.6.5', async () => {
    const etcdctl = {
      program: program ?? '',
      env,
      run: (args: readonly string[], input: string) => run(program ?? '', args, env, { input }),
    };
    expect(await replayCtl(recording, etcdctl)).toEqual([]);
  });
});
