/** The built-in load for etcd, on the first cluster of a run. */
import { join } from 'node:path';
import { invariant } from '../../../base/assert.ts';
import { firstCluster } from '../../../run/first-cluster.ts';
import { programsFolder } from '../../../run/programs.ts';
import type { LoadPlan } from '../../load/etcd/api.ts';
import { LoadThread } from '../../load/etcd/load-thread.ts';
import { historyChecks } from '../history-checks.ts';
import { inconclusive } from '../judge.ts';
import type { Load, LoadOptions } from './load.ts';

export function etcdLoad(plan: LoadPlan, { context, seed, history }: LoadOptions): Load {
  const { run } = context;
  let thread: LoadThread | undefined;
  const unsubscribe = run.observer.follow(({ type }) => {
    if (type === 'member-started') thread?.updateEndpoints();
  });
  return {
    async start() {
      const prefix = run.remote?.prefix;
      invariant(prefix !== null, 'a load on a remote cluster has a prefix');
      const target = { ...(await firstCluster(run)), ...(prefix !== undefined && { prefix }) };
      thread = await LoadThread.start(
        { program: join(programsFolder, 'load.js'), target, plan, seed, history },
        {
          members: () => [...context.members].map(([name, { url }]) => ({ name, endpoint: url })),
          hasFaults: async () => run.faults.faults().length > 0,
        },
      );
    },
    aroundFault: ({ type }, execute) => (type === 'restore' && thread ? thread.aroundRestore(execute) : execute()),
    finish: async () => thread?.finish(),
    check(expect) {
      const missed = thread?.tally.missed ?? 0;
      const detail = `${missed} operations were not started, because too many others had no answer yet: lower the rates`;
      return [...(missed > 0 ? [inconclusive('load', detail)] : []), ...historyChecks(history, expect)];
    },
    async close() {
      unsubscribe();
      await thread?.close();
    },
  };
}
