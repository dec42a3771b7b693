/** Plans the trials of a search, and more of them whenever a run has shown another link. */
import type { Random } from '../../base/ports.ts';
import type { ReportedTopology } from '../topology.ts';
import { type Candidate, candidatesOf } from './candidates.ts';
import { exclusionsOf } from './choose.ts';
import type { Ran } from './confirm.ts';
import { rolesOf } from './learn.ts';
import { type Plan, planOf, type Shard, shardOf } from './plan.ts';
import { type Entry, newEntry } from './queue.ts';
import type { Subject } from './subject.ts';
import { type Trial, trialWords } from './trial.ts';

interface PlannerOptions {
  readonly subject: Subject;
  /** The run without faults. */
  readonly first: Ran;
  /** The groups that must not be killed. */
  readonly spared: readonly string[];
  readonly shard: Shard | undefined;
  readonly random: Random;
}

export class Planner {
  /** The faults that fit the run but are not allowed. */
  readonly leftOut: Entry[] = [];
  readonly #options: PlannerOptions;
  readonly #allowed: Candidate[] = [];
  readonly #knownFaults = new Set<string>();
  readonly #knownTrials = new Set<string>();

  constructor(options: PlannerOptions) {
    this.#options = options;
  }

  /** Resolves to the trials that no earlier call has returned. */
  async plan(topology: ReportedTopology): Promise<Plan> {
    const { subject, first, spared, shard, random } = this.#options;
    const candidates = candidatesOf(topology).filter(({ words }) => !this.#knownFaults.has(words));
    for (const { words } of candidates) this.#knownFaults.add(words);
    const exclusions = await exclusionsOf(subject, candidates, spared);
    this.#allowed.push(...candidates.filter((candidate) => !exclusions.has(candidate)));
    const whole = planOf(subject.scenario, this.#allowed, rolesOf(first, topology), random);
    for (const [candidate, reason] of exclusions)
      this.leftOut.push(newEntry([{ candidate, ms: whole.holdMs, isBehind: false }], 'single', reason));
    const plan = { ...whole, singles: this.#takeNew(whole.singles), pairs: this.#takeNew(whole.pairs) };
    return shard === undefined ? plan : shardOf(plan, shard);
  }

  #takeNew(trials: readonly Trial[]): readonly Trial[] {
    const added = trials.filter((trial) => !this.#knownTrials.has(trialWords(trial)));
    for (const trial of added) this.#knownTrials.add(trialWords(trial));
    return added;
  }
}
