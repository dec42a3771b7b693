/** Says in which ways a run has failed, so that the failures of two runs can be compared. Pure. */
import type { CheckResult, ScenarioResult } from '../evidence/result.ts';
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
export function symptomsOf({ checks, steps, topology }: ScenarioResult): readonly Symptom[] {
  const recovery = { name: 'recovery', kind: 'recovery', subject: null, code: 'not-recovered' } as const;
  const waits = steps
    .filter(({ until }) => until === 'recovered')
    .map(({ outcome, detail }) => ({ ...recovery, outcome, detail }));
  const names = new Set(topology?.processes.map(({ name }) => name));
  return [...checks, ...waits]
    .filter(({ outcome }) => outcome === 'failed')
    .map((check) => symptomOf(check, names))
    .sort((a, b) => types.indexOf(a.type) - types.indexOf(b.type));
}

function symptomOf(result: Omit<CheckResult, 'coverage' | 'witness'>, processes: ReadonlySet<string>): Symptom {
  const { name: check, kind, code, detail, failure, line = '' } = result;
  const name = result.subject ?? 'app';
  const symptom = (type: Symptom['type'], subject: string, says: string, key = says) => ({
    type,
    check,
    subject,
    says,
    key,
    detail,
    manner: '',
  });
  if (kind === 'process' || kind === 'application') {
    // Instances of an entry have the same bugs, and which member has a role changes from run to run.
    const entry = name.replace(/\.\d+$/, '');
    return symptom(
      'crash',
      entry,
      `${entry} ${code === 'crash-loop' ? 'keeps crashing after' : 'crashes when'}`,
      entry.replace(/\d+$/, ''),
    );
  }
  if (kind === 'recovery') return symptom('recovery', check, 'the processes do not recover after');
  if (kind !== 'probe') return symptom('promise', check, `the check "${check}" fails when`);
  if (code === 'wrong-answer') return symptom('promise', name, `${name} gets a wrong answer when`);
  if (code === 'forbidden-line') {
    // One pattern, such as `panic`, can match the lines of different bugs.
    const words = (line.match(/[\w.-]+/g) ?? []).filter((word) => !/\d/.test(word) && !processes.has(word));
    return { ...symptom('promise', name, `${name} is violated when`), manner: words.slice(0, lineWords).join(' ') };
  }
  const manner = code === 'too-slow' || failure?.code === 'timeout' ? 'waits' : 'error';
  if (code === 'not-recovered') return { ...symptom('outage', name, `${name} stays down after`), manner };
  return { ...symptom('outage', name, `${name} ${code === 'too-slow' ? 'is too slow' : 'fails'} when`, check), manner };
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
