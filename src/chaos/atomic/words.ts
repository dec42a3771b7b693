/** Describes baselines and differences, without any value or digest. Pure. */
import { groupBy } from '../../base/group-by.ts';
import type { Unchecked } from '../../faults/model/write.ts';
import { sitesOf } from '../call-sites.ts';
import { type AtomicCode, type WriteComparison, type WriteCount, writesText } from '../result/write-comparison.ts';
import type { AtomicPlan } from '../scenario/scenario.ts';
import { accepted, type Baseline, requiredOf } from './baseline.ts';
import type { Amount, Difference } from './compare.ts';
import { writesIn } from './run-writes.ts';

const titles: Readonly<Record<AtomicCode, string>> = {
  'half-done': 'half done',
  'done-twice': 'done twice',
  'not-done': 'reported but not done',
};

export function comparisonOf({ code, written, missing, doubled }: Difference, plan: AtomicPlan): WriteComparison {
  const targetsOf = (amounts: readonly Amount[]): readonly string[] => unique(amounts.map(({ write }) => write.target));
  const wrong = targetsOf([...missing, ...doubled]);
  const fewest = code === 'half-done' && targetsOf(written).length < wrong.length ? targetsOf(written) : wrong;
  return {
    title: titles[code],
    written: countsOf(written),
    missing: countsOf(missing),
    doubled: countsOf(doubled),
    accept: [...plan.accept, ...fewest],
  };
}

function countsOf(amounts: readonly Amount[]): readonly WriteCount[] {
  return amounts.map(({ write: { caller, server, target, verb }, amount }) => ({
    caller,
    server,
    target,
    verb,
    count: amount,
  }));
}

export function noteText({ code, written, missing, doubled, doubt }: Difference): string {
  if (missing.length + doubled.length === 0) return `written ${writesText(countsOf(written))}, but ${doubt}`;
  const [name, amounts] = code === 'done-twice' ? ['doubled', doubled] : ['missing', missing];
  return `${name} ${writesText(countsOf(amounts))}, but ${doubt}`;
}

/** Lists what the check compares. */
export function requiredText(baseline: Baseline): string {
  return writesText(countsOf(requiredOf(baseline).map((write) => ({ write, amount: write.min }))));
}

/** Returns a line for each thing that the check leaves out. `files` are the databases that bypass the relay. */
export function limitLines(
  { writes, unchecked, idle }: Baseline,
  plan: AtomicPlan,
  files: readonly (Unchecked & { readonly process: string })[],
): readonly string[] {
  const exempt = [
    ...writes
      .filter(({ exemption }) => exemption !== null)
      .map(({ target, verb, exemption }) => {
        const isPartly = writes.some((other) => other.target === target && other.exemption === null);
        return { target: isPartly ? `some ${verb}s of ${target}` : target, exemption };
      }),
    ...writes.flatMap((write) =>
      write.exemption === null && write.min < write.max
        ? { target: `the exact number of ${write.target}`, exemption: 'varies' }
        : [],
    ),
    ...writesIn(idle).flatMap((write) => (write.hasId ? [] : { ...write, exemption: 'background work' })),
  ];
  const reasons = [...groupBy(exempt, ({ exemption }) => exemption)].map(
    ([reason, group]) => `${unique(group.map(({ target }) => target)).join(', ')} (${reason})`,
  );
  const unread = [
    ...sitesOf(unchecked, idle).flatMap(({ call }) =>
      (call.unchecked ?? []).map((entry) => ({ ...entry, process: `${call.caller}>${call.server}` })),
    ),
    ...files,
  ];
  const targets = unique(writes.map(({ target }) => target));
  return unique([
    ...(reasons.length === 0 ? [] : [`not compared: ${reasons.join('; ')}`]),
    ...unread.map(({ process, what, remedy }) => `unchecked: ${what} (${process})${remedy ? `: ${remedy}` : ''}`),
    ...plan.accept
      .filter((target) => !targets.includes(target))
      .map((target) => `no write matches ${target}: the action writes to ${targets.join(', ') || 'nothing'}`),
  ]);
}

/** Returns why the check cannot compare what it must, or null. */
export function problemOf({ writes }: Baseline, plan: AtomicPlan): string | null {
  const regular = unique(writes.flatMap(({ target, min }) => (min > 0 ? target : [])));
  const absent = plan.require.filter((target) => !regular.includes(target));
  if (absent.length > 0 && regular.length > 0)
    return `atomic.require lists ${absent.join(', ')}, but every run writes only to ${regular.join(', ')}: correct the name, or remove it`;
  if (writes.some(({ exemption }) => exemption === null || exemption === accepted)) return null;
  return regular.length > 0
    ? 'all its writes look like bookkeeping: list those that matter in atomic: { require: [NAME] }, or choose another action'
    : 'the relay can read no write that it makes in every run: let it store new data each time, as with $CLUSTERCTL_ACTION_ID, or check the data with expect';
}

function unique(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)];
}
