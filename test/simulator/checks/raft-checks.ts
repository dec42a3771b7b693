/**
 * Checks all members after every event for violations of Raft's guarantees (Raft, figure 3), and for decisions that count before a quorum
 * has them on disk. It knows the members only by what they save and send, and determines the voters itself.
 */
import { type Entry, entryType, type HardState, type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { WalSnapshot } from '../../../src/etcd/proto/walpb.ts';
import { compareIds } from '../../../src/server/cluster/ids.ts';
import type { Membership } from '../../../src/server/cluster/membership.ts';
import type { RaftView } from '../../../src/server/member/consensus/raft-view.ts';
import type { OpenedMember } from '../../../src/server/member/opened-member.ts';
import { DiskPromises } from '../model/disk-promises.ts';
import { textOf } from '../model/key-history.ts';
import { LogMirror } from '../model/log-mirror.ts';
import { MembershipModel } from '../model/membership-model.ts';
import { isSame, SavedEntries } from '../model/saved-entries.ts';
import { Violation } from '../violation.ts';

/** What is known about a member. */
interface Known {
  readonly id: bigint;
  readonly name: string;
  /** Identifies the member and its life. */
  readonly life: string;
  readonly log: LogMirror;
  readonly disk: DiskPromises;
  applied: number;
  /** The last entry that it has committed as a leader. */
  committed: number;
  /** Its Raft state when it was last checked. */
  view: RaftView | null;
  /** Since when the end of its log has differed from this index, the last one that it has given to its disk. Null while both agree. */
  strayedMs: number | null;
  savedIndex: number;
}

/**
 * The longest time without a save that brings both closer. Installing a snapshot takes some ten syncs, one after the other, and a slow disk
 * needs more than a second for each.
 */
const strayedMaxMs = 15_000;

const nothing = { index: 0, term: 0 };

export interface RaftChecksPorts {
  /** The virtual time. */
  nowMs(): number;
  /** Called for the entries of the log, in order, when the first member applies each of them. */
  applied(entry: Entry): void;
  /** Returns the last entry that the member has applied at this moment. */
  appliedIndex(id: bigint): number;
  /** Returns the membership according to the member, or null if it is not running. */
  membership(id: bigint): Membership | null;
}

export class RaftChecks {
  /** The number of elections that were won. */
  elections = 0;
  /** The newest entry that any member has applied. */
  appliedIndex = 0;
  readonly members = new MembershipModel();
  readonly #ports: RaftChecksPorts;
  readonly #known = new Map<bigint, Known>();
  /** The leader of each term, and in which of its lives. */
  readonly #leaders = new Map<number, string>();
  /** The votes that members have sent, by term and member. */
  readonly #votes = new Map<string, bigint>();
  readonly #saved = new SavedEntries();
  readonly #committedEntries: Entry[] = [];
  /** The term of the member that was the first to know that an entry is committed. */
  readonly #committedBy: number[] = [];
  /** The proposals that were applied. Every proposal has its own id. */
  readonly #proposals = new Set<string>();

  constructor(ports: RaftChecksPorts) {
    this.#ports = ports;
  }

  /** The newest entry that any leader has committed. */
  get committedIndex(): number {
    return this.#committedEntries.length - 1;
  }

  /** Returns the entries after this one that a leader has committed. */
  committedAfter(index: number): readonly Entry[] {
    return this.#committedEntries.slice(index + 1);
  }

  /** Returns the voters according to what the member has applied. */
  votersOf(id: bigint): readonly bigint[] {
    return this.members.votersAfter(this.#member(id).applied);
  }

  /** Returns whether a member has led a term after this one. */
  hasLed(id: bigint, afterTerm: number): boolean {
    return [...this.#leaders].some(([term, life]) => term > afterTerm && life.startsWith(`${id} `));
  }

  /** Returns a member's Raft state when it was last checked, or null if that was in another life. */
  viewOf(id: bigint): RaftView | null {
    return this.#known.get(id)?.view ?? null;
  }

  /** Returns the term of an entry that a member has saved, or null if the entry is not in its log. */
  termOf(id: bigint, index: number): number | null {
    return this.#member(id).log.term(index);
  }

  /** Records that a member begins another life with what it found on its disk. */
  opened(name: string, life: number, { memberId: id, snapshot, entries, hardState, state }: OpenedMember): void {
    const start = snapshot === null ? nothing : snapshot.metadata;
    const log = new LogMirror(start, entries);
    for (const entry of entries) this.#saved.add(name, log, entry);
    const before = this.#known.get(id);
    before?.disk.reopened(log, hardState);
    // The first entries of a new cluster are committed without a leader.
    if (before === undefined)
      for (const entry of entries.slice(0, hardState.commit)) this.#committedEntries[entry.index] ??= entry;
    const disk = before?.disk ?? new DiskPromises(name, log, hardState);
    const applied = state.applied.index;
    // Entries that were committed before are checked again.
    this.#known.set(id, {
      id,
      name,
      life: `${id} ${life}`,
      log,
      disk,
      applied,
      committed: start.index,
      view: null,
      strayedMs: null,
      savedIndex: 0,
    });
    this.#checkMembers(name, state.membership, applied);
  }

  saving(id: bigint, hardState: HardState | null, entries: readonly Entry[]): void {
    const { name, log, disk, applied } = this.#member(id);
    disk.saving(hardState, entries);
    const [first] = entries;
    // A start after a crash would refuse such a log.
    const lastIndex = entries.at(-1)?.index ?? log.lastIndex;
    if (hardState !== null && hardState.commit > lastIndex)
      throw new Violation('log', `${name} notes that entry ${hardState.commit} is committed, and has ${lastIndex}`);
    if (first === undefined) return;
    if (log.term(first.index - 1) === null)
      throw new Violation('log', `${name} saves entry ${first.index} after ${log.lastIndex}`);
    if (first.index <= applied)
      throw new Violation('state machine safety', `${name} replaces entry ${first.index}, which it has applied`);
    if (log.entry(first.index)?.term === first.term)
      throw new Violation('log', `${name} cuts its log at entry ${first.index}, where nothing else is to come`);
    log.append(entries);
    for (const entry of entries) {
      this.#saved.add(name, log, entry);
      if (entry.type !== entryType.normal) this.#checkConfChange(this.#member(id), entry);
    }
  }

  /** Checks that a leader changes the members one at a time (thesis §4.1): each change must wait until the previous one is applied. */
  #checkConfChange(known: Known, { index, term }: Entry): void {
    if (this.#leaders.get(term) !== known.life) return;
    for (let before = this.#ports.appliedIndex(known.id) + 1; before < index; before++)
      if ((known.log.entry(before)?.type ?? entryType.normal) !== entryType.normal)
        throw new Violation(
          'members',
          `${known.name} changes the members with entry ${index}, before ${before} is applied`,
        );
  }

  /** Records that what was saved is durable. */
  synced(id: bigint, hardState: HardState | null, entries: readonly Entry[]): void {
    const { log, disk } = this.#member(id);
    const last = entries.at(-1);
    if (last !== undefined) log.synced(last);
    if (hardState !== null) disk.synced(hardState);
  }

  /** Must be called when a member gives up its log up to an entry. */
  releasing(id: bigint, index: number): void {
    this.#member(id).disk.releasing(index);
  }

  /** Records that a snapshot is in the WAL. A snapshot from a leader replaces the log. */
  snapshotSaved(id: bigint, start: WalSnapshot): void {
    const { log } = this.#member(id);
    if (start.index >= log.firstIndex && log.term(start.index) !== start.term) log.replace(start);
  }

  sending(message: Message): void {
    const { type, term, from, to, reject } = message;
    const sender = this.#member(from);
    sender.disk.sending(message);
    if (type === messageType.vote) this.#vote(sender, term, from);
    else if (type === messageType.voteResp && !reject) this.#vote(sender, term, to);
    else if (type === messageType.appResp && !reject) this.#checkMatch(sender, message);
    // The member that should win the next election needs the whole log (thesis §3.10).
    else if (type === messageType.timeoutNow && this.#member(to).log.durableIndex < sender.log.lastIndex)
      throw new Violation('leadership', `${sender.name} hands over to ${this.#member(to).name}, which lacks entries`);
  }

  #vote({ id, name }: Known, term: number, candidate: bigint): void {
    const ballot = `${term}/${id}`;
    if ((this.#votes.get(ballot) ?? candidate) !== candidate)
      throw new Violation('one vote a term', `${name} votes for two members in term ${term}`);
    this.#votes.set(ballot, candidate);
  }

  /** Checks that a member which acknowledges an entry to its leader has the same entry. */
  #checkMatch({ name, log }: Known, { to, term, index }: Message): void {
    const leader = this.#known.get(to);
    // If the process has ended, it may have sent entries that it never saved.
    if (leader === undefined || this.#ports.membership(to) === null) return;
    // Once the leader knows of a later term, its log may have changed.
    if (this.#leaders.get(term) !== leader.life || leader.disk.term !== term) return;
    if (index >= leader.log.firstIndex && index >= log.firstIndex && log.term(index) !== leader.log.term(index))
      throw new Violation('log matching', `${name} acknowledges entry ${index}, and has another than the leader`);
  }

  /** Must be called after everything that a member does. */
  observe(id: bigint, view: RaftView, appliedIndex: number): void {
    const known = this.#member(id);
    const { applied } = known;
    const leads = view.role === 'leader';
    const hasOtherVoters = view.voters !== known.view?.voters;
    const isElected = leads && !this.#leaders.has(view.term);
    if (leads) {
      this.#checkLeader(known, view);
      this.#checkMatches(known, view);
    }
    if (view.leader !== known.view?.leader || view.role !== known.view.role) this.#checkKnownLeader(known, view);
    known.view = view;
    const nowMs = this.#ports.nowMs();
    const { lastIndex } = known.log;
    if (view.lastIndex === lastIndex) known.strayedMs = null;
    else if (known.strayedMs === null || known.savedIndex !== lastIndex) known.strayedMs = nowMs;
    known.savedIndex = lastIndex;
    if (known.strayedMs !== null && nowMs - known.strayedMs > strayedMaxMs)
      throw new Violation(
        'log',
        `${known.name} ends its log with entry ${view.lastIndex}, and has saved ${known.log.lastIndex}`,
      );
    // The member may have led, committed and stepped down within one event.
    const committed = leads ? view.committed : appliedIndex >= this.#committedEntries.length ? appliedIndex : 0;
    // What another member has committed was checked at that time, with the voters of that time.
    const isNew = committed > Math.max(0, this.committedIndex);
    if (committed > known.committed) this.#commit(known, committed, view.term);
    if (appliedIndex > applied) this.#apply(known, appliedIndex);
    // A member that is left as the only voter may learn that, and be elected, within one event.
    if (isElected) this.#checkVotes(known, view.term, [applied, appliedIndex]);
    // A change of the voters is committed by the previous voters, but is already in force now.
    if (hasOtherVoters) this.#checkVoters(known, view, appliedIndex);
    if (isNew && !this.#isDurable(known, committed, applied) && !this.#isDurable(known, committed, appliedIndex))
      throw new Violation('durable quorum', `${known.name} commits entry ${committed}, which no quorum has on disk`);
  }

  /**
   * Checks election safety: there is one leader per term, in one of its lives. Also checks leader completeness: it has everything that was
   * committed before.
   */
  #checkLeader(known: Known, { term, committed }: RaftView): void {
    const { name, log, view } = known;
    const leader = this.#leaders.get(term);
    // A leader learns only from entries of its own term what is committed (Raft §5.4.2).
    if (view?.role === 'leader' && committed > view.committed && log.term(committed) !== term)
      throw new Violation('leader completeness', `${name} commits entry ${committed}, which is not of its term`);
    if (leader === known.life) return;
    if (leader !== undefined)
      throw new Violation('election safety', `${name} leads term ${term} after another leader, or another life`);
    this.#leaders.set(term, known.life);
    this.elections++;
    for (let index = log.firstIndex; index < this.#committedEntries.length; index++) {
      const entry = this.#committedEntries[index];
      if (entry === undefined || (this.#committedBy[index] ?? 0) >= term) continue;
      if (log.term(index) !== entry.term)
        throw new Violation('leader completeness', `${name} leads term ${term} without committed entry ${index}`);
    }
  }

  /** Checks that a new leader has the votes of a quorum of the voters after one of these entries. */
  #checkVotes({ id, name, disk }: Known, term: number, indexes: readonly number[]): void {
    const hasVote = (voter: bigint) =>
      voter === id ? disk.hasVoted(term, id) : this.#votes.get(`${term}/${voter}`) === id;
    if (!indexes.some((index) => isQuorum(this.members.votersAfter(index), hasVote)))
      throw new Violation('election safety', `${name} leads term ${term} without the votes of a quorum`);
  }

  /** Checks whom a member tells its clients to be the leader: one that has led its term, and nobody while it campaigns. */
  #checkKnownLeader({ id, name }: Known, { role, term, leader }: RaftView): void {
    if (leader === 0n || (role === 'leader' && leader === id)) return;
    if (role !== 'follower' || this.#leaders.get(term)?.startsWith(`${leader} `) !== true)
      throw new Violation('leadership', `${name}, a ${role} in term ${term}, follows a member that does not lead`);
  }

  /** Checks that members really have the entries on disk that the leader believes they have. This applies while they are in its term. */
  #checkMatches({ id, name, log }: Known, { term, voters, matchOf }: RaftView): void {
    for (const voter of voters) {
      const other = this.#known.get(voter);
      if (voter === id || other === undefined || other.disk.term !== term) continue;
      const match = matchOf(voter);
      const isThere = match <= other.log.durableIndex;
      if (
        isThere &&
        (match < log.firstIndex || match < other.log.firstIndex || other.log.term(match) === log.term(match))
      )
        continue;
      throw new Violation(
        'log matching',
        `${name} takes ${other.name} to have entry ${match}, which it has not on disk`,
      );
    }
  }

  /** Checks that a leader never commits a different entry than an earlier leader. */
  #commit(known: Known, committed: number, term: number): void {
    const { name, log } = known;
    for (let index = Math.max(known.committed + 1, log.firstIndex); index <= committed; index++) {
      const entry = log.entry(index);
      if (entry === null) break;
      const other = this.#committedEntries[index];
      if (other === undefined) {
        this.#committedEntries[index] = entry;
        this.#committedBy[index] = term;
      } else if (other.term !== entry.term)
        throw new Violation('state machine safety', `${name} commits another entry ${index} than the others`);
    }
    known.committed = committed;
  }

  /** Returns whether a quorum has the entry on disk. The voters are those after entry `votersAt`. */
  #isDurable(known: Known, index: number, votersAt: number): boolean {
    const term = known.log.term(index);
    return isQuorum(this.members.votersAfter(votersAt), (voter) => {
      const log = this.#known.get(voter)?.log;
      return log !== undefined && log.durableIndex >= index && (index < log.firstIndex || log.term(index) === term);
    });
  }

  /** Checks state machine safety: every member applies the same entries. They must be committed, and on its own disk. */
  #apply(known: Known, appliedIndex: number): void {
    const { id, name, log, applied } = known;
    if (appliedIndex > log.durableIndex)
      throw new Violation('durable entries', `${name} applies entry ${appliedIndex} before it is on disk`);
    for (let index = applied + 1; index <= appliedIndex; index++) {
      const entry = log.entry(index);
      // The entry was included in a snapshot.
      if (entry === null) continue;
      const committed = this.#committedEntries[index];
      if (committed === undefined || !isSame(committed, entry))
        throw new Violation('state machine safety', `${name} applies entry ${index}, which is not the committed one`);
      if (index === this.appliedIndex + 1) this.#applyFirst(entry);
    }
    known.applied = appliedIndex;
    const membership = this.members.hasChanged(applied, appliedIndex) ? this.#ports.membership(id) : null;
    if (membership !== null) this.#checkMembers(name, membership, appliedIndex);
  }

  #applyFirst(entry: Entry): void {
    this.appliedIndex = entry.index;
    this.members.apply(entry);
    if (entry.type === entryType.normal && entry.data !== null && entry.data.length > 0) {
      const proposal = textOf(entry.data);
      if (this.#proposals.has(proposal))
        throw new Violation('proposals', `entry ${entry.index} was proposed once, and is in the log twice`);
      this.#proposals.add(proposal);
    }
    this.#ports.applied(entry);
  }

  /** Checks the voters. A change of them counts once it is applied, or with the snapshot that includes it. */
  #checkVoters({ name }: Known, { voters, committed }: RaftView, appliedIndex: number): void {
    const isAsAfter = (index: number) => [...this.members.votersAfter(index)].sort(compareIds).join() === voters.join();
    if (!isAsAfter(appliedIndex) && !isAsAfter(committed))
      throw new Violation('members', `${name} counts other votes than those of the voters after entry ${appliedIndex}`);
  }

  #checkMembers(name: string, membership: Membership, index: number): void {
    const difference = this.members.differenceTo(membership, index);
    if (difference !== null) throw new Violation('members', `after entry ${index}, ${name} ${difference}`);
  }

  #member(id: bigint): Known {
    const known = this.#known.get(id);
    if (known === undefined) throw new Error(`there is no member ${id.toString(16)}`);
    return known;
  }
}

function isQuorum(voters: readonly bigint[], agrees: (voter: bigint) => boolean): boolean {
  return voters.filter(agrees).length * 2 > voters.length;
}
