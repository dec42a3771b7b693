/** What is not demanded while a member of a declared cluster may be removed. */
import { listed } from '../../../base/english.ts';
import type { Connection } from '../../load/workloads/plan.ts';
import type { CheckCode, CheckReport } from '../../result/result.ts';

/** The failures that say only that something has not happened in time. */
const progressCodes: readonly (CheckCode | undefined)[] = [
  'not-recovered',
  'no-leader',
  'no-progress',
  'no-failover',
  'no-progress',
  'outage',
  'too-slow',
];

/** Makes a lack of progress inconclusive if these members were not added again. Any other failure stands. */
export function excusedByAbsence(report: CheckReport, absent: readonly string[]): CheckReport {
  if (absent.length === 0 || report.outcome !== 'failed' || !progressCodes.includes(report.code)) return report;
  const detail = `${report.detail}; but no progress is required, because ${listed(absent, 'and')} may be missing from the cluster`;
  return { ...report, outcome: 'inconclusive', code: 'undecided', detail };
}

/** Discards what a node reads while it is absent, because a removed member may keep serving its old copy. */
export function withoutOldReads(connection: Connection, isAbsent: () => boolean): Connection {
  return {
    async ask(request) {
      const wasAbsent = isAbsent();
      const reply = await connection.ask(request);
      const isOld = request.type === 'read' && reply.type === 'ok' && (wasAbsent || isAbsent());
      return isOld ? { type: 'refused', reason: 'the response is ignored, because the member may be removed' } : reply;
    },
    close: () => connection.close(),
  };
}
