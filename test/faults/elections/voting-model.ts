/** The elections of a Raft in virtual time, with the traits in which real ones differ. A log is only its length. */
import type { Random } from '../../../src/base/ports.ts';
import type { MemberReports } from '../../../src/faults/elections/contest.ts';
import type { ElectionTools } from '../../../src/faults/elections/election.ts';
import type { Link } from '../../../src/faults/model/link-backend.ts';
import { between, hasLink, without } from '../../../src/faults/model/link-resolver.ts';
import type { Role } from '../../../src/supervisor/observe/model.ts';

export interface Traits {
  readonly hasPreVote: boolean;
  /** A member that has a leader ignores requests for votes, and the first leader steps down once it is cut off. */
  readonly hasLease: boolean;
  /** A timer that reads the clock also runs during a pause. */
  readonly timer: 'ticks' | 'clock';
  /** The roles that it reports as `candidate`, or as `follower`. With `votes`, only a pre-candidate looks like a follower. */
  readonly shows: 'all' | 'candidates' | 'votes' | 'leaders';
}

interface Message extends Link {
  readonly type: 'pre-vote' | 'vote' | 'pre-vote-response' | 'vote-response' | 'heartbeat' | 'heartbeat-response';
  readonly term: number;
  readonly length: number;
  readonly isGranted?: boolean;
  readonly dueMs: number;
}

interface Member {
  readonly name: string;
  role: Role;
  term: number;
  length: number;
  vote: string | null;
  votes: Set<string>;
  hasLeader: boolean;
  timerMs: number;
  /** The time that its timer has counted. */
  ranMs: number;
  isPaused: boolean;
}

export const timerMinMs = 1_000;
const tickMs = 5;
const heartbeatMs = 100;

/** The first member leads term 1. */
export class VotingModel implements ElectionTools {
  readonly members: readonly Member[];
  /** Each new leader, in order. */
  readonly winners: string[] = [];
  /** The leaders from which another member has had a heartbeat since the start. */
  readonly heard = new Set<string>();
  /** How long the next vote for `b` takes to arrive, and so on. */
  voteDelaysMs: number[] = [];
  /** How long a change of the links takes to return. */
  openMs = 0;
  needsHandshake = true;
  /** A candidate that has won its pre-vote begins each further term without one, as in canonical/raft. */
  preVotesOnce = false;
  /** A sender notices a reset only through its next message, which is lost. */
  losesAfterReset = false;
  #broken: readonly Link[] = [];
  readonly #traits: Traits;
  readonly #random: Random;
  #open: readonly Link[] = [];
  #isResetting = false;
  /** After a reset, messages are lost until each direction has been open once while nobody was paused. */
  #handshakes: readonly Link[] = [];
  #queue: Message[] = [];
  readonly #sent: Link[] = [];
  #nowMs = 0;

  constructor(lengths: Readonly<Record<string, number>>, traits: Traits, random: Random) {
    this.#traits = traits;
    this.#random = random;
    this.members = Object.entries(lengths).map(([name, length], at) => ({
      name,
      length,
      role: at === 0 ? 'leader' : 'follower',
      term: 1,
      vote: null,
      votes: new Set(),
      hasLeader: true,
      timerMs: this.#timeout(),
      ranMs: 0,
      isPaused: false,
    }));
  }

  async reports(): Promise<MemberReports> {
    const { shows } = this.#traits;
    const shown = (role: Role) =>
      shows === 'all' || role === 'leader' || role === 'follower'
        ? role
        : shows === 'leaders' || (shows === 'votes' && role === 'pre-candidate')
          ? 'follower'
          : 'candidate';
    return new Map(this.members.map(({ name, role, term }) => [name, { role: shown(role), term }]));
  }

  async open(links: readonly Link[], others: 'hold' | 'reset' = 'hold'): Promise<void> {
    [this.#open, this.#isResetting] = [links, others === 'reset'];
    if (this.#isResetting && this.needsHandshake) this.#handshakes = between(['b'], ['c', 'd', 'e']);
    if (this.#isResetting && this.losesAfterReset) this.#broken = between(['b'], ['c', 'd', 'e']);
    this.#deliver();
    await this.sleep(this.openMs);
  }

  async setPaused(names: readonly string[], isPaused: boolean): Promise<void> {
    for (const member of this.members) if (names.includes(member.name)) member.isPaused = isPaused;
  }

  async traffic(links: readonly Link[]): Promise<number> {
    return this.#sent.filter((link) => hasLink(links, link)).length;
  }

  async sleep(ms: number): Promise<void> {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; this.#nowMs += tickMs) {
      for (const member of this.members) this.#tick(member);
      this.#deliver();
    }
  }

  nowMs(): number {
    return this.#nowMs;
  }

  #timeout(): number {
    return timerMinMs + this.#random.below(timerMinMs);
  }

  #tick(member: Member): void {
    if (!member.isPaused || this.#traits.timer === 'clock') {
      member.timerMs -= tickMs;
      member.ranMs += tickMs;
    }
    if (member.isPaused || member.timerMs > 0) return;
    if (member.role === 'leader' && this.#traits.hasLease && member.term === 1 && member.ranMs > timerMinMs)
      Object.assign(member, { role: 'follower', hasLeader: false, timerMs: this.#timeout() });
    else if (member.role === 'leader') this.#lead(member);
    else this.#campaign(member, this.#traits.hasPreVote && !(this.preVotesOnce && member.role === 'candidate'));
  }

  #deliver(): void {
    const isAwake = (name: string) => this.members.some((member) => member.name === name && !member.isPaused);
    this.#handshakes = without(
      this.#open.filter(({ from, to }) => isAwake(from) && isAwake(to)),
      this.#handshakes,
    );
    const queued = this.#queue;
    this.#queue = [];
    const kept = queued.filter((message) => {
      const member = this.members.find(({ name }) => name === message.to);
      if (!hasLink(this.#open, message)) return !this.#isResetting;
      if (message.dueMs > this.#nowMs) return true;
      if (member?.isPaused === false) this.#receive(member, message);
      return member?.isPaused === true;
    });
    this.#queue = [...kept, ...this.#queue];
  }

  #send({ name: from, length }: Member, to: string | null, fields: Pick<Message, 'type' | 'term' | 'isGranted'>): void {
    for (const { name } of this.members.filter((other) => other.name !== from && (to ?? other.name) === other.name)) {
      if (between([from], [name]).some((link) => hasLink(this.#handshakes, link))) continue;
      if (hasLink(this.#broken, { from, to: name })) {
        this.#broken = without([{ from, to: name }], this.#broken);
        continue;
      }
      const isVote = name === 'b' && fields.type === 'vote-response' && fields.isGranted === true;
      const dueMs = this.#nowMs + ((isVote && this.voteDelaysMs.shift()) || 0);
      this.#queue.push({ from, to: name, length, dueMs, ...fields });
      this.#sent.push({ from, to: name });
    }
  }

  #lead(member: Member): void {
    member.timerMs = heartbeatMs;
    this.#send(member, null, { type: 'heartbeat', term: member.term });
  }

  #campaign(member: Member, isPreVote: boolean): void {
    Object.assign(member, { hasLeader: false, timerMs: this.#timeout(), votes: new Set([member.name]) });
    if (!isPreVote) Object.assign(member, { term: member.term + 1, vote: member.name });
    member.role = isPreVote ? 'pre-candidate' : 'candidate';
    this.#send(member, null, { type: isPreVote ? 'pre-vote' : 'vote', term: member.term + Number(isPreVote) });
  }

  #receive(member: Member, { type, from, term, length, isGranted = false }: Message): void {
    if ((type === 'vote' || type === 'pre-vote') && this.#traits.hasLease && member.hasLeader) return;
    const isFuture = type === 'pre-vote' || (type === 'pre-vote-response' && isGranted);
    if (term > member.term && !isFuture) {
      if (member.role === 'leader') member.timerMs = this.#timeout();
      Object.assign(member, { term, vote: null, role: 'follower', hasLeader: false });
    }
    if (type === 'heartbeat') {
      if (term === member.term) Object.assign(member, { role: 'follower', hasLeader: true, timerMs: this.#timeout() });
      if (term === member.term && term > 1) this.heard.add(from);
      this.#send(member, from, { type: 'heartbeat-response', term: member.term });
    } else if (type === 'pre-vote') {
      const grants = term > member.term && length >= member.length;
      this.#send(member, from, { type: 'pre-vote-response', term: grants ? term : member.term, isGranted: grants });
    } else if (type === 'vote') {
      const grants = term === member.term && length >= member.length && (member.vote ?? from) === from;
      if (grants) Object.assign(member, { vote: from, timerMs: this.#timeout() });
      this.#send(member, from, { type: 'vote-response', term: member.term, isGranted: grants });
    } else if (isGranted) this.#count(member, from, type === 'pre-vote-response', term);
  }

  #count(member: Member, voter: string, isPreVote: boolean, term: number): void {
    if (member.role !== (isPreVote ? 'pre-candidate' : 'candidate') || term !== member.term + Number(isPreVote)) return;
    if (2 * member.votes.add(voter).size <= this.members.length) return;
    if (isPreVote) this.#campaign(member, false);
    else {
      Object.assign(member, { role: 'leader', hasLeader: true });
      this.winners.push(member.name);
      this.#lead(member);
    }
  }
}
