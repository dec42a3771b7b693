/**
 * What a search knows about each cause of its failures. Pure. `findings.ts` draws the life cycle.
 *
 * A crash with an error is one cause, whichever phase and fault bring the crash about. Each phase groups its other
 * failures by itself, with `Shrinking.causesOf`.
 */

import type { FindingRecord } from './finding-list.ts';
import type { Failure, Phase, Sighting } from './phase.ts';

/** Stands for all failures that look alike. */
export interface Cause {
  /** The finding of the cause's first sighting, until the repetitions have ended. */
  draft?: FindingRecord | undefined;
  /** Present while this phase repeats a sighting. */
  confirmation?: { readonly phase: Phase; readonly done: Promise<unknown> } | undefined;
  /**
   * Another sighting that came during the repetitions. This sighting is repeated too if it may make a more reliable
   * scenario.
   */
  rival?: Sighting | undefined;
  /** The finding whose repetitions have ended. */
  reported?: FindingRecord | undefined;
  /** For a crash with an error: the causes of the same crash that may be only notes. */
  readonly lenient: Set<Cause>;
}

/** Stands for all failures that one change mends, whichever phases and faults bring them about. */
export interface SharedFix {
  /** Present while one of the failures is repeated. Never rejects. */
  confirmation?: Promise<unknown> | undefined;
  /** A finding that has failed in each of its repetitions. */
  confirmed?: FindingRecord | undefined;
}

type Failed = Pick<Failure, 'symptom' | 'trial'>;

/** Returns the key of a failure's cause, and then the keys of more general causes. */
export function causeKeysOf({ symptom, trial }: Failed, { shrinking }: Phase): readonly [string, ...string[]] {
  const ofPhase = shrinking.causesOf(symptom, trial);
  if (symptom.error === undefined || shrinking.keepsCrashesApart) return ofPhase;

  const ofCrash = JSON.stringify([symptom.key, symptom.manner, symptom.error]);
  // A crash that may be only a note belongs to a finding with the same error, but never the other way round.
  return ofPhase[0] === ofPhase.at(-1) ? [ofCrash] : [`${ofCrash} ${ofPhase[0]}`, ofCrash];
}

export class Causes {
  /** The causes of crashes with an error are under `null`. */
  readonly #byPhase = new Map<Phase | null, Map<string, Cause>>();
  readonly #fixes = new Map<string, SharedFix>();

  sharedFix(id: string): SharedFix {
    return this.#fixes.getOrInsertComputed(id, () => ({}));
  }

  of(failed: Failed, phase: Phase): Cause {
    const [key, ...general] = causeKeysOf(failed, phase);
    const cause = this.#withKey(key, failed, phase);
    if (failed.symptom.error !== undefined)
      for (const other of general) this.#withKey(other, failed, phase).lenient.add(cause);
    return cause;
  }

  /**
   * Returns the reported finding with the same cause. A finding with a more general cause is preferred if it has
   * repeated.
   */
  reportedLike(failed: Failed, phase: Phase): FindingRecord | undefined {
    const alike = causeKeysOf(failed, phase).map((key) => this.#withKey(key, failed, phase).reported);
    return alike.findLast((reported) => reported?.failure.isRepeated) ?? alike[0];
  }

  #withKey(key: string, { symptom }: Failed, phase: Phase): Cause {
    const owner = symptom.error === undefined ? phase : null;
    const byKey = this.#byPhase.get(owner) ?? new Map<string, Cause>();
    const cause = byKey.get(key) ?? { lenient: new Set() };
    this.#byPhase.set(owner, byKey.set(key, cause));
    return cause;
  }
}
