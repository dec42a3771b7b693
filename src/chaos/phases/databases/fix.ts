/** Says what to change in a process that does not recover from a fault of its database. Pure. */
import { listed } from '../../../base/text/english.ts';
import { durationText } from '../../../supervisor/observe/event-text.ts';
import { poolLimitMs } from '../../runner/probes/pool-check.ts';
import { comebackMs } from '../../runner/probes/probe-tally.ts';
import { actionPhrase } from '../../scenario/from-commands.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { crashFix } from '../../search/fix.ts';
import type { Failed } from '../../search/phase.ts';
import type { Fix } from '../../search/result.ts';
import { entryOf, type Symptom } from '../../search/symptom.ts';
import type { DatabaseFault } from './faults.ts';

const page = 'reference/stale-primary.md';

export function databaseFix(failed: Failed<DatabaseFault>, scenario: Scenario): Fix | undefined {
  const { symptom, trial, ran } = failed;
  const [fault] = trial;
  if (symptom.type === 'crash') return crashFix(failed);
  if (fault === undefined || (symptom.code !== 'not-recovered' && symptom.code !== 'hangs')) return undefined;

  const limit = durationText(limitMsOf(symptom, scenario));
  const fixFor = (processes: readonly string[], says: string, remedy: string, section: string): Fix => {
    const title = `${listed(processes, 'or')} ${says}`;
    return {
      shared: { id: title, title },
      processes,
      harm: harmOf(symptom, limit),
      remedy,
      manual: `${page}#${section}`,
    };
  };
  const holders = (ran.result.topology?.calls ?? []).flatMap(({ caller, server, readOnly }) =>
    server === fault.server && readOnly?.stuck !== undefined ? entryOf(caller) : [],
  );
  const suspects = suspectsOf(failed, holders.length > 0 ? [...new Set(holders)] : fault.callers);
  if (holders.length > 0)
    return fixFor(
      suspects,
      'keeps a read-only connection after a managed failover',
      "close a connection on the read-only error, or check the server's role when connecting",
      'if-your-application-stays-read-only',
    );
  if (fault.type === 'silence')
    return fixFor(
      suspects,
      'does not recover when its connections go silent',
      `give each call a timeout in the client, well below ${limit}, and close the connection when it expires; keep-alives and a timeout in the server are not enough`,
      'if-a-connection-goes-silent',
    );
  return fixFor(
    suspects,
    'does not recover after its connections were reset',
    'connect again after an error, and keep trying while the server refuses connections',
    'if-a-process-crashes',
  );
}

/** Narrows the candidates to those that the failed check names, if it names any of them. */
function suspectsOf({ symptom, ran }: Failed<DatabaseFault>, candidates: readonly string[]): readonly string[] {
  const { kind, subject, writes, handler } = symptom;
  const probed = ran.result.probes?.find(({ name }) => name === subject)?.processes ?? [];
  const named = kind === 'pool' ? [subject] : kind === 'probe' ? probed : [writes?.missing[0]?.caller ?? handler ?? ''];
  const suspects = candidates.filter((candidate) => named.map(entryOf).includes(candidate));
  return suspects.length > 0 ? suspects : candidates;
}

function harmOf({ kind, subject, code, writes }: Symptom, limit: string): string {
  const beyond = `for more than ${limit} after the fault`;
  if (kind === 'pool') return `Its writes are refused ${beyond}, although no probe or action has noticed.`;
  if (code === 'hangs') return `A request gets no response within ${limit}, although later ones work.`;
  const what = kind === 'action' ? actionOf(subject) : kind === 'probe' ? `the probe ${subject}` : 'the application';
  const effect = writes === undefined ? 'stays down' : 'succeeds without all of its writes';
  return `${what.replace(/^the/, 'The')} ${effect} ${beyond}.`;
}

/** `check` is the name of an action's check. */
export function actionOf(check: string): string {
  return actionPhrase(check.replace(/^action ?/, '') || 'action');
}

/** Returns how long the failed probe or action may take to work again. */
export function limitMsOf({ check, kind }: Symptom, { probes, actions }: Scenario): number {
  const limits = [
    ...probes.flatMap((probe) =>
      probe.type === 'polled' ? { check: `probe ${probe.name}`, ms: probe.limits.outageMs ?? comebackMs } : [],
    ),
    ...actions.map(({ name, settleWithinMs }) => ({ check: `action ${name}`, ms: settleWithinMs })),
  ];
  if (kind === 'pool') return poolLimitMs({ probes, actions });
  return limits.find((limit) => limit.check === check)?.ms ?? Math.min(comebackMs, ...limits.map(({ ms }) => ms));
}
