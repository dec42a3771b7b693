/** Compares the writes of an execution with the baseline: all are there once, or the action has failed and none remains. Pure. */

import type { AtomicCode } from '../result/write-comparison.ts';
import type { Answer } from '../scenario/answers.ts';
import type { Amount, Amounts, ComparedExecution } from './amounts.ts';
import { amountsOf, ownExecutionOf } from './amounts.ts';
import type { Baseline, ExpectedWrite } from './baseline.ts';
import { balanced } from './baseline.ts';
import type { Doubt } from './doubts.ts';
import {
  doubtOfDoubled,
  doubtOfMissing,
  doubtOfRequests,
  doubtOfResponse,
  doubtOfWorker,
  storedJobFor,
} from './doubts.ts';
import type { CommittedWrite } from './writes.ts';
import { amountOf, isSameTarget } from './writes.ts';

export interface Difference extends Amounts {
  readonly code: AtomicCode;
  /** Why the wire cannot decide it, which makes it a question. Null for a finding. */
  readonly doubt: Doubt | null;
}

/** Returns null if the execution is atomic, or if answers excuse all that differs. */
export function compare(baseline: Baseline, execution: ComparedExecution): Difference | null {
  const whole = differencesOf(baseline, execution).flatMap((difference) =>
    difference.code === 'half-done' ? byRequest(difference, baseline, execution) : difference,
  );
  return whole.find(({ doubt }) => doubt === null) ?? whole[0] ?? unfulfilled(baseline, execution)[0] ?? null;
}

/** A command that fails between two requests is not half done, if each request is all or nothing. */
function byRequest(whole: Difference, baseline: Baseline, execution: ComparedExecution): readonly Difference[] {
  const { requests } = baseline;
  const inDoubt = (difference: Difference): Difference => ({
    ...difference,
    doubt: difference.doubt ?? doubtOfRequests(difference, baseline),
  });
  if (requests === null) return [inDoubt(whole)];
  if (requests.size < 2 || whole.missing.every(({ write }) => write.isLate)) return [whole];
  const partial = [...requests.keys()]
    .flatMap((name) => differencesOfRequest(name, baseline, execution))
    .filter(({ code }) => code === 'half-done')
    .map((difference) =>
      [difference.written, difference.missing].some((amounts) => amounts.every(({ write }) => write.isDeferred))
        ? inDoubt(difference)
        : difference,
    );
  // A worker writes during whichever request polls for its result, so no single request need lack those writes.
  if (!whole.missing[0]?.write.isDeferred) return partial;
  return [{ ...whole, doubt: whole.doubt ?? doubtOfWorker(whole, baseline) }, ...partial];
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
    .map((difference) => ({ ...difference, doubt: difference.doubt ?? doubtOfResponse(difference, baseline) }));
}

function differencesOfRequest(name: string, baseline: Baseline, execution: ComparedExecution): readonly Difference[] {
  const usual = new Map(baseline.writes.map((write) => [write.kind, write]));
  const writes = (baseline.requests?.get(name) ?? []).map((write): ExpectedWrite => {
    const { exemption, role, isVital } = usual.get(write.kind) ?? write;
    // What a later request deletes, such as a cart, is not temporary within this one.
    const own = write.isTransient ? balanced : write.min > 0 ? null : write.exemption;
    return {
      ...write,
      role,
      ...(isVital && { isVital }),
      exemption: exemption === null || exemption === balanced ? own : exemption,
    };
  });
  // A repair can come after the end of the command.
  const isOfRequest = ({ request }: CommittedWrite): boolean =>
    request === name ||
    (request === undefined && name === execution.writes.findLast((write) => write.request)?.request);
  return differencesOf({ ...baseline, writes }, { ...execution, writes: execution.writes.filter(isOfRequest) });
}

function differencesOf(baseline: Baseline, compared: ComparedExecution): readonly Difference[] {
  const execution = ownExecutionOf(baseline, compared);
  const all = amountsOf(baseline, execution);
  const without = (answer: Answer, amounts: readonly Amount[]): readonly Amount[] =>
    amounts.filter(({ write }) => !hasAnswer(answer, write, baseline));
  const isAwaited = ({ write }: Amount): boolean =>
    hasAnswer('comesLater', write, baseline) && storedJobFor(write, baseline, execution) !== undefined;
  const amounts = {
    written: without('mayRemain', all.written),
    missing: without('mayLose', all.missing).filter((amount) => !isAwaited(amount)),
    doubled: without('mayRepeat', all.doubled),
  };
  const differences: Difference[] = [];
  if (amounts.doubled.length > 0)
    differences.push({ ...amounts, code: 'done-twice', doubt: doubtOfDoubled(amounts, baseline, execution) });
  if (amounts.missing.length > 0 && (execution.hasSucceeded || amounts.written.length > 0))
    differences.push({
      ...amounts,
      code: execution.hasSucceeded ? 'not-done' : 'half-done',
      doubt: doubtOfMissing(amounts, baseline, execution),
    });
  return differences;
}

/** The user's answer, or else the default of the write's role. */
function hasAnswer(answer: Answer, write: ExpectedWrite, { plan, outboxes }: Baseline): boolean {
  const { target, role, isVital, hasId } = write;
  if (plan[answer].includes(target) || role === 'session' || role === 'read') return true;
  if (role === 'bookkeeping') return !isVital || answer === 'mayRemain' || (answer === 'mayRepeat' && !hasId);
  // A job that is retried goes through its states again.
  return (
    role === 'queue' &&
    answer === 'mayRepeat' &&
    outboxes.some((job) => isSameTarget(job, write) && job.kind !== write.kind)
  );
}

/** Returns the targets whose default answers have changed the verdict on an execution. `withoutDefaults` is a baseline without roles. */
export function defaultsUsed(
  baseline: Baseline,
  withoutDefaults: Baseline,
  execution: ComparedExecution,
): readonly string[] {
  const [judged, plain] = [compare(baseline, execution), compare(withoutDefaults, execution)];
  if (judged?.code === plain?.code && judged?.doubt?.type === plain?.doubt?.type) return [];
  const differing =
    plain === null ? [] : [...plain.missing, ...plain.doubled, ...(plain.code === 'half-done' ? plain.written : [])];
  const named = (writes: readonly CommittedWrite[]): readonly string[] =>
    writes.flatMap((write) => (baseline.roleOf(write, true) === null ? [] : write.target));
  const direct = named(differing.map(({ write }) => write));
  return [...new Set(direct.length > 0 ? direct : named([...baseline.writes, ...execution.writes]))];
}
