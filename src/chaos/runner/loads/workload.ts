/**
 * Joins a workload to a run: finds the workload's nodes, and gives clients their way to each node, from outside or
 * inside the node's partition.
 */

import { closeSync, fstatSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { invariant } from '../../../base/assert.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { runShell } from '../../../base/shell/shell.ts';
import { isInjection } from '../../../faults/table.ts';
import { seenBy } from '../../../run/addresses/own-addresses.ts';
import { portVariables } from '../../../run/addresses/variables.ts';
import { followingEndpoints } from '../../../run/isolation/routing/etcdctl-env.ts';
import { selectorsOf } from '../../../supervisor/participant.ts';
import { addressVariables } from '../../../supervisor/process/address-variables.ts';
import { endStrays } from '../../../supervisor/process/end-strays.ts';
import { taggedEnvironment } from '../../../supervisor/process/group.ts';
import { describeExit } from '../../../supervisor/process/machine.ts';
import type { ProcessSpec } from '../../../supervisor/process/spec.ts';
import { assignedPorts } from '../../../supervisor/ready/checked-addresses.ts';
import { HttpConnection } from '../../load/workloads/http-connection.ts';
import { type ClientProgram, LineConnection } from '../../load/workloads/line-connection.ts';
import type { StoreNode, WorkloadPlan } from '../../load/workloads/plan.ts';
import type { Regression } from '../../load/workloads/survey.ts';
import { WorkloadRun } from '../../load/workloads/workload-run.ts';
import type { CheckReport } from '../../result/result.ts';
import { groupsOf } from '../../topology.ts';
import { followElections } from '../clusters/elections.ts';
import { excuseMissedProgress } from '../context/missed-progress.ts';
import { lastWords } from '../context/program.ts';
import type { StepContext } from '../context/step-context.ts';
import { historyChecks } from '../expect/history-checks.ts';
import type { Load, LoadOptions } from './load.ts';
import { withoutOldReads } from './old-reads.ts';

type Variables = Readonly<Record<string, string>>;

export function workloadLoad(plan: WorkloadPlan, { context, seed, history }: LoadOptions): Load {
  let workload: WorkloadRun | undefined;
  let recovery: readonly CheckReport[] = [];
  let hasStarted = false;
  const unsubscribe = context.faults.follow({
    onInjected({ fault }) {
      // A kill at the first write belongs to the setup: no write can be required before that kill.
      if (hasStarted) workload?.faultInjected(fault.id, fault.command);
    },
    onHealed: ({ fault }) => workload?.faultHealed(fault.id),
    onKept: ({ fault }) => workload?.retire(fault.id, fault.targets),
  });
  const groups = groupsOf(nodeSpecs(plan, context).map(({ participant }) => participant));
  const leaveElections = plan.readsInElections
    ? followElections(context, groups, (signal) => hasStarted && workload?.keepReading(signal))
    : null;
  async function create(): Promise<WorkloadRun> {
    const runningMs = () => context.stalls.runningMs();
    const nodes = await storeNodes(plan, context);
    workload = new WorkloadRun({ plan, runningMs, seed, history, failsFast: context.failsFast, nodes });
    if (context.interrupted.aborted) workload.cancel();
    context.interrupted.addEventListener('abort', () => workload?.cancel());
    return workload;
  }
  return {
    groups,
    recordsPending: true,
    async start() {
      for (const { code, text } of await (await create()).start()) context.qualify(code, text);
      hasStarted = true;
    },
    async tryWrites(members) {
      const created = await create();
      let last: Result<string, string> | null = null;
      for (const member of members) {
        last = await created.writeAt(member);
        if (last?.ok !== false) return last && ok(member);
      }
      return last;
    },
    watchWrites: () => workload?.watchWrites() ?? (() => true),
    aroundFault: (command, execute) =>
      workload && isInjection(command) ? workload.aroundInjection(execute) : execute(),
    aroundSequence: (execute) => workload?.aroundSequence(execute) ?? execute(),
    sendWrites: (member, count, options) =>
      hasStarted ? (workload?.sendWrites(member, count, options) ?? null) : null,
    sendReads: (member, keys, signal) => (hasStarted ? (workload?.sendReads(member, keys, signal) ?? null) : null),
    prepareReads: async (signal) => (hasStarted ? workload?.prepareReads(signal) : undefined),
    readerStartMs: (member) => workload?.readerStartMs(member) ?? 0,
    restUntil: (signal) => workload?.restUntil(signal),
    writeAt: (member) => (hasStarted ? (workload?.writeAt(member) ?? null) : null),
    readAt: async (member, { key }) => workload?.readAt(member, key),
    async finish(waitedMs) {
      invariant(workload !== undefined, 'a load is started before it is finished');
      const fromMs = context.clock.monotonicMs();
      const regression = await workload.finish(waitedMs);
      const report = { ...recoveryReport(regression, workload), when: { fromMs, toMs: context.clock.monotonicMs() } };
      recovery = [regression?.isTimeout ? excuseMissedProgress(report, context) : report];
    },
    check(expect) {
      // `linearizable` and `lostWrites` are part of the plan's guarantees.
      const reports = historyChecks(history, { ...expect, promises: new Map() }, workload).map((report) => {
        const advice = workload?.adviceOn(report.witness ?? []);
        return advice ? { ...report, detail: `${report.detail}; ${advice}` } : report;
      });
      return [...reports, ...recovery];
    },
    async close() {
      unsubscribe();
      leaveElections?.();
      await workload?.close();
    },
  };
}

/** Reports whether every kind of operation that succeeded before the faults has succeeded again. */
function recoveryReport(regression: Regression | null, workload: WorkloadRun): CheckReport {
  const check = { kind: 'load', subject: 'recovery' } as const;
  if (regression === null) {
    const { idleNodes } = workload;
    const detail = `every kind of operation succeeds in the end${idleNodes.length === 0 ? '' : `, but none on ${idleNodes.join(', ')}`}`;
    return { ...check, outcome: 'passed', detail, coverage: workload.recoveryCoverage() };
  }
  const { text, doubt } = regression;
  return doubt === null
    ? { ...check, outcome: 'failed', code: 'not-recovered', detail: text }
    : { ...check, outcome: 'inconclusive', code: 'undecided', detail: `${text}; but ${doubt}` };
}

function storeNodes(plan: WorkloadPlan, context: StepContext): Promise<readonly StoreNode[]> {
  const chosen = nodeSpecs(plan, context);
  if (chosen.length === 0)
    throw new Error('load.nodes matches no local process: name a cluster or processes of the Procfile');
  if (plan.from !== 'outside' && chosen.some(({ endpoint }) => endpoint !== null))
    throw new Error('load.from is not supported for etcd members: remove it');
  return Promise.all(
    chosen.map(async (node): Promise<StoreNode> => {
      const leads = () =>
        context.run.observer
          .observation()
          .processes.some(({ name, member }) => name === node.name && member?.role === 'leader');
      const store = { ...(await storeNode(node, plan, context)), leads };
      if (node.membership?.commands === undefined) return store;
      const isAbsent = () => context.faults.timeline.absent.includes(node.name);
      return { ...store, connect: (side) => withoutOldReads(store.connect(side), isAbsent) };
    }),
  );
}

function nodeSpecs(plan: WorkloadPlan, { run }: StepContext): readonly ProcessSpec[] {
  return run.supervisor.processes.map(({ spec }) => spec).filter((spec) => isNode(spec, plan));
}

function isNode(spec: ProcessSpec, { nodes }: WorkloadPlan): boolean {
  if (nodes === null) return spec.membership !== undefined;
  return selectorsOf(spec.participant).some((name) => nodes.includes(name));
}

async function storeNode(node: ProcessSpec, plan: WorkloadPlan, context: StepContext): Promise<StoreNode> {
  const { name, launcher } = node;
  const { client, workload } = plan;
  const { relay, supervisor } = context.run;
  const specs = supervisor.processes.map(({ spec }) => spec);
  const real = portVariables(specs);
  // A program under the node's own launcher needs no other addresses. Without a relay, no link has a fault.
  const isDirect = relay === null || plan.from === 'outside' || (client.type === 'program' && launcher !== undefined);
  const inside = isDirect ? real : portVariables(await seenBy(name, specs, relay));
  const own = addressVariables('NODE', node);
  // Without the tap, each process knows the other processes at ports of its own, and names those ports in its
  // redirects.
  const views = [real, ...(relay?.tap === null ? specs.map(({ env }) => env) : [])];
  const nameOf = (port: number) =>
    Object.keys(real).find((variable) => views.some((view) => view[variable] === String(port)));
  const route = (port: number, isRelayed: boolean): Result<number, string> => {
    const hosted = isRelayed ? specs.find((spec) => spec.host && assignedPorts(spec).includes(port)) : undefined;
    if (hosted !== undefined)
      return err(
        `an HTTP request cannot reach the host of ${hosted.name} from inside: use a client program, or from: outside`,
      );
    const variable = nameOf(port);
    if (variable !== undefined) return ok(Number((isRelayed ? inside : real)[variable]));
    return isRelayed
      ? err(`a request to port ${port} would bypass the partition: declare the port under ports in clusterctl.yaml`)
      : ok(port);
  };
  return {
    name,
    isMember: node.participant.declared !== undefined,
    connect(side) {
      if (client.type === 'program') {
        const way = side === 'inside' ? { launcher, env: { ...inside, ...own } } : { launcher: undefined, env: own };
        return new LineConnection(startClient(client.command, name, way, context));
      }
      const variables = { ...context.place.variables, ...own };
      const isRelayed = side === 'inside' && !isDirect;
      return new HttpConnection({ ...client, workload, variables, route: (port) => route(port, isRelayed) });
    },
  };
}

/**
 * Starts a client program. Under a node's launcher, the tap takes the program's connections for connections of that
 * node.
 */
function startClient(
  command: string,
  node: string,
  way: { readonly launcher: readonly string[] | undefined; readonly env: Variables },
  { place, run, assertions }: StepContext,
): ClientProgram {
  const tag = run.supervisor.newTag();
  const log = join(place.logs, `client-of-${node}.log`);
  const errors = openSync(log, 'a');
  const logStart = fstatSync(errors).size;
  const shared = run.sharedEnvironment(place.variables);
  const shell = runShell(way.launcher === undefined ? command : 'exec "$@"', {
    cwd: place.cwd,
    env: taggedEnvironment(
      {
        PYTHONUNBUFFERED: '1',
        ...shared,
        ...assertions.open(`client-of-${node}`, tag),
        ...followingEndpoints(shared, way.env),
      },
      tag,
    ),
    stdio: ['pipe', 'pipe', errors],
    launcher: way.launcher === undefined ? run.commandLauncher : undefined,
    args: way.launcher === undefined ? [] : ['sh', ...way.launcher, '/bin/sh', 'sh', '-c', command],
  });
  closeSync(errors);
  const { stdin: input, stdout: output } = shell.child;
  invariant(input !== null && output !== null, 'a client has pipes');
  const closed = new Promise((resolve) => output.once('close', resolve));
  const ended = Promise.all([shell.exited, closed]).then(([exit]) =>
    [`${command} ${describeExit(exit)}`, lastWords({ log, logStart })].filter(Boolean).join(': '),
  );
  const kill = async () => {
    shell.kill('SIGKILL');
    await endStrays(tag, 0, AbortSignal.abort());
    output.destroy();
    await ended;
    assertions.finish(tag);
  };
  return { input, output, ended, kill };
}
