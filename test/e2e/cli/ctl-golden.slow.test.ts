/** The bundled etcdctl prints the same for bundled members as the real one was recorded to print for etcd 3.6.5. */
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { etcdctl } from '../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { replayCtl } from '../../support/real-etcd/ctl-replay.ts';
import { runTool } from '../../support/real-etcd/tool-host.ts';

it.each(['ctl-s36-c36', 'ctl-auth-s36-c36'])('etcdctl prints what is recorded in %s', async (recording) => {
  const program = resolve(import.meta.dirname, '../../../dist/shims/etcdctl');
  const run = (args: readonly string[], input: string) => runTool(etcdctl, args, { input });
  expect(await replayCtl(recording, { program, env: {}, run })).toEqual([]);
});
