/**
 * Completes or undoes the changes of membership that notes record. A note is written before its change, so the step that
 * is left follows from the note and etcd's membership together. Every step may be interrupted again.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pause } from '../../base/pause.ts';
import { pollUntil } from '../../base/poll-until.ts';
import { quorumOf } from '../../base/quorum.ts';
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
import { clusterOf, endpointsWithout, explained, othersOf } from './cluster-calls.ts';
import { type Membership, readMembership, tryPromotion } from './membership-calls.ts';

/** Carries out the fault `replace`. */
export type Replace = (name: string, isLearnerFirst: boolean) => Promise<Result<unknown, string>>;

interface Finishing {
  readonly tools: FaultTools;
  readonly replace: Replace;
  /** The members that have been started with their old data. One that exits is not started again. */
  readonly revived: Set<string>;
  /** For each member: since when the others have campaigned in vain, in `performance.now()`. */
  readonly campaignsSinceMs: Map<string, number>;
}

/** An error says what the next step waits for. */
type Step = Result<void, string>;

const timeoutMs = 60_000;
const pollMs = 100;
/** Members that have a quorum elect a leader within this time. */
const electionMs = 5_000;
const done: Step = ok(undefined);
const noQuorum: Step = err('the cluster has no quorum');

/** Never rejects. What is not finished keeps its note, and the member's log gets the reason and the remedy. */
export async function finishChanges(tools: FaultTools, replace: Replace, signal: AbortSignal): Promise<void> {
  const { processes } = tools;
  const open = new Map(
    processes.all().flatMap(({ name, generated }) => (generated && hasToJoin(generated.dataDir) ? [[name, '']] : [])),
  );
  const finishing: Finishing = { tools, replace, revived: new Set(), campaignsSinceMs: new Map() };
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

/** Throws if another attempt would not help. */
async function takeStep(name: string, finishing: Finishing): Promise<Step> {
  const { tools } = finishing;
  const dataDir = findProcess(name, tools)?.generated?.dataDir;
  if (dataDir === undefined || !hasToJoin(dataDir)) return done;
  const process = processCalled(name, tools);
  const own = process.state === 'running' && process.endpoint !== null ? [process.endpoint] : [];
  const before = JSON.stringify(readFaultNote(dataDir));
  const read = await readMembership([...endpointsWithout(name, tools), ...own], tools);
  // A fault has taken over.
  if (JSON.stringify(readFaultNote(dataDir)) !== before) return done;
  if (read.ok)
    return hasToBeReplaced(dataDir)
      ? finishRemoval(name, read.value, finishing)
      : finishJoining(name, read.value, tools);
  if (isAboutRights(read.error)) throw new Error(explained(read.error));
  if (hasToBeReplaced(dataDir) && hasData(dataDir) && !isOutdated(dataDir) && (await mayBeNeeded(name, finishing)))
    await revive(name, finishing);
  return err(read.error.message);
}

async function finishRemoval(name: string, { members, isCurrent }: Membership, finishing: Finishing): Promise<Step> {
  const { tools, replace } = finishing;
  const { dataDir, peerUrl } = ownMember(name, tools);
  const listed = listedAt(members, peerUrl);
  const isNeeded = listed !== undefined && isNeededForQuorum(listed, members, name, tools);
  const note = (text: string) => tools.processes.note(name, text);
  if (isNeeded && listed.name !== '') {
    if (!hasData(dataDir)) throw new Error(`the others have no quorum without ${name}, whose data is missing`);
    await revive(name, finishing);
    if (!isCurrent) return noQuorum;
    note('the others have no quorum without this member, so it stays, with its data');
    dropFaultNote(dataDir);
    return done;
  }
  if (!isNeeded && !isCurrent) return noQuorum;
  note('this member has been removed, or was about to be: replacing it');
  // Killing a process that waits for its replacement would count as its failure.
  if (processCalled(name, tools).state === 'running') await tools.processes.kill(name);
  const kept = keepOldData(dataDir);
  if (kept !== null) note(`the data of the removed member is kept in ${kept}: delete it if you do not need it`);
  if (isNeeded) {
    await replaceData(dataDir, { added: listed, listed: members });
    await start(name, tools);
    return noQuorum;
  }
  // By default, etcd allows one learner.
  const replaced = await replace(name, !members.some((one) => one.isLearner && one !== listed));
  if (!replaced.ok) throw new Error(replaced.error);
  return done;
}

async function finishJoining(name: string, { members, isCurrent }: Membership, tools: FaultTools): Promise<Step> {
  const { dataDir, peerUrl } = ownMember(name, tools);
  const listed = listedAt(members, peerUrl);
  // `scale` names or repairs a change from outside.
  if (isCurrent && (listed === undefined || (listed.isLearner && !isRecordedLearner(listed, readFaultNote(dataDir)))))
    return done;
  if (processCalled(name, tools).state === 'stopped') {
    if (listed === undefined || !wasToldOthers(dataDir, listed, members)) return done;
    await replaceData(dataDir, { added: listed, listed: members });
    await start(name, tools);
    return err(`${name} has not joined`);
  }
  if (!isCurrent || listed === undefined) return noQuorum;
  if (listed.isLearner) {
    const promoted = await tryPromotion(listed.id, endpointsWithout(name, tools), tools);
    if (!promoted.ok && isAboutRights(promoted.error)) throw new Error(explained(promoted.error));
    if (!promoted.ok) return err(promoted.error.message);
    tools.processes.note(name, 'promoted: it has caught up, and votes now');
  } else if (listed.name === '') return err(`${name} has not joined`);
  dropFaultNote(dataDir);
  return done;
}

/** Whether a new member of ours cannot join, because the members have changed since it was added. */
function wasToldOthers(dataDir: string, own: ListedMember, members: readonly ListedMember[]): boolean {
  const note = readFaultNote(dataDir);
  if (note?.type !== 'joining' || note.initialCluster === undefined || own.name !== '' || hasData(dataDir))
    return false;
  const isOurs = note.learnerId === undefined ? !own.isLearner : isRecordedLearner(own, note);
  const told = note.initialCluster.split(',').map((pair) => pair.slice(pair.indexOf('=') + 1));
  return (
    isOurs &&
    told.toSorted().join() !==
      members
        .flatMap(({ peerUrls }) => peerUrls)
        .toSorted()
        .join()
  );
}

/** Whether the voters that do not wait for their replacement are too few without this one. */
function isNeededForQuorum(
  own: ListedMember,
  members: readonly ListedMember[],
  name: string,
  tools: FaultTools,
): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const held = clusterOf(processCalled(name, tools), tools).flatMap(({ generated }) =>
    generated !== null && hasToBeReplaced(generated.dataDir) ? [listedAt(voters, generated.peerUrl)] : [],
  );
  return !own.isLearner && voters.filter((one) => !held.includes(one)).length < quorumOf(voters.length);
}

/**
 * Whether the others, none of which responds, may lack this member: a member serves nothing until it has had a quorum.
 * Members that are still starting do not count, because a removed member that is started exits.
 */
async function mayBeNeeded(name: string, { tools, campaignsSinceMs }: Finishing): Promise<boolean> {
  const others = othersOf(name, tools).filter((other) => other.state !== 'stopped' && !isHeld(other.name, tools));
  // If the others have been removed meanwhile, this member is the cluster.
  if (others.length === 0) return true;
  const reports = await tools.reports(others.map((other) => other.name));
  const roles = others.map((other) => reports.get(other.name)?.role ?? null);
  const sinceMs = campaignsSinceMs.get(name) ?? performance.now();
  if (roles.includes(null) || !roles.some((role) => role?.endsWith('candidate'))) campaignsSinceMs.delete(name);
  else campaignsSinceMs.set(name, sinceMs);
  return campaignsSinceMs.has(name) && performance.now() - sinceMs >= electionMs;
}

function isHeld(name: string, tools: FaultTools): boolean {
  const { generated, state } = processCalled(name, tools);
  return generated !== null && state !== 'running' && hasToBeReplaced(generated.dataDir);
}

/** Whether etcd has confirmed that the data is that of a removed member. */
function isOutdated(dataDir: string): boolean {
  const note = readFaultNote(dataDir);
  return note?.type === 'removed' && note.keepsData === true;
}

function hasData(dataDir: string): boolean {
  return existsSync(join(dataDir, 'member'));
}

/** Starts a member with its old data, with which it ignores that it is told to join. */
async function revive(name: string, { tools, revived }: Finishing): Promise<void> {
  if (revived.has(name) || processCalled(name, tools).state === 'running') return;
  revived.add(name);
  await start(name, tools);
}

async function start(name: string, tools: FaultTools): Promise<void> {
  const started = await tools.processes.startNewMember(name);
  if (!started.ok) throw new Error(started.error);
}
