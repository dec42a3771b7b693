/** The phase of a search that cuts the power of a process before its file calls. Pure. */
import { counted } from '../../../base/english.ts';
import { groupOf, type Participant } from '../../../supervisor/participant.ts';
import type { DiskResult } from '../../result/disk-result.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { Ran, Script } from '../../search/lab.ts';
import { isTried } from '../../search/ledger.ts';
import type { BatchPhase, Entry, Failure, FailureText, Proposal, Queue } from '../../search/phase.ts';
import type { TrialResult } from '../../search/result.ts';
import type { Terms } from '../../search/selection.ts';
import type { Symptom } from '../../search/symptom.ts';
import { type Cut, commandsOf, cutSentence, isInFirstStart, killWords, type Loss, scriptOf } from './cut.ts';
import { cutsOf } from './points.ts';

type Trial = readonly Cut[];

/** A guess at how long a process takes to reach a call, and to recover. */
const cutMs = 2_500;
/** The most trials on one stack. */
const batchMax = 6;
/** How many last words of a crash tell its cause from others. */
const errorWords = 6;

const essentials: Readonly<Partial<Record<Loss, string>>> = {
  all: 'a power failure at a file call',
  'keep-first': 'a torn write',
};

export class PowerPhase implements BatchPhase<Cut> {
  readonly type = 'batch';
  readonly name = 'a power failure at a file call';
  readonly isDeterministic = true;
  readonly #scenario: Scenario;
  readonly #stores: readonly Participant[];
  readonly #unproposed: DiskResult[];

  /** `disks` are from a run of `surveyScript`. */
  constructor(scenario: Scenario, stores: readonly Participant[], disks: readonly DiskResult[]) {
    this.#scenario = scenario;
    this.#stores = stores;
    this.#unproposed = disks.filter(({ process }) => stores.some(({ name }) => name === process));
  }

  async propose(): Promise<readonly Proposal<Cut>[]> {
    return this.#unproposed
      .splice(0)
      .flatMap(cutsOf)
      .map(({ cut, rank, isRegular }) => ({
        trial: [cut],
        kind: 'power',
        rank,
        shardKey: killWords(cut),
        essential: isRegular && cut.loss in essentials ? `${essentials[cut.loss]} of ${cut.process}` : undefined,
      }));
  }

  improvise(): null {
    return null;
  }

  /**
   * Trials share a stack once some have passed, and only under a workload: its history shows a loss of any of them. A
   * trial that can end as a note must not hide the failure of another, and a second stop or recovery makes other calls.
   */
  batchOf({ entries, offered }: Queue<Cut>, leftMs: number): readonly Entry<Cut>[] {
    const canShare = ({ trial, isRetried }: Entry<Cut>) =>
      !isRetried && leniencyOf(trial) === null && trial.every(({ aim }) => aim?.during === undefined);
    const [first] = offered;
    const hasFailed = entries.some(({ outcome, trial }) => outcome === 'failed' && leniencyOf(trial) === null);
    if (first === undefined || !canShare(first) || hasFailed || this.#scenario.load.type !== 'workload')
      return offered.slice(0, 1);
    const passed = entries.filter(({ outcome }) => outcome === 'passed').length;
    return offered.filter(canShare).slice(0, Math.max(1, Math.min(batchMax, passed, leftMs / (2 * cutMs))));
  }

  isLong(): boolean {
    return false;
  }

  isShort(): boolean {
    return true;
  }

  completedIn({ result }: Ran): number {
    return result.steps.filter(({ until, outcome }) => until !== undefined && outcome === 'passed').length;
  }

  expectedMs(trial: Trial): number {
    return trial.length * cutMs;
  }

  /** Like calls get no more trials after a failure. A failure with --strict says nothing about the other losses. */
  supersedes({ outcome, trial: [failed] }: Entry<Cut>, trial: Trial): string | null {
    if (outcome !== 'failed' || failed === undefined) return null;
    const keyOf = ({ process, aim }: Cut) => JSON.stringify([process, aim?.during, aim?.call, aim?.file]);
    const isAlike = (cut: Cut) => keyOf(cut) === keyOf(failed) && (failed.loss !== 'strict' || cut.loss === 'strict');
    return trial.some(isAlike) ? `${killWords(failed)} has failed` : null;
  }

  plainer(trial: Trial): readonly Trial[] {
    const withLoss = (loss: Loss) => trial.map((cut) => ({ ...cut, loss }));
    if (trial.every(({ loss }) => loss === 'none')) return [];
    return trial.every(({ loss }) => loss === 'all') ? [withLoss('none')] : [withLoss('none'), withLoss('all')];
  }

  termsOf(cut: Cut): Terms {
    const groups = this.#stores.filter(({ name }) => name === cut.process).map(groupOf);
    return [[...commandsOf(cut), ...groups].join(' ')];
  }

  scriptOf(trial: Trial): Script {
    return scriptOf(trial, this.#scenario);
  }

  /** A failure that could be a note belongs to a finding with the same symptom, but never the other way round. */
  causesOf({ key, type, manner, detail }: Symptom, trial: Trial): readonly [string, string] {
    const words = detail.split(/\s+/).filter((word) => /^[\p{L}-]+[:,.]?$/u.test(word));
    const cause = [key, manner, type === 'crash' && words.slice(-errorWords), trial.at(-1)?.process];
    return [JSON.stringify([...cause, leniencyOf(trial)]), JSON.stringify([...cause, null])];
  }

  describe(trial: Trial): Pick<TrialResult, 'faults' | 'target' | 'description'> {
    return {
      faults: trial.flatMap(commandsOf).join(', then '),
      target: [...new Set(trial.map(({ process }) => process))].join(', '),
      description: trial.map(cutSentence).join(', then ') || 'the run starts, before any fault',
    };
  }

  explain({ symptom, trial }: Failure<Cut>): FailureText {
    const leniency = leniencyOf(trial);
    const isNote = leniency !== null && !this.#scenario.explore.failsOnNotes;
    const isOwnCrash = trial.some(({ process }) => process === symptom.process) && symptom.code === 'crashed';
    const isPlain = trial.length > 0 && trial.every(({ loss, aim }) => loss === 'none' && aim !== null);
    const hints = [
      ...(isPlain ? ['a plain kill is enough, so a missing sync is not the cause'] : []),
      ...(leniency === null ? [] : [leniency]),
      ...(isNote ? ['explore.failOnNotes: true makes this a failure'] : []),
    ];
    return {
      name: symptom.subject,
      title: `${isOwnCrash ? `${symptom.subject} does not start again after` : symptom.says} ${this.describe(trial).description}`,
      hint: hints.join('; ') || undefined,
      takesBackData: false,
      ...(isNote && { isNote }),
    };
  }

  announce(added: readonly Entry<Cut>[]): readonly string[] {
    const { target } = this.describe(added.flatMap(({ trial }) => trial));
    return added.length === 0
      ? []
      : [`${counted(added.length, 'power failure')} planned at the file calls of ${target}`];
  }

  progress(entries: readonly Entry<Cut>[]): string {
    return `${entries.filter(isTried).length} of ${counted(entries.length, 'power failure')} at file calls tried`;
  }

  summary(entries: readonly Entry<Cut>[]): string {
    const missed = entries.filter(({ hasMissed }) => hasMissed).length;
    return `${this.progress(entries)}${missed === 0 ? '' : `, ${missed} more did not count`}`;
  }
}

/** Returns why a failure of this trial is only a note, or null. */
function leniencyOf(trial: Trial): string | null {
  if (trial.some(isInFirstStart)) return 'no write had been acknowledged yet';
  return trial.some(({ loss }) => loss === 'strict') ? 'POSIX allows this state, but ext4 guards against it' : null;
}
