/**
 * Reaches the other members over the network. Raft's messages travel by streams and posts, questions as short requests to their peer ports.
 */

import type { Clock } from '../../base/ports.ts';
import type { Logger } from '../log/logger.ts';
import type { Peers } from '../member/peers.ts';
import type { TlsSource } from './agent.ts';
import type { PeerFaults } from './faults.ts';
import type { Invitations } from './invitations.ts';
import { fetchHashes } from './questions/hashes.ts';
import { PeerLeases } from './questions/leases.ts';
import { findCluster, findRunning } from './questions/members.ts';
import { promoteAt } from './questions/promotion.ts';
import { fetchVersions, joinerQuestions } from './questions/versions.ts';
import { type Dialling, Requester } from './requester.ts';
import { resolveHostOverDns } from './resolve-host.ts';

export interface NetworkPeersOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns the options of connections to https URLs. */
  readonly tls: TlsSource | undefined;
  readonly dialling: Dialling;
  readonly faults: PeerFaults | undefined;
  readonly invitations: Invitations;
  /** Called with the reasons when a founder has to wait for others. */
  waits(errors: readonly string[]): void;
  /** Makes a founder give up waiting for them. */
  readonly aborted?: AbortSignal | undefined;
  /** Creates the transport of a starting member, and owns it. */
  readonly connect: Peers['connect'];
}

export interface NetworkPeers extends Peers {
  /** Ends the questions in progress. The transport is not affected. */
  close(): void;
}

export function networkPeers({
  clock,
  logger,
  tls,
  dialling,
  faults,
  invitations,
  waits,
  aborted,
  connect,
}: NetworkPeersOptions): NetworkPeers {
  const requester = new Requester(clock, tls, dialling, faults);
  const asking = { requester, clock, aborted, invitations };
  return {
    connect,
    findRunning: findRunning(asking, waits),
    findCluster: findCluster(asking, logger),
    ...joinerQuestions(requester, logger),
    resolveHost: resolveHostOverDns(clock, logger),
    versions: (members) => fetchVersions(requester, members, logger.at('peer/questions/versions.ts')),
    hashes: (members, question) => fetchHashes(requester, members, question, logger.at('peer/questions/hashes.ts')),
    promoteAt: (leader, id, token, caller) => promoteAt(requester, leader, id, token, caller),
    leases: new PeerLeases(requester, clock),
    close: () => requester.close(),
  };
}
