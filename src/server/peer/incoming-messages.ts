/** Decides which of the messages from other members Raft gets to see, and when. */
import { type Message, type MessageType, messageType } from '../../etcd/proto/raftpb.ts';
import { formatId } from '../cluster/ids.ts';
import type { PeerContext, Reception } from './context.ts';
import type { FaultEnforcer } from './fault-enforcer.ts';

/** The types that etcd uses within a member. None of them may come from the network. */
const localTypes: ReadonlySet<MessageType> = new Set([
  messageType.hup,
  messageType.beat,
  messageType.unreachable,
  messageType.snapStatus,
  messageType.checkQuorum,
  messageType.storageAppend,
  messageType.storageAppendResp,
  messageType.storageApply,
  messageType.storageApplyResp,
]);
const knownTypes: ReadonlySet<number> = new Set(Object.values(messageType));

export class IncomingMessages {
  readonly #context: PeerContext;
  readonly #enforcer: FaultEnforcer;
  #closed = false;

  constructor(context: PeerContext, enforcer: FaultEnforcer) {
    this.#context = context;
    this.#enforcer = enforcer;
  }

  /** Passes a message to Raft, if the checks and the faults allow it. */
  receive(message: Message): Reception {
    const refusal = this.#refusal(message);
    if (refusal !== null) return refusal;
    const verdict = this.#context.faults.incoming(message);
    if (verdict === 'pass') this.process(message);
    else this.#enforcer.hinderIncoming(message, verdict);
    return 'accepted';
  }

  /** Decides whether a snapshot may come in, when its message has arrived. */
  admit(message: Message): Promise<boolean> {
    return this.#enforcer.passes(this.#context.faults.incoming(message), 'incoming', message);
  }

  /** Decides again when its database has arrived, because the link may have been cut since. */
  admitAgain(message: Message): Promise<boolean> {
    return this.#enforcer.passes(this.#context.faults.cutOf('incoming', message) ?? 'pass', 'incoming', message);
  }

  /** Passes the message of an admitted snapshot to Raft. */
  deliver(message: Message): Reception {
    const refusal = this.#refusal(message);
    if (refusal !== null) return refusal;
    this.process(message);
    return 'accepted';
  }

  /** Passes a message to Raft that was checked already. */
  process(message: Message): void {
    if (this.#context.faults.take(message)) return;
    this.#context.raft.process(message);
  }

  /** Raft gets no messages any more. Senders are not told. */
  close(): void {
    this.#closed = true;
  }

  /** Returns the answer to a message that is not for Raft, or null if it is. */
  #refusal(message: Message): Reception | null {
    const { raft, logger, localId } = this.#context;
    if (raft.isIdRemoved(message.from)) {
      logger.warn('rejected Raft message from removed member', {
        'local-member-id': formatId(localId),
        'removed-member-id': formatId(message.from),
      });
      return 'rejected';
    }
    if (message.to !== localId) {
      logger.warn('rejected Raft message to mismatch member', {
        'local-member-id': formatId(localId),
        'mismatch-member-id': formatId(message.to),
      });
      return 'rejected';
    }
    if (localTypes.has(message.type) || !knownTypes.has(message.type)) {
      this.#context.metrics.receivedFailure(formatId(message.from));
      return 'accepted';
    }
    return this.#closed ? 'accepted' : null;
  }
}
