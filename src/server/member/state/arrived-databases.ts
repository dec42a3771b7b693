/**
 * Databases that the leader has sent, from their arrival until Raft takes their snapshots.
 *
 * A leader may name an earlier entry than the last one that its database holds. A real etcd does so while it is still reading its log after
 * a start. Raft is then given a snapshot that describes exactly the database. So it never asks for entries that the database holds already,
 * it knows the voters as of that entry, and the log on disk continues where the database ends, whenever power fails.
 */
import { Duration } from '../../../base/text/duration.ts';
import { humanBytes } from '../../../base/text/human-bytes.ts';
import { type ConfState, type Message, messageType, type Snapshot } from '../../../etcd/proto/raftpb.ts';
import { formatId } from '../../cluster/ids.ts';
import { readDatabaseFile } from '../../storage/backend/read-file.ts';
import { saveSnapshotDatabase, snapshotDatabasePath } from '../../storage/snapshot/snapshot-databases.ts';
import type { Environment } from '../ports.ts';
import { snapshotOf } from './database-snapshot.ts';
import type { CurrentState } from './state.ts';

export interface ArrivalPorts {
  /** The directory with the .snap files and the database. */
  readonly directory: string;
  readonly states: CurrentState;
}

type ArrivalEnvironment = Pick<Environment, 'clock' | 'disk' | 'logger' | 'metrics'>;

export class ArrivedDatabases {
  readonly #environment: ArrivalEnvironment;
  readonly #ports: ArrivalPorts;
  /** Snapshots of databases that are ahead of their messages, by the index that the messages name. */
  readonly #ahead = new Map<number, Snapshot>();

  constructor(environment: ArrivalEnvironment, ports: ArrivalPorts) {
    this.#environment = environment;
    this.#ports = ports;
  }

  /**
   * Stores a database. It is durable when the promise resolves. Rejects if the database cannot be stored, or does not match the message.
   */
  async receive(message: Message, database: AsyncIterable<Uint8Array>): Promise<void> {
    const from = formatId(message.from);
    const ended = this.#environment.metrics.maintenance.receivingSnapshot(from);
    try {
      const { index, confState } = message.snapshot?.metadata ?? { index: 0, confState: null };
      await this.#save(from, index, confState, database);
      ended(true);
    } catch (error) {
      ended(false);
      throw error;
    }
  }

  /** Returns the message as Raft should see it, once its database has arrived. */
  asArrived(message: Message): Message {
    if (message.type !== messageType.snap) return message;
    const snapshot = this.#ahead.get(message.snapshot?.metadata.index ?? 0);
    return snapshot === undefined ? message : { ...message, snapshot };
  }

  /** Forgets the databases before a snapshot that is now durable. */
  release(index: number): void {
    for (const [named, { metadata }] of this.#ahead) if (metadata.index < index) this.#ahead.delete(named);
  }

  async #save(
    from: string,
    named: number,
    confState: ConfState | null,
    database: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const { clock, disk, logger, metrics } = this.#environment;
    const { directory, states } = this.#ports;
    const begunMs = clock.monotonicMs();
    const { bytes, snapshot } = await saveSnapshotDatabase(disk, directory, database, async (path) => {
      const found = await readDatabaseFile(disk, path, (content) => snapshotOf(content, confState));
      assertHolds(found, named);
      return found;
    });
    const { index } = snapshot.metadata;
    if (index > named) this.#ahead.set(named, snapshot);
    const tookMs = clock.monotonicMs() - begunMs;
    metrics.maintenance.databaseSaveSeconds.observe(tookMs / 1000);
    const size = humanBytes(bytes);
    logger.info('saved database snapshot to disk', { path: snapshotDatabasePath(directory, index), bytes, size });
    logger.info('received and saved database snapshot', {
      'local-member-id': formatId(states.current.membership.localId),
      'remote-snapshot-sender-id': from,
      'incoming-snapshot-index': index,
      'incoming-snapshot-size-bytes': bytes,
      'incoming-snapshot-size': size,
      'download-took': Duration.fromMs(tookMs),
    });
  }
}

/** Throws if the database cannot replace the snapshot at the index `named`. */
function assertHolds({ metadata: { index, term } }: Snapshot, named: number): void {
  const database = `the database of the snapshot at index ${named} holds the state after entry ${index}`;
  if (index < named) throw new Error(`${database} only`);
  if (index > named && term === 0) throw new Error(`${database}, but does not say of which term that is`);
}
