/** Maintenance metrics that note every value. */
import type { MaintenanceMetrics } from '../../../src/server/member/member-metrics.ts';

/** Adds each observed value to the notes, as `name value`. */
export function notedMaintenance(notes: string[]): MaintenanceMetrics {
  const noting = (name: string) => ({ observe: (value: number) => notes.push(`${name} ${value}`) });
  const showing = (name: string) => ({ set: (value: number) => notes.push(`${name} ${value}`) });
  return {
    defragmenting: showing('defragmenting'),
    applyingSnapshot: showing('applyingSnapshot'),
    compactionMs: noting('compactionMs'),
    compactionPauseMs: noting('compactionPauseMs'),
    compacted: (nowMs) => notes.push(`compacted ${nowMs}`),
    hashRevisionSeconds: noting('hashRevisionSeconds'),
    snapshotSaveSeconds: noting('snapshotSaveSeconds'),
    databaseSaveSeconds: noting('databaseSaveSeconds'),
    sendingSnapshot: (to) => (succeeded) => notes.push(`sent to ${to} ${succeeded}`),
    receivingSnapshot: (from) => (succeeded) => notes.push(`received from ${from} ${succeeded}`),
  };
}
