/** Tells a watcher what a member gives to its WAL, and when that is durable. */
import type { Entry, HardState } from '../../../src/etcd/proto/raftpb.ts';
import type { WalSnapshot } from '../../../src/etcd/proto/walpb.ts';
import type { Wal } from '../../../src/server/storage/wal/wal.ts';
import type { Life } from './life.ts';
import type { LifeDisk } from './life-disk.ts';

export interface WalWatcher<Machine> {
  saving(machine: Machine, hardState: HardState | null, entries: readonly Entry[]): void;
  /** Called when what was saved is durable. */
  synced(machine: Machine, hardState: HardState | null, entries: readonly Entry[]): void;
  snapshotSaved(machine: Machine, snapshot: WalSnapshot): void;
  /** Called when a restart no longer needs the log up to `index`. */
  releasing(machine: Machine, index: number): void;
}

interface WalOwner<Machine> {
  readonly life: Life;
  readonly disk: LifeDisk;
  readonly machine: Machine;
}

/** Replaces methods of the WAL by ones that also tell the watcher. */
export function watchWal<Machine>(
  wal: Wal,
  { life, disk, machine }: WalOwner<Machine>,
  watcher: WalWatcher<Machine>,
): void {
  const save = wal.save.bind(wal);
  const releaseTo = wal.releaseTo.bind(wal);
  const saveSnapshot = wal.saveSnapshot.bind(wal);
  /** Saves without their own sync. They are durable after the next save that has one. */
  const written: (() => void)[] = [];
  const watched: Pick<Wal, 'save' | 'releaseTo' | 'saveSnapshot'> = {
    save: (hardState, entries, mustSync, done) => {
      if (life.hasEnded) return;
      watcher.saving(machine, hardState, entries);
      const { begun } = disk.logSyncs;
      save(hardState, entries, mustSync, (error) => {
        written.push(() => watcher.synced(machine, hardState, entries));
        // Whatever the log reports, only a sync that began after this call makes anything durable.
        if (error === null && mustSync && disk.logSyncs.ended > begun) for (const synced of written.splice(0)) synced();
        done(error);
      });
    },
    releaseTo: (index) => {
      if (!life.hasEnded) watcher.releasing(machine, index);
      releaseTo(index);
    },
    saveSnapshot: async (snapshot) => {
      await saveSnapshot(snapshot);
      watcher.snapshotSaved(machine, snapshot);
    },
  };
  Object.assign(wal, watched);
}
