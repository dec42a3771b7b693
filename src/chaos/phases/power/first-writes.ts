/** Aims cuts at the first writes after a start and after a recovery, with which many stores create a new log. Pure. */
import { type FileCall, fileMatcher } from '../../../faults/model/file-call.ts';
import type { DiskResult } from '../../result/disk-result.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { commandsOf, type Loss } from './cut.ts';
import { patternOf, type RankedCut } from './points.ts';

/** Before all other cuts. A failure after the first start is only a note. */
const ranks = { recovery: -2, start: -1 } as const;

/** Adds these cuts to the `others`, and replaces those that are the same. The periods are those of `surveyScript`. */
export function withFirstWrites(
  others: readonly RankedCut[],
  { process, periods = [], firstPass = [] }: DiskResult,
  { load, actions }: Scenario,
): readonly RankedCut[] {
  // A load writes as soon as the process serves, so its cut must be aimed before the start. An action waits for its step.
  const isByAction = load.type !== 'workload' && actions.length > 0;
  const regular = periods.find(({ period }) => period === 'work')?.calls ?? [];
  const byKind = Map.groupBy(regular, kindOf);
  const first = (['recovery', 'start'] as const).flatMap((during) => {
    const at = periods.findIndex(({ period }) => period === during);
    if (at < 0 || (during === 'start' && !isByAction && load.type !== 'workload')) return [];
    const next = during === 'recovery' && periods[at + 1]?.period === 'work' ? (periods[at + 1]?.calls ?? []) : [];
    const earlier = isByAction ? [] : (periods[at]?.calls ?? []);
    // The clients may not have reconnected before the end of the survey, so the first work stands in for that.
    const work = [...next, ...firstPass, ...regular].filter((call) => byKind.has(kindOf(call)));
    return firstCalls(work).flatMap((call) => {
      const isRegular = during === 'recovery' && (byKind.get(kindOf(call))?.length ?? 0) > 1;
      const file = patternOf(call.file);
      const matches = fileMatcher(file);
      const count = earlier.filter((other) => other.type === call.type && matches(other.file)).length;
      // The first write of the load may have come before the ready check has passed.
      return [...new Set([1, count + 1])].flatMap((nth) =>
        lossesAt(call).map((loss): RankedCut => {
          const aim = { call: call.type, file, nth };
          const place = isByAction
            ? ({ aim, after: during === 'start' ? 'stop' : 'kill' } as const)
            : { aim: { ...aim, during } };
          return { cut: { process, loss, ...place }, rank: ranks[during], isRegular };
        }),
      );
    });
  });
  const words = new Set(first.map(({ cut }) => commandsOf(cut).join()));
  return [...first, ...others.filter(({ cut }) => !words.has(commandsOf(cut).join()))];
}

function kindOf({ type, file }: FileCall): string {
  return `${type} ${patternOf(file)}`;
}

/** Returns the first write, the first sync, and the first write to the synced file. */
function firstCalls(calls: readonly FileCall[]): readonly FileCall[] {
  const writes = calls.filter(({ type }) => type === 'write');
  const sync = calls.find(({ type, file }) => type === 'sync' && writes.some((write) => write.file === file));
  const synced = sync && writes.find(({ file }) => patternOf(file) === patternOf(sync.file));
  return [...new Set([writes[0], synced, sync])].filter((call) => call !== undefined);
}

function lossesAt({ risks }: FileCall): readonly Loss[] {
  return risks.includes('tearable') ? ['none', 'all', 'keep-first', 'keep-later'] : ['none', 'all'];
}
