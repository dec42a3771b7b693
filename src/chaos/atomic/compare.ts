/** Compares the writes of an execution with the baseline: all are there once, or the action has failed and none remains. Pure. */

import { mergedAnswers } from '../scenario/answers.ts';
import { amountsOf, ownExecutionOf } from './amounts.ts';
import type { Baseline } from './baseline.ts';
import { factsOf, withExemption } from './classify.ts';
import type {
  Amount,
  Amounts,
  ComparedExecution,
  Difference,
  Exemption,
  ExpectedWrite,
  OwnExecution,
  QuestionReason,
} from './model.ts';
import { answerOfSide, questionAbout, type Side } from './questions.ts';
import { jobStateOf } from './queues.ts';
import { type RequestProblem, rulingOn } from './rules/rule.ts';
import type { CommittedWrite } from './writes.ts';
import { amountOf } from './writes.ts';

/** Returns null if the execution is atomic, or if answers excuse all that differs. */
export function compare(baseline: Baseline, execution: ComparedExecution): Difference | null {
  const whole = differencesOf(baseline, execution).flatMap((difference) =>
    difference.code === 'half-done' ? byRequest(difference, baseline, execution) : difference,
  );
  // A repeated upsert that has probably changed nothing must not hide another difference.
  const [first] = whole.filter(({ question }) => question?.type !== 'insertion');
  return (
    whole.find(({ question }) => question === null) ?? first ?? unfulfilled(baseline, execution)[0] ?? whole[0] ?? null
  );
}

/** A command that fails between two requests is not half done, if each request is all or nothing. */
function byRequest(whole: Difference, baseline: Baseline, execution: ComparedExecution): readonly Difference[] {
  const { requests } = baseline;
  const inseparable = (difference: Difference): Difference =>
    withProblem(difference, 'inseparable', baseline, execution);
  if (requests === null) return [inseparable(whole)];
  if (requests.size < 2 || whole.missing.every(({ write }) => write.isLate)) return [whole];
  const partial = [...requests.keys()]
    .flatMap((name) => differencesOfRequest(name, baseline, execution))
    .filter(({ code }) => code === 'half-done')
    .map((difference) =>
      [difference.written, difference.missing].some((amounts) => amounts.every(({ write }) => write.isDeferred))
        ? inseparable(difference)
        : difference,
    );
  // A worker writes during whichever request polls for its result, so no single request need lack those writes.
  if (!whole.missing[0]?.write.isDeferred) return partial;
  return [withProblem(whole, 'worker', baseline, execution), ...partial];
}

/** Looks for a request that has reported success without its writes. A later request may have failed the command for that. */
function unfulfilled(baseline: Baseline, execution: ComparedExecution): readonly Difference[] {
  // The command may have repeated the request.
  const isLacking = ({ write }: Amount): boolean =>
    baseline.writes.some(
      ({ kind, min, isDeferred }) => kind === write.kind && !isDeferred && amountOf(execution.writes, kind) < min,
    );
  return (execution.acknowledged ?? [])
    .flatMap((name) => differencesOfRequest(name, baseline, { ...execution, hasSucceeded: true }))
    .filter(({ code, missing }) => code === 'not-done' && missing.some(isLacking))
    .map((difference) => withProblem(difference, 'acknowledged', baseline, execution));
}

/** Turns a finding into a question about the requests of the command, unless the user requires its writes. */
function withProblem(
  difference: Difference,
  problem: RequestProblem,
  baseline: Baseline,
  execution: ComparedExecution,
): Difference {
  if (difference.question !== null) return difference;
  const side = problem === 'inseparable' ? 'written' : 'missing';
  const question = questionAbout(side, difference, baseline, ownExecutionOf(baseline, execution), problem);
  return { ...difference, question };
}

function differencesOfRequest(name: string, baseline: Baseline, execution: ComparedExecution): readonly Difference[] {
  const usual = new Map(baseline.writes.map((write) => [write.kind, write]));
  const writes = (baseline.requests?.get(name) ?? []).map((write): ExpectedWrite => {
    const { exemption, role, isVital } = usual.get(write.kind) ?? write;
    const hasOwnExemption = exemption === null || exemption.id === 'cancelled-by-delete';
    return {
      ...write,
      role,
      ...(isVital && { isVital }),
      exemption: hasOwnExemption ? exemptionWithinRequest(write, baseline) : exemption,
    };
  });
  // A repair can come after the end of the command.
  const isOfRequest = ({ request }: CommittedWrite): boolean =>
    request === name ||
    (request === undefined && name === execution.writes.findLast((write) => write.request)?.request);
  return differencesOf({ ...baseline, writes }, { ...execution, writes: execution.writes.filter(isOfRequest) });
}

/** What a later request deletes, such as a cart, is not temporary within the request that inserts it. */
function exemptionWithinRequest(write: ExpectedWrite, { rules }: Baseline): Exemption | null {
  const facts = { ...factsOf(write, null), isRegular: write.isRegular, alwaysExpires: false };
  const own = write.isTransient ? { ...facts, isRegular: true, isTemporary: true } : facts;
  return withExemption(own, mergedAnswers(), rules).exemption;
}

function differencesOf(baseline: Baseline, compared: ComparedExecution): readonly Difference[] {
  const execution = ownExecutionOf(baseline, compared);
  const amounts = withoutAllowed(amountsOf(baseline, execution), baseline, execution);
  const ask = (side: Side): QuestionReason | null => questionAbout(side, amounts, baseline, execution);
  const differences: Difference[] = [];
  if (amounts.doubled.length > 0) differences.push({ ...amounts, code: 'done-twice', question: ask('doubled') });
  if (amounts.missing.length === 0) return differences;
  if (execution.hasSucceeded) differences.push({ ...amounts, code: 'not-done', question: ask('missing') });
  // A failed execution is atomic if the missing writes do not matter, or if those that remain do not.
  else if (amounts.written.length > 0)
    differences.push({ ...amounts, code: 'half-done', question: ask('missing') ?? ask('written') });
  return differences;
}

/** Leaves out the differences that an answer allows, or that the life of a job explains. */
function withoutAllowed(all: Amounts, baseline: Baseline, execution: OwnExecution): Amounts {
  const { rules, plan: answers } = baseline;
  const unallowed = (side: Side, missing: readonly Amount[]): readonly Amount[] => {
    const answer = answerOfSide[side];
    return all[side].filter(
      ({ write }) =>
        rulingOn(rules, 'answer', { write, answer, answers, missing })?.effect !== 'allow' &&
        rulingOn(rules, 'job', { write, answer, all, baseline, execution }) === null,
    );
  };
  const missing = unallowed('missing', []);
  return { ...all, missing, written: unallowed('written', missing), doubled: unallowed('doubled', missing) };
}

/** Returns the missing writes that `comesLater` allows, although their job may have been completed. */
export function ambiguousLosses(baseline: Baseline, compared: ComparedExecution): readonly ExpectedWrite[] {
  const execution = ownExecutionOf(baseline, compared);
  return amountsOf(baseline, execution).missing.flatMap(({ write }) =>
    baseline.plan.comesLater.includes(write.target) &&
    baseline.queues.some((queue) => jobStateOf(write, queue, execution) === 'ambiguous')
      ? write
      : [],
  );
}

/** Returns the targets whose default answers have changed the verdict on an execution. `withoutDefaults` is a baseline without roles. */
export function defaultsUsed(
  baseline: Baseline,
  withoutDefaults: Baseline,
  execution: ComparedExecution,
): readonly string[] {
  const [judged, plain] = [compare(baseline, execution), compare(withoutDefaults, execution)];
  if (judged?.code === plain?.code && judged?.question?.type === plain?.question?.type) return [];
  const differing =
    plain === null ? [] : [...plain.missing, ...plain.doubled, ...(plain.code === 'half-done' ? plain.written : [])];
  const named = (writes: readonly CommittedWrite[]): readonly string[] =>
    writes.flatMap((write) => (baseline.roleOf(write, true) === null ? [] : write.target));
  const direct = named(differing.map(({ write }) => write));
  return [...new Set(direct.length > 0 ? direct : named([...baseline.writes, ...execution.writes]))];
}
