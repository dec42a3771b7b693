/** Says in which ways a run has failed, so that the failures of two runs can be compared. Pure. */
import type { CheckResult, ScenarioResult } from '../evidence/result.ts';
import { notBack } from '../runner/fairness.ts';
import type { Probe } from '../scenario/scenario.ts';
import { type Trial, takesBackData, trialSentence } from './trial.ts';

/** In the order in which one tends to cause the next. */
const types = ['crash', 'promise', 'outage', 'recovery'] as const;
/** So many words of a forbidden line say what it is about. Later ones tend to be data. */
const lineWords = 5;

export interface Symptom {
  readonly type: (typeof types)[number];
  /** The name of the check that has failed. */
  readonly check: string;
  /** The process, the probe, or else the check. */
  readonly subject: string;
  /** The beginning of a sentence that ends with the faults: "page stays down after". */
  readonly says: string;
  /** Equal for two runs that fail in the same way. */
  readonly key: string;
  /** Tells bugs with the same key apart: the beginning of a forbidden line, or whether a probe had to wait or got an error. */
  readonly manner: string;
  readonly detail: string;
}

/** Returns the symptoms, the likeliest cause of the others first. */
export function symptomsOf({ checks, steps, topology }: ScenarioResult, probes: readonly Probe[]): readonly Symptom[] {
  const waits = steps.filter(({ text }) => text === 'wait recovered').map((step) => ({ ...step, name: 'recovery' }));
  const names = new Set(topology?.processes.map(({ name }) => name));
  return [...checks, ...waits]
    .filter(({ outcome }) => outcome === 'failed')
    .map((check) => symptomOf(check, probes, names))
    .sort((a, b) => types.indexOf(a.type) - types.indexOf(b.type));
}

function symptomOf(
  { name: check, detail }: Pick<CheckResult, 'name' | 'detail'>,
  probes: readonly Probe[],
  processes: ReadonlySet<string>,
): Symptom {
  const symptom = (type: Symptom['type'], subject: string, says: string, key = says) => ({
    type,
    check,
    subject,
    says,
    key,
    detail,
    manner: '',
  });
  // Instances of an entry have the same bugs, and which member has a role changes from run to run.
  const crashed = check === 'application' ? 'app' : /^process (.+?)(?:\.\d+)?$/.exec(check)?.[1];
  if (crashed !== undefined) return symptom('crash', crashed, `${crashed} crashes when`, crashed.replace(/\d+$/, ''));
  if (check === 'recovery') return symptom('recovery', check, 'the processes do not recover after');
  const probe = probes.find(({ name }) => check === `probe ${name}`);
  if (probe === undefined) return symptom('promise', check, `the check "${check}" fails when`);
  const { name } = probe;
  if (probe.type === 'log') {
    // One pattern, such as `panic`, can match the lines of different bugs.
    const line = detail.slice(detail.indexOf(': '));
    const words = (line.match(/[\w.-]+/g) ?? []).filter((word) => !/\d/.test(word) && !processes.has(word));
    return { ...symptom('promise', name, `${name} is violated when`), manner: words.slice(0, lineWords).join(' ') };
  }
  const manner = /no answer within|not done within|answered only after|slowest answer/.test(detail) ? 'waits' : 'error';
  if (detail.includes(notBack)) return { ...symptom('outage', name, `${name} stays down after`), manner };
  const isSlow = /^(?:the slowest|within)/.test(detail);
  return { ...symptom('outage', name, `${name} ${isSlow ? 'is too slow' : 'fails'} when`, check), manner };
}

/**
 * Returns a text that is equal for failures that probably have one cause. A broken promise names its cause well enough. An outage or a
 * crash looks the same for many bugs, so there it also matters whose service was disturbed, and whether one fault was enough.
 */
export function causeOf({ key, type, manner }: Symptom, trial: Trial, takesBack = takesBackData(trial)): string {
  const groups = [...new Set(trial.map(({ candidate }) => candidate.aim.group))].sort();
  return JSON.stringify([key, manner, takesBack, type !== 'promise' && [groups, trial.length > 1]]);
}

export function titleOf({ says }: Symptom, trial: Trial): string {
  return `${says} ${trialSentence(trial)}${takesBackData(trial) ? ' (this takes back data on purpose)' : ''}`;
}
