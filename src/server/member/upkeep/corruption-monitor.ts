/**
 * Checks by their hashes whether all members hold the same data: at the start, regularly on the leader, and after compactions (etcd
 * server/etcdserver/corrupt.go). If they differ, it raises the alarm CORRUPT, which stops writes to the cluster.
 */

import type { Timer } from '../../../base/ports.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { Duration } from '../../../base/text/duration.ts';
import type { RpcError } from '../../../etcd/grpc/status.ts';
import { formatId } from '../../cluster/ids.ts';
import type { LogFields } from '../../log/record.ts';
import type { KvHash } from '../../mvcc/store-types.ts';
import type { KvHashReport } from '../api.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { PeerHash } from '../peers.ts';
import type { Environment } from '../ports.ts';
import type { StateApi } from '../state/api.ts';
import {
  type CompactHashVerdict,
  compareCompactHashes,
  findingAtStart,
  type StartFinding,
  type Suspicion,
  suspicions,
} from './corruption.ts';

export interface CorruptionSettings {
  /** --corrupt-check-time: the time between two checks of a leader; 0 means never. */
  readonly periodMs: number;
  /** --compact-hash-check-time: the time between two checks of the hashes that compactions have computed; 0 means never. */
  readonly compactHashPeriodMs: number;
  /** The time limit for a peer's answer. */
  readonly timeoutMs: number;
}

export interface CorruptionPorts {
  readonly consensus: Pick<ConsensusApi, 'memberId' | 'isLeader' | 'linearizableRead'>;
  readonly hashes: StateApi['hashes'];
  /** Asks all other members for their hashes. */
  peerHashes(revision: number): Promise<readonly PeerHash[]>;
  /** Returns the hashes of the last compactions, in ascending order of their revisions. */
  compactionHashes(): readonly KvHash[];
  /** Raises the alarm CORRUPT for a member; 0n means that the member at fault is unknown. */
  raiseAlarm(id: bigint): void;
}

export class CorruptionMonitor {
  readonly #environment: Pick<Environment, 'clock' | 'logger'>;
  readonly #localId: bigint;
  readonly #settings: CorruptionSettings;
  readonly #ports: CorruptionPorts;
  #timers: Timer[] = [];
  /** The newest revision for which all members have confirmed the hash of its compaction. */
  #lastConfirmed = 0;
  #stopped = false;

  constructor(
    environment: Pick<Environment, 'clock' | 'logger'>,
    settings: CorruptionSettings,
    ports: CorruptionPorts,
  ) {
    this.#environment = environment;
    this.#localId = ports.consensus.memberId;
    this.#settings = settings;
    this.#ports = ports;
  }

  start(): void {
    const { logger } = this.#environment;
    const { periodMs, compactHashPeriodMs } = this.#settings;
    if (periodMs > 0) {
      logger.info('enabled corruption checking', { ...this.#local, interval: Duration.fromMs(periodMs) });
      this.#repeat(periodMs, () => this.#checkPeriodically());
    }
    if (compactHashPeriodMs > 0) this.#repeat(compactHashPeriodMs, () => this.#checkCompactions());
  }

  stop(): void {
    this.#stopped = true;
    for (const timer of this.#timers.splice(0)) timer.cancel();
  }

  /** Runs a check regularly, but only on a leader, and not while the same check is still running. */
  #repeat(periodMs: number, check: () => Promise<void>): void {
    let isChecking = false;
    const checkOnce = async (): Promise<void> => {
      if (isChecking || this.#stopped || !this.#ports.consensus.isLeader()) return;
      isChecking = true;
      try {
        await check();
      } finally {
        isChecking = false;
      }
    };
    this.#timers.push(this.#environment.clock.every(periodMs, () => void checkOnce()));
  }

  /** Compares a restarted member with its peers before it takes part in the cluster. The error is etcd's text. */
  async checkInitially(): Promise<Result<void, string>> {
    const { logger } = this.#environment;
    const refuse = (reason: string) => err(`${formatId(this.#localId)} ${reason}`);
    logger.info('starting initial corruption check', {
      ...this.#local,
      timeout: Duration.fromMs(this.#settings.timeoutMs),
    });
    const own = await this.#hash();
    if (!own.ok) return refuse(`failed to fetch hash (${own.error.message})`);
    const peers = await this.#ports.peerHashes(own.value.hashRevision);
    const findings = peers.map((peer) => ({ peer, finding: findingAtStart(own.value, peer) }));
    for (const { peer, finding } of findings) {
      const warning = startWarnings[finding];
      if (warning !== null) logger.warn(warning, { ...this.#local, ...comparedFields(own.value, peer) });
    }
    if (findings.some(({ finding }) => finding === 'hashDiffers')) return refuse('found data inconsistency with peers');
    logger.info('initial corruption checking passed; no corruption', this.#local);
    return ok(undefined);
  }

  async #checkPeriodically(): Promise<void> {
    const { logger } = this.#environment;
    const { consensus, peerHashes, raiseAlarm } = this.#ports;
    const before = await this.#hash();
    if (!before.ok) return this.#failed(before.error);
    const answers = await peerHashes(before.value.hashRevision);
    const error = await new Promise<RpcError | null>((done) => consensus.linearizableRead(done));
    if (error !== null) return this.#failed(error);
    const after = await this.#hash();
    if (!after.ok) return this.#failed(after.error);
    if (this.#stopped) return;
    const peers = answers.flatMap(({ id, answer }) => (answer.ok ? [{ id, hash: answer.value }] : []));
    const found = suspicions(this.#localId, before.value, after.value, peers);
    for (const suspicion of found) this.#report(suspicion, before.value, after.value, peers);
    // As in etcd, the alarm is raised for one member at a time. The next check finds the others.
    if (found[0] !== undefined) raiseAlarm(found[0].id);
    logger.info('finished peer corruption check', { 'number-of-peers-checked': peers.length });
  }

  #failed(error: RpcError): void {
    if (!this.#stopped) this.#environment.logger.warn('failed to check hash KV', { error: error.message });
  }

  #report(
    { id, type }: Suspicion,
    before: KvHashReport,
    after: KvHashReport,
    peers: readonly { readonly id: bigint; readonly hash: KvHashReport }[],
  ): void {
    const { logger } = this.#environment;
    const peer = peers.find((one) => one.id === id)?.hash;
    const follower = { 'follower-peer-id': formatId(id) };
    switch (type) {
      case 'ownHashChanged':
        logger.warn('found hash mismatch', {
          'revision-1': before.hashRevision,
          'compact-revision-1': before.compactRevision,
          'hash-1': before.hash,
          'revision-2': after.hashRevision,
          'compact-revision-2': after.compactRevision,
          'hash-2': after.hash,
        });
        return;
      case 'revisionAhead':
        logger.warn("revision from follower must be less than or equal to leader's", {
          'leader-revision': after.currentRevision,
          'follower-revision': peer?.currentRevision ?? 0,
          ...follower,
        });
        return;
      case 'compactRevisionAhead':
        logger.warn("compact revision from follower must be less than or equal to leader's", {
          'leader-compact-revision': after.compactRevision,
          'follower-compact-revision': peer?.compactRevision ?? 0,
          ...follower,
        });
        return;
      case 'hashDiffers':
        logger.warn('same compact revision then hashes must match', {
          'leader-compact-revision': after.compactRevision,
          'leader-hash': before.hash,
          'follower-compact-revision': peer?.compactRevision ?? 0,
          'follower-hash': peer?.hash ?? 0,
          ...follower,
        });
    }
  }

  /** Compares the hashes of compactions, from the newest back to the last one that all members have confirmed, until one can be judged. */
  async #checkCompactions(): Promise<void> {
    const { logger } = this.#environment;
    const { peerHashes, compactionHashes } = this.#ports;
    const timeout = Duration.fromMs(this.#settings.timeoutMs);
    logger.info('starting compact hash check', { ...this.#local, timeout });
    const unconfirmed = compactionHashes().filter(({ hashRevision }) => hashRevision > this.#lastConfirmed);
    let checked = 0;
    for (const hash of unconfirmed.toReversed()) {
      const peers = await peerHashes(hash.hashRevision);
      if (this.#stopped) return;
      checked++;
      if (peers.length > 0 && this.#judge(hash, peers)) break;
    }
    logger.info('finished compaction hash check', { 'number-of-hashes-checked': checked });
  }

  /** Judges the hash of one compaction. Returns false if older ones must be checked as well. */
  #judge(hash: KvHash, peers: readonly PeerHash[]): boolean {
    const { logger } = this.#environment;
    const { raiseAlarm } = this.#ports;
    this.#reportSkipped(hash, peers);
    const verdict = compareCompactHashes(this.#localId, hash, peers);
    const revisions = { revision: hash.hashRevision, compactRevision: hash.compactRevision };
    switch (verdict.type) {
      case 'equal':
        logger.info('successfully checked hash on whole cluster', {
          'number-of-peers-checked': peers.length,
          ...revisions,
        });
        this.#lastConfirmed = Math.max(this.#lastConfirmed, hash.hashRevision);
        return true;
      case 'incomplete':
        logger.warn('skipped revision in compaction hash check; was not able to check all peers', {
          'number-of-peers-checked': verdict.checked,
          'number-of-peers': peers.length,
          ...revisions,
        });
        return false;
      case 'undecidable':
        logger.error(
          'Detected compaction hash mismatch but cannot identify the corrupted members, so intentionally set the memberID as 0',
          this.#leaderFields(hash),
        );
        raiseAlarm(0n);
        break;
      case 'differ':
        for (const { ids } of verdict.groups) for (const id of ids) raiseAlarm(id);
        break;
    }
    this.#reportGroups(hash, verdict);
    return true;
  }

  #reportSkipped(hash: KvHash, peers: readonly PeerHash[]): void {
    for (const { id, answer } of peers) {
      if (answer.ok && answer.value.compactRevision === hash.compactRevision) continue;
      this.#environment.logger.warn("Skipped peer's hash", {
        'number-of-peers': peers.length,
        'leader-id': formatId(this.#localId),
        'peer-id': formatId(id),
        reason: answer.ok
          ? `the peer's CompactRevision ${answer.value.compactRevision} doesn't match leader's CompactRevision ${hash.compactRevision}`
          : 'no response',
      });
    }
  }

  #reportGroups(hash: KvHash, verdict: Extract<CompactHashVerdict, { readonly groups: unknown }>): void {
    for (const { hash: peerHash, ids } of verdict.groups) {
      this.#environment.logger.error('Detected compaction hash mismatch', {
        ...this.#leaderFields(hash),
        'peer-hash': peerHash,
        'peer-ids': ids.map(formatId).join(','),
        'quorum-exist': verdict.type === 'differ',
      });
    }
  }

  #leaderFields(hash: KvHash): LogFields {
    return {
      'leader-id': formatId(this.#localId),
      'leader-revision': hash.hashRevision,
      'leader-compact-revision': hash.compactRevision,
      'leader-hash': hash.hash,
    };
  }

  get #local(): { readonly 'local-member-id': string } {
    return { 'local-member-id': formatId(this.#localId) };
  }

  #hash(): Promise<Result<KvHashReport, RpcError>> {
    return new Promise((done) => this.#ports.hashes.ofKeys(0, done));
  }
}

/** etcd's texts for what a starting member finds. It logs none for a peer that does not answer. */
const startWarnings: Readonly<Record<StartFinding, string | null>> = {
  agrees: null,
  hashDiffers: 'found different hash values from remote peer',
  otherCompaction: 'found different compact revision values from remote peer',
  future: 'cannot fetch hash from slow remote peer',
  compacted: 'cannot fetch hash from remote peer; local member is behind',
  clusterIdMismatch: 'cluster ID mismatch',
  failed: null,
};

/** Returns both sides of a comparison at the start, for the log. */
function comparedFields(own: KvHashReport, { id, endpoints, answer }: PeerHash): LogFields {
  return {
    'local-member-revision': own.hashRevision,
    'local-member-compact-revision': own.compactRevision,
    'local-member-hash': own.hash,
    'remote-peer-id': formatId(id),
    'remote-peer-endpoints': endpoints,
    ...(answer.ok && {
      'remote-peer-revision': answer.value.currentRevision,
      'remote-peer-compact-revision': answer.value.compactRevision,
      'remote-peer-hash': answer.value.hash,
    }),
  };
}
