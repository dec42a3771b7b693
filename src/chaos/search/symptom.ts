/** Says in which ways a run has failed, so that the failures of two runs can be compared. Pure. */

import { raceTitles } from '../result/race.ts';
import { type CheckResult, concernOf, type FaultPeriod, type ScenarioResult, spanOf } from '../result/result.ts';
import { comparisonKey } from '../result/write-comparison.ts';
import { shapeOf } from '../runner/logs/line-shape.ts';

/** In the order in which one type tends to cause the next. */
const types = ['crash', 'promise', 'outage', 'recovery'] as const;
/** The worst first. `hang` is one request, while later ones work. `file-limit` is an exit under `limit --files`. */
const severities = ['wrong-data', 'crash', 'no-progress', 'hang', 'file-limit'] as const;
export type Severity = (typeof severities)[number];
/** How many leading words identify a forbidden line. Later words tend to be data. */
const lineWords = 5;
/** How many last words of a crash tell its cause from other causes. */
const errorWords = 6;
/** How long after its cause an exit may be noticed. */
const exitDelayMs = 500;

export interface Symptom
  extends Pick<
    CheckResult,
    'kind' | 'code' | 'failure' | 'when' | 'writes' | 'race' | 'stillHolds' | 'isCertain' | 'handler'
  > {
  /** The operations that contradict each other. */
  readonly witness?: CheckResult['witness'];
  readonly type: (typeof types)[number];
  readonly severity: Severity;
  /** The name of the check that has failed. */
  readonly check: string;
  /** The process, the probe, or else the check. */
  readonly subject: string;
  /** The beginning of a sentence that ends with the faults: "page stays down after". */
  readonly says: string;
  /** Equal for two runs that fail in the same way. */
  readonly key: string;
  /** Tells bugs with the same key apart: the start of a forbidden line, what a recovery lacks, or whether a probe timed out. */
  readonly manner: string;
  readonly detail: string;
  /** The process that has crashed, if any. */
  readonly process?: string;
  /**
   * The words of a crash's error. The words are equal for crashes with one cause. Absent if the output has no error.
   */
  readonly error?: string;
  /** The process has crashed while it started after a power failure. */
  readonly isAfterPowerFailure?: true;
  /** The probe came back after the heal, but too late. */
  readonly isLate?: true;
}

/**
 * Returns the symptoms, the likeliest cause of the other symptoms first. `usualShapes` has the `shapeOf` each line of
 * the run without faults. Such a line is not the error of a crash.
 */
export function symptomsOf(result: ScenarioResult, usualShapes: ReadonlySet<string> = new Set()): readonly Symptom[] {
  const { checks, steps, topology, faults = [] } = result;
  const recovery = { name: 'recovery', kind: 'recovery', subject: null, code: 'not-recovered' } as const;
  const waits = steps
    .filter(({ until }) => until === 'recovered')
    .map(({ outcome, detail }) => ({ ...recovery, outcome, detail }));
  const names = new Set(topology?.processes.map(({ name }) => name));
  return [...checks, ...waits]
    .filter(({ outcome }) => outcome === 'failed')
    .map((check) => symptomOf(check, names, usualShapes))
    .map(
      (symptom): Symptom =>
        followsPowerFailure(symptom, result) ? { ...symptom, isAfterPowerFailure: true } : symptom,
    )
    .map(
      (symptom): Symptom =>
        isAtFileLimit(symptom, faults) ? { ...symptom, severity: 'file-limit', manner: 'file-limit' } : symptom,
    )
    .sort((a, b) => types.indexOf(a.type) - types.indexOf(b.type) || bySeverity(a, b));
}

/** Sorts the worst first. */
export function bySeverity(a: Pick<Symptom, 'severity'>, b: Pick<Symptom, 'severity'>): number {
  return severities.indexOf(a.severity) - severities.indexOf(b.severity);
}

/** Many programs exit on purpose if they can open no file, so such an exit must not stand for another crash. */
function isAtFileLimit({ process, when }: Symptom, faults: readonly FaultPeriod[]): boolean {
  if (process === undefined || when === undefined) return false;
  return faults.some(
    ({ command, fromMs, toMs }) =>
      command.startsWith(`limit ${process} --files`) && fromMs <= when.toMs && when.toMs <= toMs + exitDelayMs,
  );
}

/** The process counts as starting for as long as the whole stack took to start. */
function followsPowerFailure(
  { process, when }: Symptom,
  { faults = [], steps: [first], startMs }: ScenarioResult,
): boolean {
  if (process === undefined || when === undefined || first === undefined) return false;
  return faults.some(
    ({ command, fromMs, toMs }) =>
      command.startsWith(`kill ${process} `) &&
      command.includes(' --lose-unsynced') &&
      fromMs <= when.toMs &&
      when.toMs <= toMs + (first.startMs - startMs),
  );
}

function symptomOf(
  result: Omit<CheckResult, 'coverage' | 'witness'> & Pick<Symptom, 'witness'>,
  processes: ReadonlySet<string>,
  usualShapes: ReadonlySet<string>,
): Symptom {
  const {
    name: check,
    kind,
    code,
    detail,
    failure,
    witness = [],
    when = spanOf(witness),
    writes,
    race,
    stillHolds,
    line = '',
    lacks = '',
  } = result;
  const name = result.subject ?? 'app';
  // An expectation is polled, so it concerns progress. But an expectation that ends with a wrong response has seen
  // wrong data.
  const isWrong = failure?.type === 'wrong' || (code !== null && concernOf({ kind, subject: name, code }) === 'safety');
  const symptom = (type: Symptom['type'], subject: string, says: string, key = says): Symptom => ({
    type,
    severity: type === 'crash' ? 'crash' : type === 'promise' && isWrong ? 'wrong-data' : 'no-progress',
    check,
    subject,
    says,
    key,
    detail,
    kind,
    code,
    when,
    failure,
    ...(witness.length > 0 && { witness }),
    ...(stillHolds && { stillHolds }),
    ...(result.isCertain && { isCertain: true }),
    ...(result.handler !== undefined && { handler: result.handler }),
    manner: '',
  });
  if (kind === 'process' || kind === 'application') {
    const entry = entryOf(name);
    const says = `${entry} ${code === 'crash-loop' ? 'keeps crashing after' : 'crashes when'}`;
    const isRoutine = result.error === undefined || usualShapes.has(shapeOf(result.error));
    const error = isRoutine ? '' : errorWordsOf(result.error, processes);
    return {
      ...symptom('crash', entry, says, entry.replace(/\d+$/, '')),
      process: name,
      ...(error !== '' && { error }),
    };
  }
  if (kind === 'pool') return symptom('outage', entryOf(name), `${entryOf(name)} stays read-only after`);
  if (kind === 'action')
    return {
      ...symptom('promise', check, `the check "${check}" fails when`, `${check} ${code}`),
      ...(result.backAfterMs !== undefined && { severity: 'hang' }),
      ...(writes && { writes }),
    };
  if (race !== undefined)
    return { ...symptom('promise', check, `${raceTitles[race.code]} when`, `${check} ${race.targets[0]}`), race };
  if (writes !== undefined)
    return { ...symptom('promise', check, `${writes.title} when`, `${check} ${comparisonKey(writes)}`), writes };
  if (kind === 'recovery')
    return { ...symptom('recovery', check, 'the processes do not recover after'), manner: lacks };
  if (kind === 'progress') return symptom('promise', check, `the check "${check}" fails when`, `${check} ${lacks}`);
  if (kind !== 'probe') return symptom('promise', check, `the check "${check}" fails when`);
  if (code === 'wrong-answer') return symptom('promise', name, `${name} gets a wrong answer when`);
  if (code === 'forbidden-line') {
    // One pattern, such as `panic`, can match the lines of different bugs.
    const words = (line.match(/[\w.-]+/g) ?? []).filter((word) => !/\d/.test(word) && !processes.has(word));
    return { ...symptom('promise', name, `${name} is violated when`), manner: words.slice(0, lineWords).join(' ') };
  }
  const manner = code === 'too-slow' || failure?.code === 'timeout' ? 'waits' : 'error';
  if (code === 'not-recovered') {
    const says = `${name} ${result.staysDown ? 'stays down' : 'is not back in time'} after`;
    const down = { ...symptom('outage', name, says, `${name} ${code}`), manner };
    return result.backAfterMs === undefined ? down : { ...down, says: `${name} is back too late after`, isLate: true };
  }
  return { ...symptom('outage', name, `${name} ${code === 'too-slow' ? 'is too slow' : 'fails'} when`, check), manner };
}

/** Instances of an entry have the same bugs, and which member has a role changes from run to run. */
export function entryOf(process: string): string {
  return process.replace(/\.\d+$/, '');
}

/** Leaves out what differs between two crashes with one cause: numbers, ids, paths and the names of processes. */
function errorWordsOf(error: string, processes: ReadonlySet<string>): string {
  const words = shapeOf(error.replace(/[^\s'"(:=]*\/[^\s'",:)]+/g, '')).match(/\p{L}[\p{L}_-]*/gu) ?? [];
  return words.filter((word) => !processes.has(word)).join(' ');
}

/** Whether two runs have failed in the same way. Crashes must also have the same error. */
export function isSameFailure(a: Symptom, b: Symptom): boolean {
  return a.key === b.key && (a.error === undefined || b.error === undefined || a.error === b.error);
}

/** Returns the last words of a crash, without numbers, addresses and paths. The words stand in for an `error`. */
export function crashWords({ detail }: Symptom): readonly string[] {
  const words = detail.split(/\s+/).filter((word) => /^[\p{L}-]+[:,.]?$/u.test(word));
  return words.slice(-errorWords);
}

/** Returns when a broken promise was complete, as with the read that was stale. Infinity if that time is unknown. */
export function decidedMs(symptom: Pick<Symptom, 'type' | 'when'> | undefined): number {
  return (symptom?.type === 'promise' ? symptom.when?.toMs : undefined) ?? Number.POSITIVE_INFINITY;
}
