/** What a search knows about each cause of its failures. Pure. `findings.ts` draws the life cycle. */

import type { FindingRecord } from './finding-list.ts';
import type { Failure, Phase, Sighting } from './phase.ts';

/** Stands for all failures that look alike. */
export interface Cause {
  /** The finding of its first sighting, until the repetitions have ended. */
  draft?: FindingRecord | undefined;
  /** Present while a sighting is being repeated. Other sightings wait for that. */
  confirmation?: Promise<unknown> | undefined;
  /** Another sighting that came during the repetitions. It is repeated too if it may make a more reliable scenario. */
  rival?: Sighting | undefined;
  /** The finding whose repetitions have ended. */
  reported?: FindingRecord;
}

type Failed = Pick<Failure, 'symptom' | 'trial'>;

export class Causes {
  readonly #phase: Phase;
  readonly #byKey = new Map<string, Cause>();

  constructor(phase: Phase) {
    this.#phase = phase;
  }

  of({ symptom, trial }: Failed): Cause {
    return this.#withKey(this.#phase.shrinking.causesOf(symptom, trial)[0]);
  }

  /** Returns the reported finding with the same cause. One with a more general cause is preferred if it has repeated. */
  reportedLike({ symptom, trial }: Failed): FindingRecord | undefined {
    const alike = this.#phase.shrinking.causesOf(symptom, trial).map((key) => this.#withKey(key).reported);
    return alike.findLast((reported) => reported?.failure.isRepeated) ?? alike[0];
  }

  #withKey(key: string): Cause {
    const cause = this.#byKey.get(key) ?? {};
    this.#byKey.set(key, cause);
    return cause;
  }
}
