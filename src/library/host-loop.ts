/** Runs clusters for another program (`host-process.ts`), one after the other, and ends with that program. */

import { resolve } from 'node:path';
import { extraCaVariable, extraCaVariableAside } from '../base/extra-ca-variable.ts';
import { forgetNamedPipes } from '../base/files/piped-files.ts';
import type { StartInProcess } from '../base/in-process.ts';
import { isQualifier, type Notice, noticeText } from '../base/notices/notice.ts';
import type { Qualifier } from '../base/notices/qualifier.ts';
import { err, ok, type Result } from '../base/result.ts';
import { listed } from '../base/text/english.ts';
import { plainText } from '../base/text/plain-text.ts';
import { historyClock } from '../chaos/clock.ts';
import { TestJudge } from '../chaos/runner/test-judge.ts';
import { testEndpoint } from '../run/addresses/own-addresses.ts';
import { besideRunEnv } from '../run/addresses/variables.ts';
import { firstCluster } from '../run/etcd/first-cluster.ts';
import { etcdOptionOf } from '../run/etcd/process-endpoint.ts';
import type { Resets } from '../run/etcd/reset.ts';
import { notRestorable, restoreMembers } from '../run/etcd/snapshot.ts';
import { closeQuickly, withHeadlessRun } from '../run/headless.ts';
import { untilReady } from '../run/processes/ready.ts';
import type { Run } from '../run/run.ts';
import { keptCertificates } from '../run/state/certificates.ts';
import { controlFolder, socketPath } from '../supervisor/control/path.ts';
import { runsEtcdMember } from '../supervisor/etcd/endpoint.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';
import type { ClusterErrorCode } from './api.ts';
import type { ClusterRequest, HostMember, HostQuery, HostReady, HostReply, HostRequest } from './host-protocol.ts';
import { SummaryRecorder } from './summary-recorder.ts';

/** Makes this process a host. `inProcess` starts members as objects; with null the members are processes. */
export function runHost(inProcess: StartInProcess | null): void {
  // When the terminal is closed, the program decides whether to end, and its clusters follow.
  process.on('SIGHUP', () => {});
  const extraCa = process.env[extraCaVariableAside];
  delete process.env[extraCaVariableAside];
  if (extraCa !== undefined) process.env[extraCaVariable] = extraCa;
  hostAll(inProcess).then((code) => process.exit(code), crash);
}

/** Ends the host because of a bug. The program gets the stack with its next error. */
export function crash(error: unknown): never {
  report(String(error instanceof Error ? error.stack : error));
  process.exit(1);
}

/** Runs each cluster that the program asks for. Resolves to the exit code when there is nothing more to do. */
async function hostAll(inProcess: StartInProcess | null): Promise<number> {
  let openMembers = 0;
  const counted =
    (start: StartInProcess): StartInProcess =>
    (call) => {
      const member = start(call);
      openMembers++;
      void member.ended.then(() => openMembers--);
      return member;
    };
  for (let next = nextRequest(); ;) {
    const request = await next;
    if (request === 'gone') return 0;
    if (request.type !== 'start') throw new Error(`there is no cluster to ${request.type}`);
    const end = await host(request, inProcess && counted(inProcess));
    // Only the end of this process takes the ports and files away from a member that hangs.
    if (end.type === 'over' || (end.type === 'closed' && openMembers > 0)) return 0;
    // The program sends its next request only after reading this reply.
    next = nextRequest();
    await answer(end);
    if (end.type === 'failed') return 1;
  }
}

/**
 * Resolves to the next request, unless `signal` aborts first. Must be called before the program can send the request. `gone`: the program
 * has ended.
 */
function nextRequest(signal?: AbortSignal): Promise<HostRequest | 'gone'> {
  return new Promise((resolve) => {
    const leave = () => process.off('message', onMessage).off('disconnect', onMessage);
    const onMessage = (message: unknown = 'gone') => {
      if (isQuery(message)) return;
      leave();
      resolve(message as HostRequest | 'gone'); // sent by our own library
    };
    if (!process.connected) return resolve('gone');
    process.on('message', onMessage).on('disconnect', onMessage);
    signal?.addEventListener('abort', leave);
  });
}

/** Resolves to the result of the work, or to what the program does before there is a result. */
function unlessInterrupted<T>(work: Promise<T>): Promise<T | HostRequest | 'gone'> {
  const listening = new AbortController();
  return Promise.race([work, nextRequest(listening.signal)]).finally(() => listening.abort());
}

/** `over`: the program is gone, or all processes have ended by themselves. */
type HostEnd = Extract<HostReply, { readonly type: 'failed' | 'closed' }> | { readonly type: 'over' };

/** Runs a cluster until it ends, and resolves to the reason why the cluster ended. */
async function host(request: ClusterRequest, inProcess: StartInProcess | null): Promise<HostEnd> {
  /** The qualifiers that the program has not been told yet. */
  const qualifiers: Qualifier[] = [];
  const onNotice = (notice: Notice) => {
    if (isQualifier(notice))
      qualifiers.push({ ...notice, text: plainText(notice.text), place: notice.place && plainText(notice.place) });
    report(notice);
  };
  forgetNamedPipes();
  const wanted = { ...request.cluster, ...(inProcess !== null && { inProcess }) };
  const ran = await withHeadlessRun(wanted, onNotice, async (run, { folders, stateDir }): Promise<HostEnd> => {
    const stop = (signal: NodeJS.Signals) => run.stop(signal === 'SIGINT' ? signal : 'SIGTERM');
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGQUIT']) process.on(signal, stop);
    const summary = new SummaryRecorder(run);
    const stopQueries = serveQueries(run, summary, qualifiers);
    try {
      run.supervisor.ownFolders(folders);
      const ready = await unlessInterrupted(becomeReady(run, request, stateDir));
      if (ready === 'gone' || 'type' in ready) return { type: 'over' };
      if (!ready.ok) return { type: 'failed', code: ready.error };
      return await serve(run, summary, { ...ready.value, qualifiers: qualifiers.splice(0) });
    } finally {
      stopQueries();
      summary.close();
      // A program that is blocked reads no message, and must not delay the end of the processes.
      const sent = answer({ type: 'summary', text: summary.text(), isRefused: run.refusal !== null });
      await closeQuickly(run, isRealEtcd);
      for (const signal of ['SIGINT', 'SIGTERM', 'SIGQUIT']) process.off(signal, stop);
      await sent;
    }
  });
  return ran.ok ? ran.value : { type: 'failed', code: 'not-ready' };
}

/** Answers queries until the returned function is called. Each reply to `judge` also empties `ofRun`. */
function serveQueries(run: Run, summary: SummaryRecorder, ofRun: Qualifier[]): () => void {
  const judge = new TestJudge(run, historyClock, 'summary() has its last lines');
  const replyTo = async (query: HostQuery): Promise<HostReply> => {
    if (query.type === 'summary') return { type: 'summary', text: summary.text() };
    if (query.type === 'members') return { type: 'members', id: query.id, members: await membersOf(run) };
    if (query.type === 'gaps') return { type: 'gaps', id: query.id, verdict: judge.judgeGaps(query.load) };
    if (query.event.type.startsWith('load-')) run.hasCallerLoad = query.event.type === 'load-starts';
    if (query.event.type === 'ended') await run.lookForHarm('after');
    const found = await judge.judge(query.event);
    return { type: 'judged', id: query.id, qualifiers: [...ofRun.splice(0), ...found] };
  };
  const onMessage = (message: unknown) => {
    if (isQuery(message)) replyTo(message).then(answer).catch(crash);
  };
  process.on('message', onMessage);
  return () => {
    process.off('message', onMessage);
    judge.close();
  };
}

function isQuery(message: unknown): message is HostQuery {
  return (
    typeof message === 'object' &&
    message !== null &&
    'type' in message &&
    (message.type === 'judge' || message.type === 'gaps' || message.type === 'members' || message.type === 'summary')
  );
}

/**
 * Says that the cluster is ready, and resets the cluster whenever the program asks. Resolves when the cluster is to be
 * closed.
 */
async function serve(run: Run, summary: SummaryRecorder, ready: HostReady): Promise<HostEnd> {
  const ended = run.ended.then(() => 'gone' as const);
  const first = run.supervisor.processes.map(({ spec }) => spec);
  let resets: Resets | null = null;
  try {
    for (let reply: HostReply = ready; ;) {
      const next = Promise.race([nextRequest(), ended]);
      await answer(reply);
      const request = await next;
      if (request === 'gone') return { type: 'over' };
      if (request.type !== 'reset') return { type: 'closed' };
      summary.noteReset();
      resets ??= new (await import('../run/etcd/reset.ts')).Resets(run, first);
      // The program may close the cluster instead of waiting for the answer.
      const done = await unlessInterrupted(resets.reset(request));
      if (done === 'gone') return { type: 'over' };
      if ('type' in done) return { type: 'closed' };
      reply = { type: 'reset', problem: done.ok ? null : done.error, members: await membersOf(run) };
    }
  } finally {
    resets?.close();
  }
}

/**
 * Whether the process is a member that is not bundled. A script that runs a member does not count, because the script
 * may have something to clean up.
 */
function isRealEtcd({ command, adminSocket }: ProcessSpec): boolean {
  return runsEtcdMember(command) && adminSocket === null;
}

/** Starts the run, and resolves when everything is ready. */
async function becomeReady(
  run: Run,
  { snapshot, readyWithinMs, callerEnv }: ClusterRequest,
  stateDir: string,
): Promise<Result<Omit<HostReady, 'qualifiers'>, ClusterErrorCode>> {
  const replaced = run.isolation.replacedVariablesIn(callerEnv);
  if (replaced.length > 0) {
    report(splitTestText(replaced));
    return err('not-ready');
  }
  const specs = run.supervisor.processes.map(({ spec }) => spec);
  const restored = snapshot === null ? ok(undefined) : await restoreMembers(specs, snapshot);
  if (!restored.ok && restored.error.type === 'data') {
    report(`${stateDir} has data already: leave out snapshot, or choose another stateDir (${restored.error.text})`);
    return err('not-ready');
  }
  if (!restored.ok) {
    report(notRestorable(snapshot ?? '', restored.error.text));
    return err('bad-snapshot');
  }
  await run.isolation.watchDevelopment('test', null);
  await run.start();
  const ready = await untilReady(run, readyWithinMs);
  await run.lookForHarm('before');
  if (!ready.ok) run.explainFailure();
  if (!ready.ok) report(`${ready.error.reason}\n${ready.error.words}`);
  else if (run.hasControl && run.refusal === null) return ok(await readyMessage(run, stateDir));
  return err('not-ready');
}

/** It has no values, which may hold passwords. */
function splitTestText(variables: readonly string[]): string {
  const [first] = variables;
  return [
    `${listed(variables, 'and')} of this program ${variables.length === 1 ? 'names' : 'name'} development's data, whereas the cluster's processes get their own`,
    `  So the test would check and clean your development database. Take the address from the cluster, as in cluster.env.${first},`,
    '  and say so with the option usesClusterEnv: true. Or run the whole test under clusterctl test, without the option procfile.',
  ].join('\n');
}

async function readyMessage(run: Run, stateDir: string): Promise<Omit<HostReady, 'qualifiers'>> {
  const folder = controlFolder();
  const specs = run.supervisor.processes.map(({ spec }) => spec);
  const tls = keptCertificates(stateDir)?.client ?? null;
  return {
    type: 'ready',
    stateDir,
    control: folder.ok ? socketPath(folder.value, run.source) : '',
    members: await membersOf(run),
    load: await firstCluster(run),
    tls,
    variables: { ...besideRunEnv(specs, stateDir), ...run.isolation.callerEnvironment() },
  };
}

async function membersOf({ supervisor, relay }: Run): Promise<readonly HostMember[]> {
  const members = supervisor.processes.map(async ({ spec }) => {
    if (spec.endpoint === null) return [];
    const [name, directEndpoint] = [spec.name, spec.endpoint.url];
    const endpoint = await testEndpoint(name, directEndpoint, relay);
    return [{ name, endpoint, directEndpoint, dataDir: await dataDirOf(spec) }];
  });
  return (await Promise.all(members)).flat();
}

/** Resolves to null if the data folder is not known, as for an etcd that a script starts. */
async function dataDirOf(spec: ProcessSpec): Promise<string | null> {
  if (!runsEtcdMember(spec.command)) return null;
  const given = (await etcdOptionOf(spec))('data-dir');
  // The shell may work out the path, as in $(pwd)/data.
  return !given || /[$`]/.test(given) ? null : resolve(spec.cwd, given);
}

/** Resolves when the program has the reply, or is gone. */
function answer(reply: HostReply): Promise<void> {
  return new Promise((resolve) => {
    if (process.connected) process.send?.(reply, undefined, undefined, () => resolve());
    else resolve();
  });
}

function report(notice: Notice): void {
  process.stderr.write(plainText(`${noticeText(notice).trimEnd()}\n`));
}
