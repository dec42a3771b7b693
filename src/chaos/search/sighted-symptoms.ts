/**
 * Decides which symptoms of one run each get a finding. Pure.
 *
 * The first symptom does, because it is the likeliest cause of the other symptoms. So does wrong data, whatever else
 * has failed.
 *
 *   the run has                              findings
 *   a crash, and no recovery                 the crash
 *   a crash, and a lost write                the lost write, and the crash
 *   two leaders, and a lost write            both
 *   a stale read, and nodes that disagree    the stale read: the checks of one history are views of the same data
 *   a crash, and then a command exits with 1 the crash: the command may only have found no server
 */
import { bySeverity, decidedMs, type Symptom } from './symptom.ts';

/** `symptoms` come from `symptomsOf`. Returns the worst first. */
export function sightedSymptoms(symptoms: readonly Symptom[]): readonly Symptom[] {
  const [first, ...others] = symptoms;
  if (first === undefined) return [];

  const sighted = [first];
  for (const symptom of others) {
    const isNew = !sighted.some((other) => isSameData(symptom, other));
    if (symptom.severity === 'wrong-data' && isNew && !mayFollowFrom(first, symptom)) sighted.push(symptom);
  }
  return sighted.sort(bySeverity);
}

/** Whether two symptoms of one run show the same wrong data. */
export function isSameData(a: Symptom, b: Symptom): boolean {
  return a.severity === 'wrong-data' && b.severity === 'wrong-data' && a.kind === b.kind;
}

/** A crash prints lines that a probe may forbid, and makes commands fail. Neither shows wrong data. */
function mayFollowFrom(first: Symptom, symptom: Symptom): boolean {
  if (first.type !== 'crash') return false;
  const precedesCrash = first.when !== undefined && decidedMs(symptom) < first.when.fromMs;
  return symptom.code === 'forbidden-line' || (symptom.failure?.code === 'exit' && !precedesCrash);
}
