/** Learns in the first pass how the nodes of an HTTP store refuse a read that another node serves. Pure. */
import type { Attempt, Exchange, Inference, Reply } from './plan.ts';

export function inferenceOf(reply: Reply): Inference | undefined {
  if (reply.type !== 'ok' || reply.value !== null) return undefined;
  return reply.isByRule ? 'rule' : reply.missing && 'path';
}

/** A response that may mean no value, and may be a refusal. */
export const unproven = {
  type: 'refused',
  reason: 'the response means no value or a refusal, and the node has not served the reads around it',
} as const;

export class ReadRefusals {
  /** The errors of reads that count as refusals. */
  readonly #statuses = new Set<number>();
  /** The attempts from the first inferred "no value" on. Null once the first pass has decided what that is worth. */
  #withheld: Attempt[] | null = [];
  #isAmbiguous = false;
  /** For each node whose last read has returned a value, the key of that read. */
  readonly #servedKeys = new Map<string, string>();

  /** Takes the status of this read's error for a refusal from now on. */
  add(exchange: Exchange): void {
    this.#statuses.add(firstStatusOf(exchange));
  }

  /** Returns the reply to a read as it counts. */
  weigh(reply: Reply): Reply {
    const isRefusal = reply.type === 'error' && reply.exchange && this.#statuses.has(firstStatusOf(reply.exchange));
    return isRefusal ? { ...reply, type: 'refused' } : reply;
  }

  /** Whether this reply to a read counts only if its node returns a value just before and just after it. */
  needsProof(reply: Reply): boolean {
    return this.#isAmbiguous && inferenceOf(reply) !== undefined;
  }

  /** Returns a key that the node has a value for, if it has served its last read. */
  servedKeyAt(node: string): string | undefined {
    return this.#servedKeys.get(node);
  }

  /** The first read that has counted as no value by inference, until `decide` is called. */
  get undecided(): Attempt | undefined {
    return this.#withheld?.[0];
  }

  /** Returns the attempts that can go into the history now. */
  admit(attempt: Attempt): readonly Attempt[] {
    const { type, outcome, node, key, answer, inference } = attempt;
    if (type === 'read' && outcome !== 'ok') this.#servedKeys.delete(node);
    else if (type === 'read' && answer !== null && inference === undefined) this.#servedKeys.set(node, key);
    if (this.#withheld === null || (this.#withheld.length === 0 && inference === undefined)) return [attempt];
    this.#withheld.push(attempt);
    return [];
  }

  /** Returns the withheld attempts as they count. Only the first call has an effect. */
  decide(isAmbiguous: boolean): readonly Attempt[] {
    if (this.#withheld === null) return [];
    const withheld = this.#withheld;
    this.#withheld = null;
    this.#isAmbiguous = isAmbiguous;
    return withheld.map((attempt) =>
      isAmbiguous && attempt.inference !== undefined
        ? { ...attempt, outcome: 'failed', reply: unproven.type, answer: null, error: unproven.reason }
        : attempt,
    );
  }
}

/** Returns the status that the node itself has responded with. */
export function firstStatusOf({ redirect, status }: Exchange): number {
  return redirect?.status ?? status;
}
