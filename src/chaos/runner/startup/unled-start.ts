/** Judges a fair scenario whose declared cluster has got no leader. */
import type { CheckReport } from '../../result/result.ts';
import type { CampaignLog } from '../clusters/no-leader.ts';
import type { ScenarioLoad } from '../loads/scenario-load.ts';

/**
 * Resolves to a failure only if the members campaign, reach each other, and acknowledge no write. Otherwise adds the
 * doubt to `start`. `peers` says what shows that they reach each other, and is null if nothing does.
 */
export async function judgeUnledStart(
  start: CheckReport,
  { members, evidence }: Pick<CampaignLog, 'members' | 'evidence'>,
  peers: 'exchanged traffic' | 'had their real addresses' | null,
  load: Pick<ScenarioLoad, 'tryWrites'>,
): Promise<CheckReport> {
  const undecided = (doubt: string): CheckReport => ({ ...start, detail: `${start.detail}; ${doubt}` });
  if (evidence === null)
    return undecided('no majority was seen to campaign: check how the members start, and their role query');
  if (peers === null)
    return undecided(`${evidence}, but no traffic passed between them: check the addresses of their peers`);
  const written = await load.tryWrites(members);
  if (written === null)
    return undecided(`${evidence}; add a workload on the members, to show whether they accept writes`);
  if (written.ok) return undecided(`${written.value} has acknowledged a write: check the pattern leader`);
  const detail = `${start.detail}, although ${evidence} and ${peers}; no member acknowledged a write (${written.error})`;
  return { kind: 'election', subject: 'at the start', outcome: 'failed', code: 'no-leader', detail };
}
