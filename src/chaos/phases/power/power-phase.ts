import { type Qualifier, qualifiersOf } from '../../../base/notices/qualifier.ts';
import { groupOf, type Participant } from '../../../supervisor/participant.ts';
import type { DiskResult } from '../../result/disk-result.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import type { Ran, Script } from '../../search/lab.ts';
import type { BatchPhase, Entry, Limits, Proposal, Queue, Wording } from '../../search/phase.ts';
import type { Terms } from '../../search/selection.ts';
import type { Trial } from './cut.ts';
import { type Cut, commandsOf, killWords, type Loss, leniencyOf, scriptOf, withLoss } from './cut.ts';
import { withFirstWrites } from './first-writes.ts';
import { cutsOf, snapshotCutsOf } from './points.ts';
import { powerShrinking } from './shrinking.ts';
import { untestedGaps } from './stores.ts';
import { powerWording } from './wording.ts';

/** A guess at how long a process takes to reach a call, and to recover. */
const cutMs = 2_500;
/** The most trials on one stack. */
const batchMax = 6;

const essentials: Readonly<Partial<Record<Loss, string>>> = {
  all: 'a power failure at a file call',
  'keep-first': 'a torn write',
};

/** What a run of `snapshotSurveyScript` has shown. `disk` is absent if the run has not come to its end. */
export interface SnapshotSurvey {
  readonly process: string;
  readonly peers: readonly string[];
  readonly disk: DiskResult | undefined;
  /** The search ended before that run did. */
  readonly lackedTime?: boolean;
}

export class PowerPhase implements BatchPhase<Cut> {
  readonly type = 'batch';
  readonly shrinking = powerShrinking;
  readonly wording: Wording<Cut>;
  readonly #blockers: readonly Qualifier[];
  readonly #observed: DiskResult[] = [];
  readonly #scenario: Scenario;
  readonly #stores: readonly Participant[];
  readonly #unproposed: DiskResult[];
  readonly #snapshots: SnapshotSurvey | undefined;

  /** `disks` and `blockers` are from a run of `surveyScript`. */
  constructor(
    scenario: Scenario,
    stores: readonly Participant[],
    disks: readonly DiskResult[],
    blockers: readonly Qualifier[] = [],
    snapshots?: SnapshotSurvey,
  ) {
    this.#snapshots = snapshots;
    this.wording = powerWording(scenario);
    this.#blockers = blockers;
    this.#scenario = scenario;
    this.#stores = stores;
    this.#unproposed = disks.filter(({ process }) => stores.some(({ name }) => name === process));
  }

  async propose(): Promise<readonly Proposal<Cut>[]> {
    return this.#unproposed
      .splice(0)
      .flatMap((disk) => {
        const ordinary = cutsOf(disk);
        const { disk: own, peers = [] } = this.#snapshots ?? {};
        const ofSnapshots = own?.process === disk.process ? snapshotCutsOf(own, peers, ordinary) : [];
        return [...withFirstWrites(ordinary, disk, this.#scenario), ...ofSnapshots];
      })
      .map(({ cut, rank, isRegular }) => ({
        trial: [cut],
        kind: 'power',
        rank,
        shardKey: `${cut.after === undefined ? killWords(cut) : commandsOf(cut).join()}${cut.amid?.work ?? ''}`,
        essential: isRegular ? essentialOf(cut) : undefined,
      }));
  }

  observe({ result }: Ran): void {
    this.#observed.push(...(result.disks ?? []));
  }

  limits(): Limits {
    const reason = this.#snapshots?.lackedTime
      ? 'the search had no time to list those file calls: raise --for'
      : 'the run that lists those file calls ended early';
    const unlisted =
      this.#snapshots === undefined || this.#snapshots.disk !== undefined
        ? []
        : [`${this.#snapshots.process} lost no power during a snapshot, because ${reason}`];
    const untested = qualifiersOf('untested', [...untestedGaps(this.#observed), ...unlisted]);
    return { qualifiers: [...this.#blockers, ...untested] };
  }

  improvise(): null {
    return null;
  }

  /**
   * Trials share a stack once some have passed, and only under a workload: the workload's history shows a loss in any
   * of the trials. A trial that can end as a note must not hide the failure of another trial, and a second stop or
   * recovery makes other calls.
   */
  batchOf({ entries, offered }: Queue<Cut>, leftMs: number): readonly Entry<Cut>[] {
    const canShare = ({ trial, isRetried }: Entry<Cut>) =>
      !isRetried && leniencyOf(trial) === null && trial.every(({ aim, after }) => (aim?.during ?? after) === undefined);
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

  completedIn({ result }: Pick<Ran, 'result'>, batch: readonly Entry<Cut>[]): number {
    const waits = result.steps.filter(({ until, outcome }) => until !== undefined && outcome === 'passed');
    const restarts = batch.filter(({ trial }) => trial.some(({ after }) => after !== undefined));
    return Math.max(0, waits.length - restarts.length);
  }

  expectedMs(trial: Trial): number {
    return trial.reduce((sum, { amid }) => sum + (amid === undefined ? cutMs : 2 * cutMs), 0);
  }

  /** The crash that every loss causes may hide a bug at this call that needs no loss. */
  rerunOf({ trial, rank }: Entry<Cut>): Proposal<Cut> | null {
    if (trial.every(({ loss }) => loss === 'none')) return null;
    return { trial: withLoss(trial, 'none'), kind: 'power', rank, priority: 'early' };
  }

  /**
   * Like calls get no more trials after a failure. A failure with --strict says nothing about the other losses, and a
   * failure with any loss says nothing about a plain kill.
   */
  supersedes({ outcome, trial: [failed] }: Entry<Cut>, trial: Trial): string | null {
    if (outcome !== 'failed' || failed === undefined) return null;
    const keyOf = ({ process, aim }: Cut) => JSON.stringify([process, aim?.during, aim?.call, aim?.file]);
    const isCovered = ({ loss }: Cut) => loss === failed.loss || (failed.loss !== 'strict' && loss !== 'none');
    const isAlike = (cut: Cut) => keyOf(cut) === keyOf(failed) && isCovered(cut);
    // A new file with a torn header can break a recovery in another way than an empty file.
    const tearsNewFile = ({ aim, after, loss }: Cut) =>
      (aim?.during === 'recovery' || after === 'kill') && loss === 'keep-later' && failed.loss !== loss;
    return trial.some((cut) => isAlike(cut) && !tearsNewFile(cut)) ? `${killWords(failed)} has failed` : null;
  }

  termsOf(cut: Cut): Terms {
    const groups = this.#stores.filter(({ name }) => name === cut.process).map(groupOf);
    return [[...commandsOf(cut), ...groups].join(' ')];
  }

  scriptOf(trial: Trial): Script {
    return scriptOf(trial, this.#scenario);
  }
}

function essentialOf({ process, aim, after, loss }: Cut): string | undefined {
  if ((aim?.during ?? after) === undefined) return loss in essentials ? `${essentials[loss]} of ${process}` : undefined;
  return loss === 'all' ? `a power failure at the first ${aim?.call} of ${process} after a recovery` : undefined;
}
