/**
 * Transfers leadership (Raft thesis §3.10; etcd server/etcdserver/server.go, MoveLeader and TryTransferLeadershipOnShutdown), either to the
 * voter that a client names, or before this member stops.
 */
import type { Caller } from '../../../base/async/caller.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { Duration } from '../../../base/text/duration.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import { formatId } from '../../cluster/ids.ts';
import type { Membership } from '../../cluster/membership.ts';
import type { Environment } from '../ports.ts';
import type { Connections } from './connections.ts';
import type { RaftDriver } from './driver.ts';
import type { Elections } from './elections.ts';

/** The time between two checks whether the transferee is still connected. */
const pollMs = 10;

export interface LeadershipTransferPorts {
  readonly localId: bigint;
  readonly driver: RaftDriver;
  readonly membership: Membership;
  readonly connections: Connections;
  readonly elections: Pick<Elections, 'onLeader'>;
}

interface TransferGoal {
  /** Returns whether the election of this member ends the transfer successfully. */
  readonly isWanted: (leader: bigint) => boolean;
  /** Returns whether to stop waiting. It is called now and then. */
  readonly isHopeless?: () => boolean;
  /** Whoever decides how long to wait. Without a caller, it is a time-out. */
  readonly caller?: Caller | undefined;
}

export class LeadershipTransfer {
  readonly #environment: Pick<Environment, 'clock' | 'logger'>;
  readonly #timeoutMs: number;
  readonly #ports: LeadershipTransferPorts;
  /** The ends of all waits for a new leader. */
  readonly #waiting = new Set<(isElected: boolean) => void>();

  /** `timeoutMs` is the time limit of a transfer that no client waits for: an election time-out, after which Raft gives up. */
  constructor(environment: Pick<Environment, 'clock' | 'logger'>, timeoutMs: number, ports: LeadershipTransferPorts) {
    this.#environment = environment;
    this.#timeoutMs = timeoutMs;
    this.#ports = ports;
  }

  /**
   * Transfers leadership, if this member has it, to the voter that has been connected the longest. If that voter leaves first, because the
   * whole cluster is being stopped, the next one is tried. Resolves after a time-out at the latest, or as soon as no voter is connected.
   */
  async beforeStop(): Promise<void> {
    const { logger } = this.#environment;
    const { localId, driver, membership, connections } = this.#ports;
    const endMs = this.#environment.clock.monotonicMs() + this.#timeoutMs;
    const leader = {
      'local-member-id': formatId(localId),
      'current-leader-member-id': formatId(driver.leaderId),
    };
    if (driver.leaderId !== localId) {
      logger.info('skipped leadership transfer; local server is not leader', leader);
      return;
    }
    let transferee = connections.longestConnectedVoter();
    if (transferee === null) {
      const failure = { 'local-member-id': formatId(localId), error: rpcErrors.unhealthy.message };
      if (membership.votingMembers().length > 1) logger.warn('leadership transfer failed', failure);
      else logger.info('skipped leadership transfer for single voting member cluster', leader);
    }
    while (transferee !== null && this.#environment.clock.monotonicMs() < endMs) {
      const to = transferee;
      const isWanted = (leader: bigint): boolean => leader !== localId;
      if (await this.#transfer(to, { isWanted, isHopeless: () => !connections.isConnected(to) })) return;
      transferee = connections.longestConnectedVoter();
    }
  }

  /**
   * Transfers leadership to a member. Resolves when that member leads, or when the caller has given up. The election may take longer than
   * Raft waits for it, so only the caller has a time limit. Without a caller, it is a time-out.
   */
  async moveLeader(to: bigint, caller?: Caller): Promise<Result<void, RpcError>> {
    const { localId, driver, membership } = this.#ports;
    if (driver.leaderId !== localId) return err(rpcErrors.notLeader);
    if (!membership.votingMembers().some(({ id }) => id === to)) return err(rpcErrors.badLeaderTransferee);
    if (to === localId) return ok(undefined);
    const isMoved = await this.#transfer(to, { isWanted: (leader) => leader === to, caller });
    return isMoved ? ok(undefined) : err(rpcErrors.timeoutLeaderTransfer);
  }

  /** Answers every waiting client. */
  stop(): void {
    for (const finish of [...this.#waiting]) finish(false);
  }

  /** Transfers leadership. Only for a leader. Resolves to whether that has succeeded. */
  async #transfer(transferee: bigint, goal: TransferGoal): Promise<boolean> {
    const { clock, logger } = this.#environment;
    const { localId, driver } = this.#ports;
    const fields = {
      'local-member-id': formatId(localId),
      'current-leader-member-id': formatId(driver.leaderId),
      'transferee-member-id': formatId(transferee),
    };
    logger.info('leadership transfer starting', fields);
    const startedMs = clock.monotonicMs();
    const moved = await this.#elect(transferee, goal);
    if (moved) {
      logger.info('leadership transfer finished', {
        ...fields,
        took: Duration.fromMs(clock.monotonicMs() - startedMs),
      });
    } else {
      const error = goal.isHopeless?.()
        ? 'the transferee has closed its connection'
        : 'request timed out, leader transfer took too long';
      logger.warn('leadership transfer failed', { ...fields, error });
    }
    return moved;
  }

  #elect(transferee: bigint, { isWanted, isHopeless, caller }: TransferGoal): Promise<boolean> {
    const { clock } = this.#environment;
    const { driver, elections } = this.#ports;
    return new Promise((done) => {
      const finish = (isElected: boolean): void => {
        timer?.cancel();
        poll?.cancel();
        stopListening();
        this.#waiting.delete(finish);
        done(isElected);
      };
      const stopListening = elections.onLeader((leader) => {
        if (isWanted(leader)) finish(true);
      });
      const timer = caller === undefined ? clock.after(this.#timeoutMs, () => finish(false)) : null;
      const poll =
        isHopeless === undefined
          ? null
          : clock.every(pollMs, () => {
              if (isHopeless()) finish(false);
            });
      this.#waiting.add(finish);
      caller?.tellOfCancel({ callCancelled: () => finish(false) });
      // The caller may have given up already.
      if (this.#waiting.has(finish)) driver.update((raft) => raft.transferLeader(transferee));
    });
  }
}
