/**
 * Checks linearizable reads between members (Raft thesis §6.4). A leader may answer only after a quorum has answered it since the question.
 * The index in the answer must include everything that was committed when the question was asked.
 */
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import { textOf } from '../model/key-history.ts';
import { Violation } from '../violation.ts';
import { AnswerTimes } from './answer-times.ts';

export interface ReadCheckPorts {
  nowMs(): number;
  /** Returns the newest entry that any leader has committed. */
  committedIndex(): number;
  /** Returns the voters that the member knows. */
  voters(id: bigint): readonly bigint[];
}

interface Question {
  /** When it was first asked, and what was committed then. */
  readonly atMs: number;
  readonly committedIndex: number;
  /** The terms whose leaders have answered it, each after a quorum had confirmed that it led. */
  readonly confirmedIn: Set<number>;
}

export class ReadChecks {
  readonly #ports: ReadCheckPorts;
  /** The questions by their contexts. A repeated question counts from the first time. */
  readonly #asked = new Map<string, Question>();
  /** When each member last answered a heartbeat of another one. */
  readonly #answers = new AnswerTimes();
  /** For each leader, the voters that it has had, and when it last got an answer to a heartbeat while it had them. */
  readonly #counted = new Map<bigint, Map<readonly bigint[], number>>();

  constructor(ports: ReadCheckPorts) {
    this.#ports = ports;
  }

  sending(message: Message): void {
    const { type, from, to } = message;
    if (type === messageType.heartbeatResp) this.#answers.note(from, to, this.#ports.nowMs());
    else if (type === messageType.readIndexResp) this.#check(message);
    else if (type === messageType.readIndex && !this.#asked.has(contextOf(message)))
      this.#asked.set(contextOf(message), {
        atMs: this.#ports.nowMs(),
        committedIndex: this.#ports.committedIndex(),
        confirmedIn: new Set(),
      });
  }

  /** Must be called when a member has processed a message. */
  received({ type, to }: Message): void {
    if (type !== messageType.heartbeatResp) return;
    const counted = this.#counted.get(to) ?? new Map<readonly bigint[], number>();
    this.#counted.set(to, counted.set(this.#ports.voters(to), this.#ports.nowMs()));
  }

  #check(message: Message): void {
    const asked = this.#asked.get(contextOf(message));
    const { from, index, term } = message;
    if (asked === undefined) throw new Violation('read index', 'a member is answered what nobody asked');
    if (index < asked.committedIndex)
      throw new Violation('read index', `a read may see entry ${index}, after ${asked.committedIndex} was committed`);
    // The network may repeat a question, and the leader then repeats its answer. That needs no other quorum, even if there are more voters by
    // now: the leader still led after the question was asked, and nothing that happens later changes that.
    if (asked.confirmedIn.has(term)) return;
    const hasAnswered = (voter: bigint) =>
      voter === from || (this.#answers.last(voter, from) ?? Number.NEGATIVE_INFINITY) >= asked.atMs;
    const isQuorum = (voters: readonly bigint[]) => voters.filter(hasAnswered).length * 2 > voters.length;
    // The leader decides when an answer arrives. On a slow machine, it may apply a change of the voters before it sends what it has decided.
    const wasQuorum = ([voters, lastMs]: readonly [readonly bigint[], number]) =>
      lastMs >= asked.atMs && isQuorum(voters);
    if (!isQuorum(this.#ports.voters(from)) && ![...(this.#counted.get(from) ?? [])].some(wasQuorum))
      throw new Violation('read index', 'a leader answers a read before a quorum has answered it');
    asked.confirmedIn.add(term);
  }
}

function contextOf({ entries }: Message): string {
  const data = entries[0]?.data ?? null;
  return data === null ? '' : textOf(data);
}
