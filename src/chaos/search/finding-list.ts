/** The findings of all phases. Each finding is saved at its first sighting, and then improved or withdrawn. Pure. */
import type { Deadline } from './deadline.ts';
import type { Ran, Script } from './lab.ts';
import type { Entry, Failure, Phase } from './phase.ts';
import type { Finding } from './result.ts';
import { bySeverity } from './symptom.ts';

export type Replay = (script: Script) => Promise<Ran | null>;

export interface FindingListener {
  /** Writes the scenario of a failure, in place of the scenario of `previous`. */
  save(failure: Failure, phase: Phase, previous?: Finding): Finding;
  /** The finding fails the search, or its repetitions have ended. May be called twice for one finding. */
  found?(finding: Finding): void;
  /** Removes the scenario. */
  withdraw?(finding: Finding, reason: string): void;
  /** Is awaited before the last `save`, to look for a scenario of an earlier search that still fails for the same cause. */
  recall?(failure: Failure, phase: Phase, replay: Replay): Promise<void>;
}

/** The current form of one finding. Only `FindingList` changes the record. */
export interface FindingRecord {
  /** The phase of `failure`. */
  phase: Phase;
  failure: Failure;
  finding: Finding;
  /** The listener has been told of the finding. */
  isPublished: boolean;
  /** The finding's repetitions have ended. */
  isFinal: boolean;
  /** The trials that the finding stands for, of any phase. */
  readonly trials: Set<Entry>;
}

export class FindingList {
  /** Whether `--max-findings` has been reached. The value stays true if a finding then proves a duplicate. */
  hasEnough = false;
  readonly #listener: FindingListener;
  readonly #deadline: Deadline;
  readonly #max: number | undefined;
  readonly #records = new Set<FindingRecord>();
  #unstartable: string | undefined;

  constructor(listener: FindingListener, deadline: Deadline, max?: number) {
    this.#listener = listener;
    this.#deadline = deadline;
    this.#max = max;
  }

  /** The worst first, and equals in the order of their sightings. */
  get records(): readonly Readonly<FindingRecord>[] {
    const isInDoubt = ({ finding }: FindingRecord) => Number(finding.outcome !== 'failed');
    return [...this.#records].sort((a, b) => isInDoubt(a) - isInDoubt(b) || bySeverity(a.finding, b.finding));
  }

  /** Saves a failure that is about to be repeated. */
  addDraft(failure: Failure, phase: Phase): FindingRecord {
    return this.#add(failure, phase, false);
  }

  addFinal(failure: Failure, phase: Phase): FindingRecord {
    return this.#add(failure, phase, true);
  }

  /** Saves an intermediate result of the repetitions. */
  improve(record: FindingRecord, failure: Failure, phase: Phase): void {
    record.finding = this.#listener.save(failure, phase, record.finding);
    record.phase = phase;
    record.failure = failure;
    this.#publish(record);
  }

  finish(record: FindingRecord, failure: Failure, phase: Phase): FindingRecord {
    record.isFinal = true;
    this.improve(record, failure, phase);
    return record;
  }

  addTrial(record: FindingRecord, trial: Entry): void {
    record.trials.add(trial);
  }

  /** `successor` stands for the withdrawn finding's trials from now on. */
  withdraw(record: FindingRecord, reason: string, successor?: FindingRecord): void {
    for (const trial of record.trials) successor?.trials.add(trial);
    this.#records.delete(record);
    this.#listener.withdraw?.(record.finding, reason);
    this.#applyLimit();
  }

  /** The process that a power failure has kept from starting, in a finding that fails the search. */
  get unstartable(): string | undefined {
    const isBlocking = ({ finding, failure }: FindingRecord) =>
      failsSearch(finding) && failure.symptom.isAfterPowerFailure;
    this.#unstartable ??= [...this.#records].find(isBlocking)?.failure.symptom.process;
    return this.#unstartable;
  }

  async recall(failure: Failure, phase: Phase, replay: Replay): Promise<void> {
    await this.#listener.recall?.(failure, phase, replay);
  }

  /**
   * Whether the outcome or the end of the search depends on the finding's repetitions. A milder fault can make a note a
   * failure.
   */
  isUndecided({ finding }: FindingRecord): boolean {
    return this.#max === undefined || this.hasEnough ? !failsSearch(finding) : !counts(finding);
  }

  #add(failure: Failure, phase: Phase, isFinal: boolean): FindingRecord {
    const finding = this.#listener.save(failure, phase);
    const record = { phase, failure, finding, isFinal, isPublished: false, trials: new Set<Entry>() };
    this.#records.add(record);
    this.#publish(record);
    return record;
  }

  #publish(record: FindingRecord): void {
    const { finding, phase, isFinal, isPublished } = record;
    // The draft of a live phase is named after all trials of its stack, and is shrunk at once. In a batch phase, the
    // repetitions may wait until the end of the search.
    const hasTitle = phase.type === 'batch' || finding.fix?.shared !== undefined;
    if (isFinal || (!isPublished && hasTitle && failsSearch(finding))) {
      this.#listener.found?.(finding);
      record.isPublished = true;
    }
    this.#applyLimit();
  }

  #applyLimit(): void {
    const records = [...this.#records];
    this.hasEnough ||= this.#max !== undefined && records.filter(({ finding }) => counts(finding)).length >= this.#max;
    if (!this.hasEnough) return;
    if (records.every(({ isFinal }) => isFinal)) this.#deadline.expire();
    else this.#deadline.endTrials();
  }
}

function failsSearch({ outcome, isNote }: Finding): boolean {
  return outcome === 'failed' && !isNote;
}

/**
 * Whether the finding counts for `--max-findings`. A lesser finding that was seen once must not end the search for a
 * worse finding.
 */
function counts(finding: Finding): boolean {
  return (
    failsSearch(finding) && (finding.repeated || finding.severity === 'wrong-data' || finding.severity === 'crash')
  );
}
