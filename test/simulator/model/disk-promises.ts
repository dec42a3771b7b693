/**
 * Checks what a member tells others about its durable state: its term, its vote, and the entries that it has. It may tell nothing of that
 * before it is durable, and no restart may revoke it.
 */
import { type Entry, type HardState, type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import { Violation } from '../violation.ts';
import type { LogMirror } from './log-mirror.ts';

type Vote = Pick<HardState, 'term' | 'vote'>;

const none: Vote = { term: 0, vote: 0n };

export class DiskPromises {
  readonly #name: string;
  #log: LogMirror;
  /** The vote as it was last given to the WAL, and as it is certainly on the disk. */
  #written: Vote;
  #durable: Vote;
  /** The last commit index that was given to the WAL. */
  #committed: number;
  /** The vote that others were told. */
  #told = none;
  /** The last entry that others were told is on the disk. Founders need not tell each other of those with which all of them begin. */
  #acknowledged: { readonly index: number; readonly term: number };

  constructor(name: string, log: LogMirror, hardState: HardState) {
    this.#name = name;
    this.#log = log;
    this.#written = hardState;
    this.#durable = hardState;
    this.#committed = hardState.commit;
    this.#acknowledged = { index: hardState.commit, term: log.term(hardState.commit) ?? 0 };
  }

  /** Checks what a member finds on its disk at the start of another life. */
  reopened(log: LogMirror, hardState: HardState): void {
    const name = this.#name;
    const told = this.#told;
    const acknowledged = this.#acknowledged;
    if (hardState.term < told.term)
      throw new Violation('durable terms', `${name} acted in term ${told.term}, and is back in ${hardState.term}`);
    if (hardState.term === told.term && told.vote !== 0n && hardState.vote !== told.vote)
      throw new Violation('durable votes', `${name} has forgotten whom it voted for in term ${told.term}`);
    const { index, term } = acknowledged;
    if (index >= log.firstIndex && log.term(index) !== term)
      throw new Violation('durable entries', `${name} acknowledged entry ${index} of term ${term}, and has lost it`);
    this.#log = log;
    this.#written = hardState;
    this.#durable = hardState;
    this.#committed = hardState.commit;
  }

  /** Checks that the next start could do without the log up to an entry: it uses a snapshot only if the log says that it is committed. */
  releasing(index: number): void {
    if (index > this.#committed)
      throw new Violation(
        'log',
        `${this.#name} gives up its log up to entry ${index}, and has only noted that ${this.#committed} is committed`,
      );
  }

  saving(hardState: HardState | null, entries: readonly Entry[]): void {
    if (hardState !== null) this.#savingState(hardState);
    const [first] = entries;
    if (first === undefined || first.index > this.#acknowledged.index) return;
    // A new leader has other entries. The term is known from before.
    const index = first.index - 1;
    this.#acknowledged = { index, term: this.#log.term(index) ?? 0 };
  }

  #savingState({ term, vote, commit }: HardState): void {
    const name = this.#name;
    const written = this.#written;
    if (term < written.term) throw new Violation('terms', `${name} goes back from term ${written.term} to ${term}`);
    if (term === written.term && written.vote !== 0n && vote !== written.vote)
      throw new Violation('one vote a term', `${name} changes its vote in term ${term}`);
    this.#written = { term, vote };
    this.#committed = commit;
  }

  synced({ term, vote }: HardState): void {
    this.#durable = { term, vote };
  }

  /** Returns whether the vote is on the disk. */
  hasVoted(term: number, candidate: bigint): boolean {
    return this.#durable.term === term && this.#durable.vote === candidate;
  }

  /** The term that was last given to the WAL. */
  get term(): number {
    return this.#written.term;
  }

  sending(message: Message): void {
    const { type, term, reject, from, to } = message;
    if (type === messageType.vote) this.#sendingVote(term, from);
    else if (type === messageType.voteResp && !reject) this.#sendingVote(term, to);
    else if (type === messageType.appResp && !reject) this.#acknowledging(message);
    else if (type !== messageType.app && type !== messageType.appResp) return;
    const name = this.#name;
    const durable = this.#durable;
    const told = this.#told;
    if (durable.term < term) throw new Violation('durable terms', `${name} acts in term ${term} before it is on disk`);
    if (told.term < term) this.#told = { term, vote: 0n };
  }

  #sendingVote(term: number, candidate: bigint): void {
    if (term >= this.#durable.term && !this.hasVoted(term, candidate))
      throw new Violation('durable votes', `${this.#name} tells of a vote in term ${term} before it is on disk`);
    if (term >= this.#told.term) this.#told = { term, vote: candidate };
  }

  #acknowledging({ term, index }: Message): void {
    const log = this.#log;
    const name = this.#name;
    // The entry was on disk, but is about to be replaced by the log that a later leader has sent.
    if (term < this.#written.term) return;
    if (index > log.durableIndex)
      throw new Violation(
        'durable entries',
        `${name} acknowledges entry ${index}, and has ${log.durableIndex} on disk`,
      );
    if (index >= this.#acknowledged.index)
      this.#acknowledged = { index, term: log.term(index) ?? this.#acknowledged.term };
  }
}
