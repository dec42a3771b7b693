/**
 * Handles Maintenance.Downgrade (etcd server/etcdserver/version/version.go). The cluster version goes down by one minor version while all
 * members still have the higher one. Each member can then be replaced by one of the lower version. The leader carries the downgrade out
 * (VersionMonitor), and each member adapts its database's schema (StorageVersion).
 */
import type { Caller } from '../../../base/async/caller.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import { downgradeInfoSetRequest } from '../../../etcd/proto/membershippb.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import type { DowngradeInfo, Membership } from '../../cluster/membership.ts';
import { clusterVersionOf, downgradeTarget, isBefore, shortVersion } from '../../cluster/versions.ts';
import type { Logger } from '../../log/logger.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { Environment } from '../ports.ts';
import type { StateApi } from '../state/api.ts';

/** The lowest cluster version in which all members understand downgrades. */
const firstDowngradable = '3.5.0';

export interface DowngradePorts {
  readonly consensus: Pick<ConsensusApi, 'linearizableRead'>;
  readonly requests: StateApi['requests'];
  readonly membership: Pick<Membership, 'version' | 'downgrade'>;
}

/** The cluster version, such as "3.6", or the reason for a refusal. */
export type DowngradeOutcome = Result<string, RpcError>;

export class Downgrade {
  readonly #logger: Logger;
  readonly #ports: DowngradePorts;

  constructor({ logger }: Pick<Environment, 'logger'>, ports: DowngradePorts) {
    this.#logger = logger;
    this.#ports = ports;
  }

  /** Checks whether the cluster could be downgraded now. `version` is "3.5", for example, or any patch version of it. */
  async validate(version: string): Promise<DowngradeOutcome> {
    const target = clusterVersionOf(version);
    return target === null ? err(rpcErrors.wrongDowngradeVersionFormat) : this.#validateTarget(target);
  }

  async #validateTarget(target: string): Promise<DowngradeOutcome> {
    const error = await this.#upToDate();
    if (error !== null) return err(error);
    const current = this.#ports.membership.version();
    if (current === null) return err(rpcErrors.clusterVersionUnavailable);
    // The request that starts a downgrade makes members of 3.4 exit.
    const isTarget = target === downgradeTarget(current) && !isBefore(current, firstDowngradable);
    if (!isTarget) return err(rpcErrors.invalidDowngradeTarget);
    return this.#ports.membership.downgrade().enabled ? err(rpcErrors.downgradeInProcess) : ok(shortVersion(current));
  }

  async enable(version: string, caller?: Caller): Promise<DowngradeOutcome> {
    const outcome = await this.#tryEnable(version, caller);
    if (!outcome.ok) this.#logger.warn('reject downgrade request', { error: outcome.error.message });
    return outcome;
  }

  async #tryEnable(version: string, caller?: Caller): Promise<DowngradeOutcome> {
    const target = clusterVersionOf(version);
    if (target === null) return err(rpcErrors.wrongDowngradeVersionFormat);
    const valid = await this.#validateTarget(target);
    if (!valid.ok) return valid;
    const error = await this.#set({ enabled: true, targetVersion: target }, caller);
    return error === null ? this.#current() : err(error);
  }

  /** Cancels a downgrade. As in etcd, a failure is only logged. */
  async cancel(caller?: Caller): Promise<DowngradeOutcome> {
    const error = await this.#tryCancel(caller);
    if (error !== null) this.#logger.warn('failed to cancel downgrade', { error: error.message });
    return this.#current();
  }

  async #tryCancel(caller?: Caller): Promise<RpcError | null> {
    const error = await this.#upToDate();
    if (error !== null) return error;
    return this.#ports.membership.downgrade().enabled ? this.end(caller) : rpcErrors.noInflightDowngrade;
  }

  /** Tells the cluster that the downgrade is over. */
  end(caller?: Caller): Promise<RpcError | null> {
    return this.#set({ enabled: false, targetVersion: '' }, caller);
  }

  #upToDate(): Promise<RpcError | null> {
    return new Promise((done) => this.#ports.consensus.linearizableRead(done));
  }

  #set({ enabled, targetVersion }: DowngradeInfo, caller?: Caller): Promise<RpcError | null> {
    const request = downgradeInfoSetRequest.encode({ enabled, ver: targetVersion });
    return new Promise((done) =>
      this.#ports.requests.propose(
        internalField.downgradeInfoSet,
        request,
        (outcome) => done(outcome.ok ? null : outcome.error),
        caller,
      ),
    );
  }

  #current(): DowngradeOutcome {
    const version = this.#ports.membership.version();
    return version === null ? err(rpcErrors.clusterVersionUnavailable) : ok(shortVersion(version));
  }
}
