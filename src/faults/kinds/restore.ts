/**
 * Saves a snapshot of the cluster, and later restores all members from it, as an operator does after a disaster. The
 * restore takes back everything that was written in between, and the cluster hands out the same revisions again.
 */

import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { quorumOf } from '../../base/algorithms/quorum.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { flag, integerFrom } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import {
  readFaultNote,
  snapshotFolder,
  takenAway,
  undoDamage,
  writeFaultNote,
} from '../../supervisor/etcd/fault-notes.ts';
import { callOptions, clientOf, insist } from '../etcd/cluster-calls.ts';
import { checkWalInDataDir } from '../etcd/member-files.ts';
import { defineEtcdFault, type Plan, planOnCluster } from '../model/kind.ts';
import { isAwake } from '../model/live-state.ts';
import type { GeneratedMember } from '../model/processes.ts';
import { type FaultTools, firstFailure, type Outcome, ownMember, processCalled, success } from '../model/tools.ts';
import { flagValue, flagWords } from '../model/words.ts';

interface RestoreCommand {
  readonly type: 'restore';
  /** By how much the revision grows beyond that of the snapshot. With 0 it goes back. */
  readonly bump: number;
  readonly isForced: boolean;
}

type Member = GeneratedMember & { readonly name: string };

const startTimeoutMs = 60_000;
/** Leaves room for thousands of such restores below 2^53, where revisions end. */
const bumpMax = 1e12;
/** These faults have changed what a snapshot holds, or keep data of their own to put back. */
const conflicts: readonly string[] = ['alarm', 'damage', 'remove'];

export const snapshot = defineEtcdFault<{ readonly type: 'snapshot' }>({
  type: 'snapshot',
  usage: 'snapshot',
  summary: 'Save a snapshot for restore',
  fields: {},
  parse: ({ operands }) => (operands.length === 0 ? ok({ type: 'snapshot' }) : err('expected no arguments')),
  format: () => [],
  harm: () => 'none',
  requires: ['generated'],
  plan: (command, resolver) => planOnCluster(resolver, command, 'a snapshot of the cluster is saved'),
  admit,
  isExclusive: true,
  steps: ({ targets }, tools) => ({ begin: (signal) => save(targets, tools, signal) }),
});

export const restore = defineEtcdFault<RestoreCommand>({
  type: 'restore',
  usage: 'restore',
  summary: 'Restart all members from the saved snapshot',
  operands: 'flags',
  flags: {
    'bump-revision': {
      takes: 'value',
      valueName: 'N',
      summary: 'Raise the revision by this much, and mark it compacted',
    },
    force: { summary: 'Even if nothing was written since the snapshot' },
  },
  fields: { bump: integerFrom(0, bumpMax), isForced: flag },
  parse(words) {
    if (words.operands.length > 0)
      return err('expected no arguments: it restores the snapshot of the last `fault snapshot`');
    const text = flagValue(words, 'bump-revision') ?? '0';
    return /^\d+$/.test(text) && Number(text) <= bumpMax
      ? ok({ type: 'restore', bump: Number(text), isForced: words.flags.has('force') })
      : err(`--bump-revision ${text}: expected a number such as 1000000, of ${bumpMax} at most`);
  },
  format: ({ bump, isForced }) => flagWords({ 'bump-revision': bump > 0 && String(bump), force: isForced }),
  samples: [[1, '', 'etcd is restored from a snapshot']],
  goesBackTo: 'snapshot',
  takesData: () => true,
  requires: ['generated'],
  plan(command, resolver) {
    const revisions = command.bump === 0 ? 'revisions go back' : `its revision is raised by ${command.bump}`;
    return planOnCluster(resolver, command, `the cluster is restored from the snapshot, and ${revisions}`);
  },
  admit,
  isExclusive: true,
  causesExits: true,
  bringsNewMember: true,
  steps: ({ command, targets }, tools) => ({
    begin: (signal) => restoreAll(command, targets, tools, signal),
  }),
});

function admit({ targets }: Plan, tools: FaultTools, active: readonly Plan[]): Outcome {
  const conflict = active.find(({ command }) => conflicts.includes(command.type));
  if (conflict !== undefined) return err(`${conflict.text}: heal that fault first`);
  const walChecks = targets.map((name) => checkWalInDataDir(name, ownMember(name, tools).dataDir));
  const refused = walChecks.find((check) => !check.ok);
  if (refused !== undefined) return refused;
  const isWhole = targets.every((name) => processCalled(name, tools).cluster().peers.size === targets.length);
  return isWhole
    ? success
    : err('snapshot and restore need a run with exactly one cluster: start it with all its members');
}

function filesOf([first = '']: readonly string[], tools: FaultTools) {
  const folder = snapshotFolder(ownMember(first, tools).dataDir);
  return { folder, database: join(folder, 'db'), revision: join(folder, 'revision') };
}

/** The snapshot has every write that was acknowledged before. */
async function save(names: readonly string[], tools: FaultTools, signal: AbortSignal): Promise<Outcome> {
  const files = filesOf(names, tools);
  const part = `${files.database}.part`;
  await mkdir(files.folder, { recursive: true, mode: 0o700 });
  const attempt = async (): Promise<Result<number, { readonly message: string }>> => {
    const leader = await tools.leaderOf(names);
    if (leader === null) return err({ message: 'no member leads' });
    using client = await clientOf([processCalled(leader, tools)], tools);
    const read = await client.call('/etcdserverpb.KV/Range', { key: Buffer.from('\0') }, callOptions);
    if (!read.ok) return read;
    const saved = await tools.saveSnapshot(client, part, signal);
    return saved.ok ? ok(read.value.header?.revision ?? 0) : saved;
  };
  try {
    const revision = await insist(attempt, signal);
    await writeFile(files.revision, String(revision));
    await rename(part, files.database);
    return success;
  } finally {
    await rm(part, { force: true });
  }
}

async function restoreAll(
  { bump, isForced }: RestoreCommand,
  names: readonly string[],
  tools: FaultTools,
  signal: AbortSignal,
): Promise<Outcome> {
  const files = filesOf(names, tools);
  if (!existsSync(files.database)) return err('there is no snapshot yet: save one with fault snapshot');
  const members = names.map((name) => ({ name, ...ownMember(name, tools) }));
  const restorable = firstFailure(members.map(checkRestorable));
  if (!restorable.ok) return restorable;
  const saved = Number(await readFile(files.revision, 'utf8'));
  if (!isForced && (await isStillAt(saved, names, tools)))
    return err(`nothing was written since the snapshot (revision ${saved}): write first, or add --force`);
  const token = processCalled(names[0] ?? '', tools).cluster().token;
  const made = await Promise.all(members.map((member) => makeData(member, members, { ...files, token, bump }, tools)));
  if (!firstFailure(made).ok) {
    await Promise.all(members.map(({ dataDir }) => rm(takenAway(dataDir), { recursive: true, force: true })));
    return firstFailure(made);
  }
  return restartWithNewData(members, tools, signal);
}

function checkRestorable({ name, dataDir }: Member): Outcome {
  if (readFaultNote(dataDir) !== null) return err(`${name} is being replaced: wait until that is done`);
  return existsSync(join(dataDir, 'member', 'wal'))
    ? success
    : err(`${name} has no log in ${dataDir}: start it once, without --wal-dir`);
}

/** Whether all members are known to have this revision. One that does not respond may have a later one. */
async function isStillAt(revision: number, names: readonly string[], tools: FaultTools): Promise<boolean> {
  const answers = names.map(async (name) => {
    const process = processCalled(name, tools);
    if (!isAwake(process)) return false;
    const client = await clientOf([process], tools);
    const status = await client.call('/etcdserverpb.Maintenance/Status', {}, callOptions);
    client.close();
    return status.ok && status.value.header?.revision === revision;
  });
  return (await Promise.all(answers)).every((isAt) => isAt);
}

/** Makes the new data of a member beside its old ones, while it still runs. */
async function makeData(
  { name, dataDir, peerUrl }: Member,
  all: readonly Member[],
  { database, token, bump }: { readonly database: string; readonly token: string; readonly bump: number },
  tools: FaultTools,
): Promise<Outcome> {
  await rm(takenAway(dataDir), { recursive: true, force: true });
  const made = await tools.restoreMember({
    snapshot: database,
    skipsHash: false,
    dataDir: takenAway(dataDir),
    walDir: '',
    name,
    initialCluster: all.map((member) => `${member.name}=${member.peerUrl}`).join(','),
    initialClusterToken: token,
    initialAdvertisePeerUrls: peerUrl,
    bump,
  });
  return made.ok ? success : err(`${name} cannot be restored: ${made.error.text}`);
}

/** No member starts before all have their new data. Those that were down stay down. */
async function restartWithNewData(
  members: readonly Member[],
  tools: FaultTools,
  signal: AbortSignal,
): Promise<Outcome> {
  const { processes } = tools;
  const running = members.map(({ name }) => name).filter((name) => processCalled(name, tools).state !== 'stopped');
  const release = processes.hold();
  try {
    await Promise.all(running.map((name) => processes.kill(name)));
    // If the supervisor is killed from here on, the next run finds the notes and finishes the restore.
    for (const { dataDir } of members) {
      const [from, to] = [join(dataDir, 'member'), join(takenAway(dataDir), 'member')];
      writeFaultNote(dataDir, { type: 'damaged', changes: [{ type: 'moved', from, to }] });
    }
    for (const { dataDir } of members) undoDamage(dataDir);
    const started = firstFailure(await Promise.all(running.map((name) => processes.control('restart', name))));
    if (!started.ok || running.length < quorumOf(members.length)) return started;
  } finally {
    release();
  }
  // A fault on links may keep the others from becoming ready.
  const isBack = () => running.filter((name) => processCalled(name, tools).ready).length >= quorumOf(members.length);
  return (await pollUntil(isBack, { timeoutMs: startTimeoutMs, signal }))
    ? success
    : err(`the data are restored, but no quorum is ready after ${startTimeoutMs / 1000} s: see clusterctl logs`);
}
