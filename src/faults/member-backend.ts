/** Faults that a bundled member carries out within itself. Names are process names. */

import type { Result } from '../base/result.ts';
import type { AdminClockRule } from '../etcd/admin-protocol.ts';
import type { DiskRule } from './command.ts';

export interface MemberBackend {
  /** Sets what is wrong with a member's disk. Null means that the disk is healthy. */
  setDisk(name: string, rule: DiskRule | null): Promise<Result<void, string>>;
  /** Sets what is wrong with a member's clock. Null means that the clock is right. */
  setClock(name: string, rule: AdminClockRule | null): Promise<Result<void, string>>;
  /** Writes again what members are to do from their next start on, after the files with it were lost. */
  rewriteOrders(): void;
  /** Makes a member lose what it has not synced. It has to be killed then. Resolves to the number of bytes. */
  losePower(name: string): Promise<Result<number, string>>;
  /** Resolves to the number of a member's syncs and writes that a rule has touched since the run began, or to null if it cannot be asked. */
  syncsHit(name: string): Promise<number | null>;
  /** Resolves to how far the member's time of day is ahead of the real one, or to null if it cannot be asked. */
  clockAheadMs(name: string): Promise<number | null>;
}
