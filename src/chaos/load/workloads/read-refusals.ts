/**
 * Decides whether the response to a read is a refusal, as from a follower. A refusal that counted as "no value" would
 * look like a lost write. The first pass, which tries each operation before any fault, reports two kinds. Pure.
 *
 * 1. An error status (`add`). n1 serves reads while n2 responds with 421. From then on, a read error with status 421 at
 *    any node is `refused`. An error with another status remains an `error`, whose outcome is unknown.
 * 2. A response that also means "no value" (`decide(true)`). The leader n1 responds to the read of an empty key with
 *    `{"code":"fail"}`, and the follower n2 gives that same response to every read. An inferred "no value" then needs
 *    proof that its node was serving reads. The client gets it by reading `servedKeyAt(node)` again:
 *
 *        node   earlier read   read of k2        control read      k2 counts as
 *        n1     k1 = 7         {"code":"fail"}   k1 = 7            no value
 *        n1     k1 = 7         {"code":"fail"}   {"code":"fail"}   refused: n1 may have stepped down
 *        n2     refused        {"code":"fail"}   none              refused
 *
 *    A response that states "no value" itself, such as 404 or `null`, needs no proof.
 *
 * Add no further inference here: a new case gets a setting or a message.
 */
import type { Attempt, Exchange, Inference, Reply } from './plan.ts';

/**
 * Returns why a reply counts as "no value" although the response does not state that: the user's rule `empty` has
 * matched, or the JSON field at `path` is missing. Returns undefined for any other reply.
 */
export function inferenceOf(reply: Reply): Inference | undefined {
  if (reply.type !== 'ok' || reply.value !== null) return undefined;
  if (reply.isByRule) return 'rule';
  return reply.missing === undefined ? undefined : 'path';
}

/** The reply that replaces an inferred "no value" which lacks its proof. */
export const unproven = {
  type: 'refused',
  reason: 'the response means no value or a refusal, and the node has not served the reads around it',
} as const;

export class ReadRefusals {
  /** The HTTP statuses with which a read error counts as a refusal. */
  readonly #statuses = new Set<number>();
  /** The attempts from the first inferred "no value" on, which wait for `decide`. Null after `decide`. */
  #withheld: Attempt[] | null = [];
  #isAmbiguous = false;
  /** For each node: the key of its last read that returned a value. An unsuccessful read clears the entry. */
  readonly #servedKeys = new Map<string, string>();

  /** Takes the status of this read's error for a refusal from now on. */
  add(exchange: Exchange): void {
    this.#statuses.add(firstStatusOf(exchange));
  }

  /** Turns a read error with a known refusal status into `refused`. Returns any other reply unchanged. */
  weigh(reply: Reply): Reply {
    const isRefusal = reply.type === 'error' && reply.exchange && this.#statuses.has(firstStatusOf(reply.exchange));
    return isRefusal ? { ...reply, type: 'refused' } : reply;
  }

  /** Whether this reply to a read counts only if its node returns a value just before and just after it. */
  needsProof(reply: Reply): boolean {
    return this.#isAmbiguous && inferenceOf(reply) !== undefined;
  }

  /** Returns the key for a control read at this node, or undefined if the node is not known to serve reads. */
  servedKeyAt(node: string): string | undefined {
    return this.#servedKeys.get(node);
  }

  /** The first read that has counted as no value by inference, until `decide` is called. */
  get undecided(): Attempt | undefined {
    return this.#withheld?.[0];
  }

  /**
   * Takes a completed attempt, and returns those that can go into the history now. The history cannot be corrected, so
   * an inferred "no value" is withheld until `decide`. So are all attempts after it, to keep their order.
   */
  admit(attempt: Attempt): readonly Attempt[] {
    const { type, outcome, node, key, answer, inference } = attempt;
    if (type === 'read' && outcome !== 'ok') this.#servedKeys.delete(node);
    else if (type === 'read' && answer !== null && inference === undefined) this.#servedKeys.set(node, key);

    if (this.#withheld === null) return [attempt];
    if (this.#withheld.length === 0 && inference === undefined) return [attempt];
    this.#withheld.push(attempt);
    return [];
  }

  /**
   * Ends the first pass, and returns the withheld attempts. `isAmbiguous` says that some node's refusal looks like "no
   * value". Each withheld inference then becomes a refusal, because it had no control read. Later calls do nothing.
   */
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

/** Returns the status that the node itself has responded with, before any redirect was followed. */
export function firstStatusOf({ redirect, status }: Exchange): number {
  return redirect?.status ?? status;
}
