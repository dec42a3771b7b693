/**
 * Answers that arrive in a later term. A network may deliver a message at any time, and more than once. So whenever a member asks another one,
 * it also gets the last answer from an earlier term to a question of the same kind. It must ignore that, and a run continues as without it.
 */
import { type Message, type MessageType, messageType } from '../../../src/etcd/proto/raftpb.ts';

export class LateAnswers {
  readonly #deliver: (message: Message) => void;
  /** For each type of question, the last answers that were not refusals: one for each sender and receiver. */
  readonly #byQuestion = new Map<MessageType, Message[]>();
  /** The same lists by the type of the answers. */
  readonly #byAnswer = new Map<MessageType, Message[]>();

  constructor(deliver: (message: Message) => void) {
    this.#deliver = deliver;
    for (const [question, answer] of exchanges) {
      const answers: Message[] = [];
      this.#byQuestion.set(question, answers);
      this.#byAnswer.set(answer, answers);
    }
  }

  /** Must be called for each message that is sent. */
  sending(message: Message): void {
    const { type, from, to, term } = message;
    const alike = this.#byAnswer.get(type);
    if (alike !== undefined && !message.reject) alike[placeOf(alike, from, to)] = message;
    const answers = this.#byQuestion.get(type);
    if (answers === undefined) return;
    const place = placeOf(answers, to, from);
    const late = answers.at(place);
    if (late === undefined || late.term >= term) return;
    answers.splice(place, 1);
    this.#deliver(late);
  }
}

const exchanges = [
  [messageType.vote, messageType.voteResp],
  [messageType.app, messageType.appResp],
  [messageType.heartbeat, messageType.heartbeatResp],
] as const;

/** Returns the position of the answer from one member to another, or the end of the list. */
function placeOf(answers: readonly Message[], from: bigint, to: bigint): number {
  const place = answers.findIndex((answer) => answer.from === from && answer.to === to);
  return place === -1 ? answers.length : place;
}
