/** Words the response to the injection of faults. */
import type { FaultReply } from '../../supervisor/control/protocol.ts';
import type { Applied, FaultReport, FaultTools } from '../model/tools.ts';
import { formatMs } from '../model/words.ts';
import type { ActiveFault } from './active-faults.ts';

/** A fault that has begun. `done` resolves when the fault's command can return. */
export interface Begun extends FaultReport {
  readonly active: ActiveFault;
  readonly done: Promise<Applied>;
  readonly gaps: readonly string[];
}

/** `reports` are the results of the faults' steps. */
export function replyOf(faults: readonly Begun[], reports: readonly FaultReport[], tools: FaultTools): FaultReply {
  const described = faults.map(({ active }) => describe(active, tools));
  const hint = described.find((description) => description.hint !== null)?.hint ?? null;
  const text = described.map(({ line }) => line).join('\n');
  const doubt = faults[0]?.active.plan.doubt ?? faults.find((fault) => fault.doubt !== undefined)?.doubt;
  const gaps = faults.flatMap((fault) => fault.gaps);
  const isPowerFailure = faults.some(({ lostWrites }) => lostWrites !== undefined);
  const election = reports.find(({ isElected }) => isElected !== undefined);
  return {
    text,
    faults: faults.map(({ active }) => active.facts),
    ...(election && { isElected: election.isElected, election: election.summary ?? '' }),
    ...(election?.isUndeposed && { isUndeposed: true }),
    ...(hint !== null && { hint }),
    ...(doubt !== undefined && { doubt }),
    ...(gaps.length > 0 && { gaps }),
    ...(isPowerFailure && { lostWrites: faults.flatMap(({ lostWrites = [] }) => lostWrites) }),
  };
}

function describe(active: ActiveFault, tools: FaultTools): { readonly line: string; readonly hint: string | null } {
  const { id, text, injectedMs, effectiveMs } = active.facts;
  const { kind, plan } = active;
  const hint = effectiveMs === null && 'hint' in kind ? kind.hint(plan, tools) : outlasted(active);
  const shown = effectiveMs === null ? unseen(active, hint) : `after ${effectiveMs - injectedMs} ms`;
  return { line: `${id}: ${text} (${shown})`, hint };
}

/**
 * Says that the time of a fault on a remote member was over before the fault's effect showed. Null if the effect showed
 * in time.
 */
function outlasted({ plan: { isRemote, command }, facts, lifetime }: ActiveFault): string | null {
  if (!isRemote || command.forMs === undefined || facts.effectiveMs !== null || !lifetime.signal.aborted) return null;
  return `the command and its effect took longer than \`for\` (${formatMs(command.forMs)}), which includes both: raise \`for\``;
}

function unseen({ lifetime, kind }: ActiveFault, hint: string | null): string {
  if (hint !== null) return `no effect observed: ${hint}`;
  if (lifetime.signal.aborted) return 'healed before an effect was observed';
  if ('whyUnseen' in kind) return `no effect observed yet: ${kind.whyUnseen}`;
  return kind.isArmed ? 'armed' : 'no effect observed yet';
}
