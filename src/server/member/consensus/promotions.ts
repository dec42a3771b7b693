/**
 * Promotes learners for the clients of any member (etcd server/etcdserver/server.go, PromoteMember). Only the leader can decide on that, so
 * other members ask it. During an election they wait for the next one.
 */
import { type Caller, RevocableCaller } from '../../../base/async/caller.ts';
import type { Timer } from '../../../base/ports.ts';
import { err } from '../../../base/result.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import type { Membership } from '../../cluster/membership.ts';
import type { Peers } from '../peers.ts';
import type { Environment } from '../ports.ts';
import type { RaftDriver } from './driver.ts';
import type { Reconfiguration, ReconfigurationOutcome } from './reconfiguration.ts';
import type { RequestTimeouts } from './request-timeouts.ts';

/** The time before another attempt, in milliseconds. */
const retryMs = 100;

/** The refusals of another member that are final. As in etcd, everything else may be different at the next attempt. */
const finalErrors: ReadonlySet<RpcError> = new Set([
  rpcErrors.learnerNotReady,
  rpcErrors.memberNotFound,
  rpcErrors.memberNotLearner,
  // Members forget a token that only others have seen for a while. The client logs in again when it hears that.
  rpcErrors.invalidAuthToken,
]);

export interface PromotionPorts {
  readonly localId: bigint;
  readonly membership: Pick<Membership, 'member'>;
  readonly driver: Pick<RaftDriver, 'leaderId'>;
  readonly reconfiguration: Pick<Reconfiguration, 'promote'>;
  readonly timeouts: Pick<RequestTimeouts, 'requestMs'>;
  readonly peers: Pick<Peers, 'promoteAt'>;
}

export class Promotions {
  readonly #environment: Pick<Environment, 'clock'>;
  readonly #ports: PromotionPorts;
  /** Ends each wait for a leader with an error. */
  readonly #waiting = new Set<(error: RpcError) => void>();

  constructor(environment: Pick<Environment, 'clock'>, ports: PromotionPorts) {
    this.#environment = environment;
    this.#ports = ports;
  }

  /** Makes a learner a voter. `token` is that of the client, or null. It is passed on to the leader. */
  async promote(id: bigint, caller?: Caller, token: string | null = null): Promise<ReconfigurationOutcome> {
    const here = await this.#ports.reconfiguration.promote(id, caller);
    return here.ok || here.error !== rpcErrors.notLeader ? here : this.#askLeaders(id, caller, token);
  }

  /** Asks one leader after another until one has decided, or until the time limit of a request. */
  #askLeaders(id: bigint, caller: Caller | undefined, token: string | null): Promise<ReconfigurationOutcome> {
    const { clock } = this.#environment;
    return new Promise((done) => {
      // Whoever is being asked must learn that nobody waits any more. Otherwise the learner could be promoted after the client has given up.
      const question = new RevocableCaller();
      let pause: Timer | null = null;
      const finish = (outcome: ReconfigurationOutcome): void => {
        limit.cancel();
        pause?.cancel();
        this.#waiting.delete(giveUp);
        done(outcome);
      };
      const giveUp = (error: RpcError): void => {
        question.giveUp();
        finish(err(error));
      };
      const ask = async (): Promise<void> => {
        if (question.hasGivenUp) return;
        const decision = await this.#askOnce(id, question, token);
        if (question.hasGivenUp) return;
        if (decision === null) pause = clock.after(retryMs, () => void ask());
        else finish(decision);
      };
      const limit = clock.after(this.#ports.timeouts.requestMs, () =>
        giveUp(this.#ports.driver.leaderId === 0n ? rpcErrors.noLeader : rpcErrors.timeout),
      );
      this.#waiting.add(giveUp);
      caller?.tellOfCancel({ callCancelled: () => giveUp(rpcErrors.canceled) });
      void ask();
    });
  }

  /** Returns the leader's decision, or null if there is none yet. */
  async #askOnce(id: bigint, question: Caller, token: string | null): Promise<ReconfigurationOutcome | null> {
    const { localId, membership, driver, reconfiguration, peers } = this.#ports;
    if (driver.leaderId === localId) {
      const outcome = await reconfiguration.promote(id, question);
      return outcome.ok || outcome.error !== rpcErrors.notLeader ? outcome : null;
    }
    const leader = membership.member(driver.leaderId);
    if (leader === null) return null;
    const outcome = await peers.promoteAt(leader, id, token, question);
    // A user whom only a certificate names has no token to pass on, so he has to ask the leader himself.
    if (!outcome.ok && outcome.error === rpcErrors.userEmpty) return err(rpcErrors.notLeader);
    return outcome.ok || finalErrors.has(outcome.error) ? outcome : null;
  }

  /** Answers every waiting client. */
  stop(): void {
    for (const giveUp of [...this.#waiting]) giveUp(rpcErrors.stopped);
  }
}
