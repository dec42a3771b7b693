/** The built-in load for etcd, on the first cluster of a run. */

import { join } from 'node:path';
import { invariant } from '../../../base/assert.ts';
import { ok } from '../../../base/result.ts';
import { firstCluster } from '../../../run/etcd/first-cluster.ts';
import { programsFolder } from '../../../run/programs/programs.ts';
import { etcdCluster } from '../../../supervisor/config/clusters.ts';
import { removedMembers } from '../../../supervisor/observe/cluster-progress.ts';
import { chosenWriteTimeoutMs, type Written } from '../../load/chosen-writes.ts';
import type { LoadPlan } from '../../load/etcd/api.ts';
import { LoadThread } from '../../load/etcd/load-thread.ts';
import type { Visit } from '../../load/etcd/thread-protocol.ts';
import type { CheckReport } from '../../result/result.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import { historyChecks, ofOwnLoad } from '../expect/history-checks.ts';
import { loadedWriteBytesMax, MemberWrites, pendingMaxMs, probeKey } from '../expect/member-writes.ts';
import { inconclusive } from '../judge.ts';
import { withDeadline } from '../waits.ts';
import type { Load, LoadOptions } from './load.ts';

/** The timeout of the final reads if the run has already waited in vain for a recovery. */
const lastChanceMs = 5_000;

export function etcdLoad(plan: LoadPlan, { context, seed, history }: LoadOptions): Load {
  const { run } = context;
  let thread: LoadThread | undefined;
  let memberCount = 0;
  const reports: CheckReport[] = [];
  /** The writes during the current fault. A slow one still counts for a later attempt. */
  const writes = new Map<string, MemberWrites>();
  const pending = new AbortController();
  const leaves = [
    context.faults.follow({ onInjected: () => writes.clear() }),
    run.observer.follow(({ type }) => {
      if (type === 'member-started') thread?.updateEndpoints();
    }),
  ];
  /** The request goes on after `signal` has aborted, until the timeout of the load. */
  async function visit(url: string, operation: Visit['operation'], signal: AbortSignal): Promise<Written> {
    const request = async () => ok(await thread?.visit(url, operation));
    const visited = await withDeadline(chosenWriteTimeoutMs, signal, request, context.clock);
    const error = visited.ok ? (visited.value ?? null) : visited.error;
    return { acknowledged: Number(error === null), error };
  }
  return {
    groups: [etcdCluster],
    recordsPending: true,
    async start() {
      const prefix = run.remote?.prefix;
      invariant(prefix !== null, 'a load on a remote cluster has a prefix');
      const target = { ...(await firstCluster(run)), ...(prefix !== undefined && { prefix }) };
      memberCount = target.endpoints.length;
      thread = await LoadThread.start(
        { program: join(programsFolder, 'load.js'), target, plan, seed, history },
        {
          members() {
            const removed = removedMembers(run.observer.observation());
            return [...context.members].flatMap(([name, { url }]) =>
              removed.includes(name) ? [] : { name, endpoint: url },
            );
          },
          hasFaults: async () => run.faults.faults().length > 0,
        },
      );
    },
    watchWrites: () => thread?.watchWrites() ?? (() => true),
    aroundFault: ({ type }, execute) => (type === 'restore' && thread ? thread.aroundRestore(execute) : execute()),
    writeAt(member) {
      const endpoint = context.members.get(member);
      if (endpoint === undefined) return null;
      const key = `${context.prefix}${probeKey}`;
      const known = writes.getOrInsertComputed(
        member,
        () => new MemberWrites(endpoint, key, pending.signal, context.clock),
      );
      return known.attempt(pendingMaxMs).then((written) => (written.ok ? ok(key) : written));
    },
    // The key of `writeAt` is outside the history, so the load writes one of its own.
    async readAt(member, { leader }) {
      const [writeAt, readAt] = [context.members.get(leader)?.url, context.members.get(member)?.url];
      if (writeAt !== undefined && readAt !== undefined) await thread?.readAcross({ writeAt, readAt });
    },
    sendWrites(member, count, options) {
      const endpoint = context.members.get(member);
      if (endpoint === undefined) return null;
      const stopped = AbortSignal.any([options.signal, pending.signal]);
      if (options.isAlone) thread?.restUntil(options.signal);
      const writes = new MemberWrites(endpoint, `${context.prefix}${probeKey}`, stopped, context.clock);
      if (options.isBurst || plan.puts === 0) return writes.send(count, options, loadedWriteBytesMax);
      // The last write is part of the history, so that a later read is judged by it.
      return writes.send(count - 1, options).then(async (others) => {
        if (others.acknowledged < count - 1) return others;
        const last = await visit(endpoint.url, 'put', stopped);
        return { ...last, acknowledged: others.acknowledged + last.acknowledged };
      });
    },
    sendReads(member, keys, signal) {
      const url = context.members.get(member)?.url;
      return url === undefined ? null : visit(url, keys, signal);
    },
    restUntil: (signal) => thread?.restUntil(signal),
    async finish(waitedMs = 0) {
      pending.abort();
      invariant(thread !== undefined, 'a load is started before it is finished');
      // The run has failed already, and a member that is stuck would hold up the final reads for a minute.
      const giveUp = async () => {
        reports.push(inconclusive('load', 'no final reads were made, because the members have not recovered'));
        await thread?.close();
      };
      if ((context.failsFast && waitedMs > 0) || context.lostMembers.length > 0) return giveUp();
      const fromMs = context.clock.monotonicMs();
      const removed = removedMembers(run.observer.observation()).length;
      if (removed > 0) thread.updateEndpoints();
      const finishing = thread.finish().then(ok);
      const finished = await (waitedMs > 0
        ? withDeadline(lastChanceMs, null, () => finishing, context.clock)
        : finishing);
      if (!finished.ok) return giveUp();
      const regression = finished.value;
      const check = { kind: 'load', subject: 'recovery', when: { fromMs, toMs: context.clock.monotonicMs() } } as const;
      // `finish` rejects unless every member has responded.
      const coverage = [
        { what: 'responding members', phase: 'after', required: 1, seen: memberCount - removed, advice: '' },
      ] as const;
      reports.push(
        regression === null
          ? { ...check, outcome: 'passed', detail: 'every member serves requests in the end', coverage }
          : excuseMissedProgress<CheckReport>(
              { ...check, outcome: 'failed', code: 'not-recovered', detail: regression },
              context,
            ),
      );
      const { missed } = thread.tally;
      if (missed > 0)
        reports.push(
          inconclusive(
            'load',
            `${missed} operations were not started, because too many others were still pending: lower the rates`,
          ),
        );
    },
    check: (expect, counts) => [...reports, ...historyChecks(history, expect, counts).map(ofOwnLoad)],
    async close() {
      for (const leave of leaves) leave();
      pending.abort();
      await thread?.close();
    },
  };
}
