/** Etcds that ask clients for a certificate, and what a run reports about them. Works with any etcd. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { builtIn, Run } from '../../e2e/supervisor-harness.ts';
import { scratchFolder } from '../clusters/clusters.ts';
import { writeProcfile } from '../clusters/procfile.ts';
import { FaultRun } from '../faults/fault-run.ts';
import type { Run as Ended } from '../real-etcd/real-etcd.ts';
import { createAuthority } from './certificates.ts';

export interface SecuredOptions {
  /**
   * Where the client certificate comes from. The default is the members' own certificate. With `strangers`, clusterctl.yaml names a
   * certificate that the members reject.
   */
  readonly clients?: 'own' | 'settings' | 'environment' | 'strangers';
  /** Flags that replace those for certificates. */
  readonly flags?: readonly string[];
}

/** A run whose members are called etcd1, etcd2 and so on. */
interface Asked {
  readonly names: readonly string[];
  command(...args: readonly string[]): Promise<Ended>;
}

/** Clients connect over a unix socket. Its file is in the folder of the Procfile. */
export const onSocket = ['listen', 'advertise'].map((verb) => `--${verb}-client-urls=unix://localhost:1`);

/** Each look at the members is a process. */
const pollMs = 250;

/** Starts a cluster with these programs. */
export async function startSecured(programs: readonly string[], options?: SecuredOptions): Promise<FaultRun> {
  return FaultRun.start(await securedProcfile(programs, options));
}

/** Writes a Procfile and clusterctl.yaml into a folder that is removed after the test. Returns what `startCluster()` needs. */
export async function securedProcfile(
  programs: readonly string[],
  { clients = 'own', flags }: SecuredOptions = {},
): Promise<{ readonly procfile: string; readonly env: Readonly<Record<string, string>> }> {
  const folder = scratchFolder();
  const authority = createAuthority(folder);
  const { caFile } = authority;
  const member = authority.issue('member', ['127.0.0.1']);
  const { certFile, keyFile } = (clients === 'strangers' ? createAuthority(folder, clients) : authority).issue('x', []);
  const certificates = [
    '--cert-file=member.crt',
    `--key-file=${member.keyFile}`,
    `--trusted-ca-file=${caFile}`,
    '--client-cert-auth',
  ];
  const procfile = await writeProcfile(folder, programs, {
    scheme: 'https',
    flags: ['--peer-auto-tls', ...(flags ?? certificates)],
  });
  const isInSettings = clients === 'settings' || clients === 'strangers';
  const shown = isInSettings ? `  etcd: { cacert: ${caFile}, cert: ${certFile}, key: ${keyFile} }\n` : '';
  writeFileSync(join(folder, 'clusterctl.yaml'), `defaults:\n  cwd: .\n${shown}`);
  return { procfile, env: clients === 'environment' ? { ETCDCTL_CERT: certFile, ETCDCTL_KEY: keyFile } : {} };
}

/** Starts one etcd that rejects the certificate of the run. `startCluster()` would wait for it in vain. */
export async function startRejecting(program: string): Promise<Asked & { readonly folder: string; readonly run: Run }> {
  const folder = dirname((await securedProcfile([program], { clients: 'strangers' })).procfile);
  const place = builtIn(folder);
  const run = new Run(place, { cwd: folder, args: ['start', '--tui=false'] });
  onTestFinished(async () => void (await run.endBy('SIGINT')));
  return {
    names: ['etcd1'],
    folder,
    run,
    command: async (...args) => {
      const asked = new Run(place, { cwd: folder, args });
      const { code } = await asked.ended;
      return { code: code ?? -1, stdout: asked.stdout.toString(), stderr: asked.stderr };
    },
  };
}

/** Expects that everything an etcd reports about itself is known of each member, and that one of them leads. */
export async function expectKnown(run: Asked): Promise<void> {
  for (const condition of ['ready', 'leader']) {
    const waited = await run.command('wait', `--for=${condition}`, '--timeout', '40s');
    expect(waited).toEqual({ code: 0, stdout: '', stderr: '' });
  }
  const member = {
    clientError: null,
    version: expect.any(String),
    raftIndex: expect.any(Number),
    dbBytes: expect.any(Number),
    healthMs: expect.any(Number),
  };
  await expect
    .poll(() => membersOf(run), { timeout: 20_000, interval: pollMs })
    .toMatchObject(run.names.map((name) => ({ name, ready: true, member })));
  const leaders = (await membersOf(run)).filter((one) => one.member['role'] === 'leader');
  expect(leaders).toHaveLength(1);
}

/** Expects that the leader is known from the logs, that the reason why nothing else is known is shown, and that no other value is made up. */
export async function expectKnownByLog(run: Asked, reason: RegExp): Promise<void> {
  const role = expect.stringMatching(/leader|follower/);
  const member = { role, raftIndex: null, healthMs: null, clientError: expect.stringMatching(reason) };
  await expect
    .poll(() => membersOf(run), { timeout: 40_000, interval: pollMs })
    .toMatchObject(run.names.map((name) => ({ name, ready: false, member })));
  const { stdout } = await run.command('status', '--cluster');
  expect(stdout).toMatch(/^etcd1 does not report its status at https:.*, so only its log is known: /m);
  // The logs of a quorum show who leads, but no log shows that a member is ready.
  const waited = await run.command('wait', '--for=leader', '--timeout', '30s');
  expect(waited).toEqual({ code: 0, stdout: '', stderr: '' });
  expect((await run.command('wait', '--for=ready', '--timeout', '100ms')).code).toBe(124);
}

async function membersOf(
  run: Asked,
): Promise<readonly { readonly name: string; readonly member: Readonly<Record<string, unknown>> }[]> {
  const { stdout } = await run.command('status', '--cluster', '--json');
  return stdout === '' ? [] : JSON.parse(stdout).processes;
}

/** Moves the leadership, and expects that the given member gets it. */
export async function expectLeadershipMoves({ cluster }: FaultRun): Promise<void> {
  const leader = await cluster.leader();
  const heir = cluster.members.find(({ name }) => name !== leader.name)?.name ?? '';
  await cluster.moveLeader(heir);
  expect((await cluster.leader()).name).toBe(heir);
}
