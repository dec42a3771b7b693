/**
 * Completes or undoes the interrupted membership changes of a generated etcd cluster.
 *
 * A fault or `scale` writes a note beside a member's data before it changes the membership. So the note says what was
 * intended, and etcd's member list says how far the change got. Every step here may be interrupted again.
 *
 *     note      the member list shows                    step
 *     removed   no member, or one the quorum can spare   replace it with a new, empty member
 *     removed   a voter that the quorum needs            undo: start it with its old data, and drop the note
 *     removed   the same, but it has never started       start it without data: it is the replacement already
 *     removed   the same, but its data is missing        give up, and log that
 *     joining   the learner that the note names          promote it, and drop the note
 *     joining   a voter                                  drop the note once the voter has started
 *     joining   no member, or another learner            none: `scale` deals with changes from outside
 *
 * A list that no quorum has confirmed may be outdated. It justifies starting a member, which may restore the quorum.
 * All other steps wait for a confirmed list. If no member responds until the timeout, no row applies, and the
 * member's log says to start all members.
 *
 * Example: a run is killed during `replace etcd2`, after the note `removed` was written but before etcd was asked.
 * - With three voters, etcd1 and etcd3 are a quorum, so the next run replaces etcd2.
 * - With two voters, etcd1 cannot commit the removal alone, so etcd2 stays, with its data.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { quorumOf } from '../../base/algorithms/quorum.ts';
import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import { isAboutRights } from '../../etcd/client/call-failure.ts';
import {
  dropFaultNote,
  hasToBeReplaced,
  hasToJoin,
  keepOldData,
  readFaultNote,
  replaceData,
} from '../../supervisor/etcd/fault-notes.ts';
import type { ListedMember } from '../../supervisor/etcd/members.ts';
import { isRecordedLearner, listedAt } from '../../supervisor/etcd/membership-differences.ts';
import { type FaultTools, findProcess, ownMember, processCalled } from '../model/tools.ts';
import { type ClientPool, withClientPool } from './client-pool.ts';
import { clusterOf, endpointsWithout, explained, othersOf } from './cluster-calls.ts';
import { type Membership, readMembership, tryPromotion } from './membership-calls.ts';

/** Carries out the fault `replace`. */
export type Replace = (name: string, isLearnerFirst: boolean) => Promise<Result<unknown, string>>;

/** The state of one call of `finishChanges`. */
interface Finishing {
  readonly tools: FaultTools;
  readonly replace: Replace;
  readonly pool: ClientPool;
  /** The members that have been started with their old data. One that exits is not started again. */
  readonly revived: Set<string>;
  /** For each member: the `performance.now()` since which its peers have been campaigning. */
  readonly campaignsSinceMs: Map<string, number>;
}

/** Success means that nothing is left to do. An error says what the change waits for, and the step is retried. */
type Step = Result<void, string>;

const timeoutMs = 60_000;
const pollMs = 100;
/** Members that have a quorum elect a leader within this time. */
const electionMs = 5_000;
const done: Step = ok(undefined);
const noQuorum: Step = err('the cluster has no quorum');

/** Never rejects. A change that fails or times out keeps its note, and the member's log gets the reason. */
export function finishChanges(tools: FaultTools, replace: Replace, signal: AbortSignal): Promise<void> {
  return withClientPool(tools, (pool) =>
    finishAll({ tools, replace, pool, revived: new Set(), campaignsSinceMs: new Map() }, signal),
  );
}

async function finishAll(finishing: Finishing, signal: AbortSignal): Promise<void> {
  const { processes } = finishing.tools;
  // For each member with an unfinished change: what the change waits for.
  const open = new Map(
    processes.all().flatMap(({ name, generated }) => (generated && hasToJoin(generated.dataDir) ? [[name, '']] : [])),
  );
  const giveUp = (name: string, reason: string) => {
    open.delete(name);
    if (!signal.aborted) processes.note(name, `the change of membership is not finished: ${reason}`);
  };

  // One member may need the vote of another, so they take turns.
  const round = async () => {
    for (const name of open.keys()) {
      try {
        const step = signal.aborted ? done : await takeStep(name, finishing);
        if (step.ok) open.delete(name);
        else open.set(name, step.error);
      } catch (error) {
        giveUp(name, messageOf(error));
      }
    }
    return open.size === 0;
  };
  await pollUntil(round, { timeoutMs, signal, pause: () => pause(pollMs, signal) });

  for (const [name, reason] of open)
    giveUp(name, `${reason}: start all members, and then run clusterctl scale with their number`);
}

/** Takes the next step of the change that this member's note records. Throws if another attempt would not help. */
async function takeStep(name: string, finishing: Finishing): Promise<Step> {
  const { tools, pool } = finishing;
  const dataDir = findProcess(name, tools)?.generated?.dataDir;
  if (dataDir === undefined || !hasToJoin(dataDir)) return done;

  const process = processCalled(name, tools);
  const ownEndpoint = process.state === 'running' && process.endpoint !== null ? [process.endpoint] : [];
  const noteBefore = JSON.stringify(readFaultNote(dataDir));
  const read = await readMembership([...endpointsWithout(name, tools), ...ownEndpoint], pool);
  // If the note has changed during the request, a new fault is responsible for the member.
  if (JSON.stringify(readFaultNote(dataDir)) !== noteBefore) return done;

  if (read.ok)
    return hasToBeReplaced(dataDir)
      ? finishRemoval(name, read.value, finishing)
      : finishJoining(name, read.value, finishing);
  if (isAboutRights(read.error)) throw new Error(explained(read.error));

  // No member has responded. The peers may be waiting for this member's vote.
  const canBeRevived = hasToBeReplaced(dataDir) && hasData(dataDir) && !isRemovalConfirmed(dataDir);
  if (canBeRevived) await reviveIfPeersAreStuck(name, finishing);
  return err(read.error.message);
}

/** Takes the next step for the note `removed`. */
async function finishRemoval(name: string, { members, isCurrent }: Membership, finishing: Finishing): Promise<Step> {
  const { tools, replace } = finishing;
  const { dataDir, peerUrl } = ownMember(name, tools);
  const listed = listedAt(members, peerUrl);
  const isNeeded = listed !== undefined && isNeededForQuorum(listed, members, name, tools);
  const note = (text: string) => tools.processes.note(name, text);

  if (isNeeded && hasEverStarted(listed)) {
    if (!hasData(dataDir)) throw new Error(`the others have no quorum without ${name}, whose data is missing`);
    await revive(name, finishing);
    if (!isCurrent) return noQuorum;
    note('the others have no quorum without this member, so it stays, with its data');
    dropFaultNote(dataDir);
    return done;
  }
  if (!isNeeded && !isCurrent) return noQuorum;

  note('this member has been removed, or was about to be: replacing it');
  // Kill it only if it runs: a process that waits for its replacement would be marked as failed.
  if (processCalled(name, tools).state === 'running') await tools.processes.kill(name);
  const kept = keepOldData(dataDir);
  if (kept !== null) note(`the data of the removed member is kept in ${kept}: delete it if you do not need it`);

  // The replacement has been added as a voter already, and no change can be committed until it runs.
  if (isNeeded) {
    await replaceData(dataDir, { added: listed, listed: members });
    await start(name, tools);
    return noQuorum;
  }

  // By default, etcd allows only one learner. If it has another, the replacement joins as a voter.
  const hasOtherLearner = members.some((member) => member.isLearner && member !== listed);
  const replaced = await replace(name, !hasOtherLearner);
  if (!replaced.ok) throw new Error(replaced.error);
  return done;
}

/** Takes the next step for the note `joining`. */
async function finishJoining(
  name: string,
  { members, isCurrent }: Membership,
  { tools, pool }: Finishing,
): Promise<Step> {
  const { dataDir, peerUrl } = ownMember(name, tools);
  const listed = listedAt(members, peerUrl);

  // Somebody else has removed the member, or added a learner at its address. `scale` reports or repairs that.
  const isChangedFromOutside =
    listed === undefined || (listed.isLearner && !isRecordedLearner(listed, readFaultNote(dataDir)));
  if (isCurrent && isChangedFromOutside) return done;

  // A stopped member is restarted only if a new `--initial-cluster` helps. Otherwise it stays down, with its note.
  if (processCalled(name, tools).state === 'stopped') {
    if (listed === undefined || !hasOutdatedInitialCluster(dataDir, listed, members)) return done;
    await replaceData(dataDir, { added: listed, listed: members });
    await start(name, tools);
    return err(`${name} has not joined`);
  }

  if (!isCurrent || listed === undefined) return noQuorum;
  if (listed.isLearner) {
    const promoted = await tryPromotion(listed.id, endpointsWithout(name, tools), pool);
    if (!promoted.ok && isAboutRights(promoted.error)) throw new Error(explained(promoted.error));
    if (!promoted.ok) return err(promoted.error.message);
    tools.processes.note(name, 'promoted: it has caught up, and votes now');
  } else if (!hasEverStarted(listed)) return err(`${name} has not joined`);
  dropFaultNote(dataDir);
  return done;
}

/**
 * Whether a member that clusterctl has added cannot join, because the membership has changed since. A new etcd member
 * exits unless its `--initial-cluster` has exactly the peer URLs that the cluster lists.
 */
function hasOutdatedInitialCluster(dataDir: string, own: ListedMember, members: readonly ListedMember[]): boolean {
  const note = readFaultNote(dataDir);
  if (note?.type !== 'joining' || note.initialCluster === undefined || hasEverStarted(own) || hasData(dataDir))
    return false;

  const isOurs = note.learnerId === undefined ? !own.isLearner : isRecordedLearner(own, note);
  const initialUrls = note.initialCluster.split(',').map((pair) => pair.slice(pair.indexOf('=') + 1));
  const listedUrls = members.flatMap(({ peerUrls }) => peerUrls);
  return isOurs && initialUrls.toSorted().join() !== listedUrls.toSorted().join();
}

/** Whether this member is a voter, and the voters without the note `removed` are fewer than a quorum. */
function isNeededForQuorum(
  own: ListedMember,
  members: readonly ListedMember[],
  name: string,
  tools: FaultTools,
): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const toBeReplaced = clusterOf(processCalled(name, tools), tools).flatMap(({ generated }) =>
    generated !== null && hasToBeReplaced(generated.dataDir) ? [listedAt(voters, generated.peerUrl)] : [],
  );
  return !own.isLearner && voters.filter((one) => !toBeReplaced.includes(one)).length < quorumOf(voters.length);
}

/**
 * Starts a member with its old data if its peers cannot elect a leader without it. The member list cannot tell, because
 * etcd serves no request until it has had a quorum.
 *
 * The peers are stuck if, for `electionMs`, all have reported a role and at least one has been a candidate. Silence is
 * not enough: the peers may only be slow to start, and a member that they have removed would exit at once.
 */
async function reviveIfPeersAreStuck(name: string, finishing: Finishing): Promise<void> {
  const { tools, campaignsSinceMs } = finishing;
  const peers = othersOf(name, tools).filter(
    (peer) => peer.state !== 'stopped' && !awaitsReplacement(peer.name, tools),
  );
  // If the peers have been removed meanwhile, this member is the whole cluster.
  if (peers.length === 0) return revive(name, finishing);

  const reports = await tools.reports(peers.map((peer) => peer.name));
  const roles = peers.map((peer) => reports.get(peer.name)?.role ?? null);
  const areCampaigning = !roles.includes(null) && roles.some((role) => role?.endsWith('candidate'));
  if (!areCampaigning) {
    campaignsSinceMs.delete(name);
    return;
  }

  const sinceMs = campaignsSinceMs.getOrInsertComputed(name, () => performance.now());
  if (performance.now() - sinceMs >= electionMs) await revive(name, finishing);
}

/** etcd lists a member without a name until its first start. */
function hasEverStarted(member: ListedMember): boolean {
  return member.name !== '';
}

function awaitsReplacement(name: string, tools: FaultTools): boolean {
  const { generated, state } = processCalled(name, tools);
  return generated !== null && state !== 'running' && hasToBeReplaced(generated.dataDir);
}

/** `keepsData` is noted only after etcd has stopped listing the member, so its old data can never rejoin. */
function isRemovalConfirmed(dataDir: string): boolean {
  const note = readFaultNote(dataDir);
  return note?.type === 'removed' && note.keepsData === true;
}

function hasData(dataDir: string): boolean {
  return existsSync(join(dataDir, 'member'));
}

/** Starts a member with its old data, at most once. etcd ignores the flags for joining if it has data. */
async function revive(name: string, { tools, revived }: Finishing): Promise<void> {
  if (revived.has(name) || processCalled(name, tools).state === 'running') return;
  revived.add(name);
  await start(name, tools);
}

async function start(name: string, tools: FaultTools): Promise<void> {
  const started = await tools.processes.startNewMember(name);
  if (!started.ok) throw new Error(started.error);
}
