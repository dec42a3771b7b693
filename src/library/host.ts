/** The program that runs clusters for another program (`host-process.ts`), one after the other, and ends with it. */
import { resolve } from 'node:path';
import { extraCaVariable, extraCaVariableAside } from '../base/extra-ca-variable.ts';
import { plainText } from '../base/plain-text.ts';
import { err, ok, type Result } from '../base/result.ts';
import { keptCertificates } from '../run/certificates.ts';
import { firstCluster } from '../run/first-cluster.ts';
import { closeQuickly, withHeadlessRun } from '../run/headless.ts';
import { etcdOptionOf } from '../run/process-endpoint.ts';
import { untilReady } from '../run/ready.ts';
import type { Run } from '../run/run.ts';
import { notRestorable, restoreMembers } from '../run/snapshot.ts';
import { besideRunEnv } from '../run/variables.ts';
import { controlFolder, socketPath } from '../supervisor/control/path.ts';
import { isMember } from '../supervisor/etcd/endpoint.ts';
import type { ProcessSpec } from '../supervisor/process/spec.ts';
import type { ClusterErrorCode, Member } from './api.ts';
import type { ClusterRequest, HostReady, HostReply, HostRequest } from './host-protocol.ts';

/** Resolves when the program is gone. */
const programIsGone = new Promise<'gone'>((resolve) => {
  process.once('disconnect', () => resolve('gone'));
});

/** Runs each cluster that the program asks for. Resolves to the exit code when there is nothing more to do. */
async function hostAll(): Promise<number> {
  for (let next = nextRequest(); ; ) {
    const request = await next;
    if (request === 'gone') return 0;
    if (request.type === 'close') throw new Error('there is no cluster to close');
    const end = await host(request);
    if (end.type === 'over') return 0;
    // Whatever the program asks next, it asks after it has read this.
    next = nextRequest();
    await answer(end);
    if (end.type === 'failed') return 1;
  }
}

/** Must be called before the program can send the request. */
function nextRequest(): Promise<HostRequest | 'gone'> {
  const request = new Promise<HostRequest>((resolve) => {
    process.once('message', (message) => resolve(message as HostRequest)); // sent by our own library
  });
  return Promise.race([request, programIsGone]);
}

/** `over`: the program is gone, or all processes have ended by themselves. */
type HostEnd = Exclude<HostReply, HostReady> | { readonly type: 'over' };

/** Runs a cluster until it ends, and resolves to the reason why it ended. */
async function host(request: ClusterRequest): Promise<HostEnd> {
  const warnings: string[] = [];
  const hear = (message: string) => {
    if (message.includes('warning: ')) warnings.push(plainText(message.replace('warning: ', '')));
    say(message);
  };
  const ran = await withHeadlessRun(request.cluster, hear, async (run, { folders, stateDir }): Promise<HostEnd> => {
    const stop = (signal: NodeJS.Signals) => run.stop(signal === 'SIGINT' ? signal : 'SIGTERM');
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGQUIT']) process.on(signal, stop);
    try {
      run.supervisor.ownFolders(folders);
      const ready = await Promise.race([becomeReady(run, request, stateDir), programIsGone]);
      if (ready === 'gone') return { type: 'over' };
      if (!ready.ok) return { type: 'failed', code: ready.error };
      const closing = nextRequest();
      await answer({ ...ready.value, warnings });
      const end = await Promise.race([closing, run.ended.then(() => 'ended' as const)]);
      return { type: end === 'gone' || end === 'ended' ? 'over' : 'closed' };
    } finally {
      await closeQuickly(run, isRealEtcd);
      for (const signal of ['SIGINT', 'SIGTERM', 'SIGQUIT']) process.off(signal, stop);
    }
  });
  return ran.ok ? ran.value : { type: 'failed', code: 'not-ready' };
}

/** Whether the process is a member that is not bundled. A script that runs one does not count, because it may have something to clean up. */
function isRealEtcd({ command, adminSocket }: ProcessSpec): boolean {
  return isMember(command) && adminSocket === null;
}

/** Starts the run, and resolves when everything is ready. */
async function becomeReady(
  run: Run,
  { snapshot, readyWithinMs }: ClusterRequest,
  stateDir: string,
): Promise<Result<Omit<HostReady, 'warnings'>, ClusterErrorCode>> {
  const specs = run.supervisor.processes.map(({ spec }) => spec);
  const restored = snapshot === null ? ok(undefined) : await restoreMembers(specs, snapshot);
  if (!restored.ok && restored.error.type === 'data') {
    say(`${stateDir} has data already: leave out snapshot, or choose another stateDir (${restored.error.text})`);
    return err('not-ready');
  }
  if (!restored.ok) {
    say(notRestorable(snapshot ?? '', restored.error.text));
    return err('bad-snapshot');
  }
  await run.start();
  const ready = await untilReady(run, readyWithinMs);
  if (!ready.ok) say(`${ready.error.reason}\n${ready.error.words}`);
  else if (run.hasControl) return ok(await readyMessage(run, stateDir));
  return err('not-ready');
}

async function readyMessage(run: Run, stateDir: string): Promise<Omit<HostReady, 'warnings'>> {
  const folder = controlFolder();
  const specs = run.supervisor.processes.map(({ spec }) => spec);
  const tls = keptCertificates(stateDir)?.client ?? null;
  return {
    type: 'ready',
    stateDir,
    control: folder.ok ? socketPath(folder.value, run.source) : '',
    members: await membersOf(specs),
    load: await firstCluster(run),
    tls,
    variables: besideRunEnv(specs, stateDir),
  };
}

async function membersOf(specs: readonly ProcessSpec[]): Promise<readonly Member[]> {
  const members = specs.map(async (spec) =>
    spec.endpoint === null ? [] : [{ name: spec.name, endpoint: spec.endpoint.url, dataDir: await dataDirOf(spec) }],
  );
  return (await Promise.all(members)).flat();
}

/** Resolves to null if it is not known, as for an etcd that a script starts. */
async function dataDirOf(spec: ProcessSpec): Promise<string | null> {
  if (!isMember(spec.command)) return null;
  const given = (await etcdOptionOf(spec))('data-dir');
  // The shell may work out the path, as in $(pwd)/data.
  return given === null || /[$`]/.test(given) ? null : resolve(spec.cwd, given);
}

/** Resolves when the program has the reply, or is gone. */
function answer(reply: HostReply): Promise<void> {
  return new Promise((resolve) => {
    if (process.connected) process.send?.(reply, undefined, undefined, () => resolve());
    else resolve();
  });
}

function say(message: string): void {
  process.stderr.write(plainText(`${message.trimEnd()}\n`));
}

// When the terminal is closed, the program decides whether it ends, and its clusters follow.
process.on('SIGHUP', () => {});
const extraCa = process.env[extraCaVariableAside];
delete process.env[extraCaVariableAside];
if (extraCa !== undefined) process.env[extraCaVariable] = extraCa;
hostAll().then(
  (code) => process.exit(code),
  (error: unknown) => {
    say(String(error instanceof Error ? error.stack : error));
    process.exit(1);
  },
);
