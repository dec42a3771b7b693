/** Describes baselines and differences, without any value or digest. Pure. */

import type { Unchecked } from '../../faults/model/write.ts';
import { sitesOf } from '../call-sites.ts';
import type { Question } from '../result/write-comparison.ts';
import { type AtomicCode, type WriteComparison, type WriteCount, writesText } from '../result/write-comparison.ts';
import type { Answers } from '../scenario/answers.ts';
import { answerKeys, answerTable, givenAnswers, mergedAnswers } from '../scenario/answers.ts';
import { type Baseline, isCleanup, requiredOf } from './baseline.ts';
import type { Amount, Difference, ExpectedWrite, QuestionReason, Queue } from './model.ts';
import { isQueueCall } from './queues.ts';
import { type CommittedWrite, writesIn } from './writes.ts';

const titles: Readonly<Record<AtomicCode, string>> = {
  'half-done': 'half done',
  'done-twice': 'done twice',
  'not-done': 'reported but not done',
};

export function comparisonOf({ code, written, missing, doubled }: Difference, baseline: Baseline): WriteComparison {
  const readable = requiredOf(baseline).filter(({ verb }) => verb !== 'opaque');
  // A mail or a request is the action's own data only if it stores nothing.
  const stored = readable.every(({ verb }) => verb === 'send')
    ? readable
    : readable.filter(({ verb }) => verb !== 'send');
  const own = stored
    .slice(
      Math.max(
        0,
        stored.findIndex(({ hasId }) => hasId),
      ),
    )
    .filter(({ store, hasId }) => store !== 'redis' || hasId);
  const hasOwnData = (amounts: readonly Amount[]): boolean =>
    amounts.some(({ write }) => own.some(({ kind }) => kind === write.kind));
  const blamesWritten =
    code === 'half-done' && !hasOwnData(written) && (hasOwnData(missing) || written.length < missing.length);
  const blamed = [...(blamesWritten ? written : missing), ...doubled];
  const answers = {
    ...(blamesWritten ? { mayRemain: targetsOf(written) } : { mayLose: targetsOf(missing) }),
    mayRepeat: targetsOf(doubled),
  };
  const firstOwn = written.find((amount) => hasOwnData([amount]));
  const ownCommitAt = written.findIndex(({ write }) => write.commit === firstOwn?.write.commit);
  const ownTargets = targetsOf([
    ...written.slice(ownCommitAt),
    ...missing,
    ...written.filter(({ write }) => write.isPrepared && write.verb !== 'insert'),
  ]);
  return {
    title: titles[code],
    written: countsOf(written),
    missing: countsOf(missing),
    doubled: countsOf(doubled),
    accept: [...baseline.plan.accept, ...targetsOf(blamed)],
    answers: withGiven(answers, baseline),
    isOwnData: hasOwnData(blamed),
    preliminary: targetsOf(written.slice(0, Math.max(0, ownCommitAt))).filter((target) => !ownTargets.includes(target)),
  };
}

export function questionOf(
  action: string,
  difference: Difference,
  { text, answers }: QuestionReason,
  baseline: Baseline,
): Question {
  return {
    action,
    text: reasonText(difference, text),
    harmless: withGiven(answers, baseline),
    harmful: withGiven({ require: Object.values(answers).flat() }, baseline),
  };
}

/** Includes the answers that the user has given, so that the printed line can replace theirs. */
function withGiven(answers: Partial<Answers>, { plan }: Baseline): Partial<Answers> {
  return Object.fromEntries(givenAnswers(mergedAnswers(plan, answers)));
}

function targetsOf(amounts: readonly Amount[]): readonly string[] {
  return unique(amounts.map(({ write }) => write.target));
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

export function reasonText({ code, written, missing, doubled, question }: Difference, reason: string): string {
  if (question?.answers.mayRemain.length)
    return `a failed action leaves ${writesText(countsOf(written))} behind, but ${reason}`;
  const [name, amounts] = code === 'done-twice' ? ['doubled', doubled] : ['missing', missing];
  return `${name} ${writesText(countsOf(amounts))}, but ${reason}`;
}

export function defaultsLine(targets: readonly string[]): string {
  return `default answers: by their names, differences in ${targets.join(', ')} were taken for bookkeeping or jobs; require those that matter`;
}

export function ambiguousLossLine({ caller, target }: ExpectedWrite): string {
  return `unchecked: whether ${caller} retries the job for ${target}, because its completion and its retry look alike: check the data with expect`;
}

/** Names the timers that `limitLines` lacks. */
export function timerLines({ background, queues }: Baseline, timers: readonly CommittedWrite[]): readonly string[] {
  const isNamed = (write: CommittedWrite): boolean =>
    (background.hasWrite(write) && !background.isToldApart(write)) || queues.some((queue) => isQueueCall(write, queue));
  const ignored = timers.filter((write) => background.hasTimer(write) && !isNamed(write));
  return [...Map.groupBy(ignored, ({ caller }) => caller)].map(
    ([caller, writes]) =>
      `not compared: the timers of ${caller} (${unique(writes.map(({ target }) => target)).join(', ')})`,
  );
}

function queueLine({ worker, calls, work }: Queue): string {
  const effect = unique(work.map(({ target }) => target)).join(', ');
  return `unchecked: the calls of ${worker} to its job queue (${unique(calls.map(({ target }) => target)).join(', ')})${effect && `: only the job's effect on ${effect} is compared`}`;
}

/** Lists what the check compares. */
export function requiredText(baseline: Baseline): string {
  return writesText(countsOf(requiredOf(baseline).map((write) => ({ write, amount: write.min }))));
}

/** Returns a line for each thing that the check leaves out. `files` are the databases that bypass the relay. */
export function limitLines(
  { writes, unchecked, idle, plan, queues }: Baseline,
  files: readonly (Unchecked & { readonly process: string })[],
): readonly string[] {
  const unreadQueues = queues.filter(({ calls }) => calls.length > 0);
  const isOnQueue = (write: CommittedWrite): boolean => unreadQueues.some((queue) => isQueueCall(write, queue));
  const idleWrites = writesIn(idle).filter((write) => !isOnQueue(write));
  const exempt = [
    ...writes
      .filter((write) => write.exemption !== null && !isCleanup(write))
      .map(({ target, verb, exemption }) => {
        const isPartly = writes.some((other) => other.target === target && other.exemption === null);
        const part = verb === 'opaque' ? `some of ${target}` : `some ${verb}s of ${target}`;
        return { target: isPartly ? part : target, exemption: exemption?.sentence };
      }),
    ...writes.flatMap((write) =>
      write.exemption === null && write.min < write.max
        ? { target: `the exact number of ${write.target}`, exemption: 'varies' }
        : [],
    ),
    ...idleWrites.flatMap(({ hasId, target, verb }) => {
      const isPartly = verb === 'opaque' && writes.some((own) => own.target === target);
      return hasId ? [] : { target: isPartly ? `${target} while idle` : target, exemption: 'background work' };
    }),
  ];
  const reasons = [...Map.groupBy(exempt, ({ exemption }) => exemption)].map(
    ([reason, group]) => `${unique(group.map(({ target }) => target)).join(', ')} (${reason})`,
  );
  const unread = [
    ...sitesOf(unchecked, idle).flatMap(({ call }) =>
      // Within a transaction, a statement is a write only with its commit.
      (writesIn([{ ...call, commitsUnchecked: true }]).some(isOnQueue) ? [] : (call.unchecked ?? [])).map((entry) => ({
        ...entry,
        process: `${call.caller}>${call.server}`,
      })),
    ),
    ...files,
  ];
  const targets = unique(writes.map(({ target }) => target));
  const allowed = (['mayLose', 'mayRepeat', 'mayRemain', 'comesLater'] as const).flatMap((answer) =>
    plan[answer].flatMap((target) => (targets.includes(target) ? `${target} ${answerTable[answer].meaning}` : [])),
  );
  return unique([
    ...(allowed.length === 0 ? [] : [`your answers: ${allowed.join('; ')}`]),
    ...(reasons.length === 0 ? [] : [`not compared: ${reasons.join('; ')}`]),
    ...unreadQueues.map(queueLine),
    ...unread.map(({ process, what, remedy }) => `unchecked: ${what} (${process})${remedy ? `: ${remedy}` : ''}`),
    ...answerKeys
      .flatMap((answer) => (answer === 'require' ? [] : plan[answer]))
      .filter(
        (target) =>
          ![...writes, ...idleWrites, ...queues.flatMap(({ calls }) => calls)].some((write) => write.target === target),
      )
      .map((target) => `no write matches ${target}: the action writes to ${targets.join(', ') || 'nothing'}`),
  ]);
}

/** Returns why the check cannot compare what it must, or null. */
export function problemOf(baseline: Baseline): string | null {
  const { writes, plan } = baseline;
  const regular = unique(writes.flatMap(({ target, min }) => (min > 0 ? target : [])));
  const absent = plan.require.filter((target) => !regular.includes(target));
  if (absent.length > 0 && regular.length > 0)
    return `atomic.require lists ${absent.join(', ')}, but every execution writes only to ${regular.join(', ')}: correct the name, or remove it`;
  const isSettled = (write: ExpectedWrite): boolean =>
    ['accepted', 'left-to-expect'].includes(write.exemption?.id ?? '') ||
    (plan.require.includes(write.target) && write.isRegular);
  if (writes.some(isSettled) || requiredOf(baseline).some(({ verb }) => verb !== 'opaque')) return null;
  return writes.some(({ min, verb }) => min > 0 && verb !== 'opaque')
    ? 'all its writes look like bookkeeping: list those that matter in atomic: { require: [NAME] }, or choose another action'
    : 'the relay can read no write that it makes in every execution: let it store new data each time, as with $CLUSTERCTL_ACTION_ID, or check the data with expect' +
        (writes.length === 0 ? '; if it is redirected to a login, see "Forms and logins" in the manual' : '');
}

function unique(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)];
}
