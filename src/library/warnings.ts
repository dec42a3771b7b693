/**
 * The qualifiers of one cluster's tests: shows each qualifier, and turns the qualifiers into an error if
 * they prevent a pass.
 */
import {
  acceptanceHints,
  asHint,
  atPlace,
  endedText,
  endsTest,
  failsTest,
  preventsPass,
  type Qualifier,
  type QualifierCode,
  qualifier,
  qualifierLine,
  qualifiersOf,
  underPolicy,
  type WarningPolicy,
} from '../base/notices/qualifier.ts';
import type { FaultReply } from '../supervisor/control/protocol.ts';
import { ClusterError } from './api.ts';

export type ShowQualifier = (item: Qualifier) => void;

/** The exit code of a program that has ended before a warning could fail its test, as for an inconclusive scenario. */
const inconclusiveExitCode = 3;

/**
 * The messages so far. A test suite may start many clusters with the same mistake, and needs to see each message only
 * once.
 */
const emitted = new Set<string>();

/** Emits a Node warning, which appears on standard error and at `process.on('warning')`. */
export function emitWarning({ code, text, place }: Qualifier): void {
  const message = atPlace(place, text);
  if (!emitted.has(message)) process.emitWarning(message, 'ClusterctlWarning', code);
  emitted.add(message);
}

/** A test lasts from the start of the cluster, or from a reset, until the next reset or the close. */
export class Warnings {
  readonly #policy: WarningPolicy;
  readonly #show: ShowQualifier;
  /** The codes that only the current test accepts. */
  #accepted: readonly string[] = [];
  /** The lines of the current test's items, so that each item counts once. */
  readonly #known = new Set<string>();
  /** The items that no call has judged yet. */
  #pending: readonly Qualifier[] = [];

  constructor(policy: WarningPolicy, show: ShowQualifier) {
    this.#policy = policy;
    this.#show = show;
    this.add(acceptanceHints(policy.acceptWarnings));
  }

  add(items: readonly Qualifier[]): void {
    for (const item of underPolicy(items, this.#currentPolicy)) {
      const line = qualifierLine(item);
      if (this.#known.has(line)) continue;
      this.#known.add(line);
      this.#show(item);
      if (!preventsPass(item, this.#policy)) continue;
      if (this.#pending.length === 0) process.once('exit', this.#onExit);
      this.#pending = [...this.#pending, item];
    }
  }

  /** Warns if a fault may test less than the program assumes, because a program does not see the text of a fault. */
  ofReply(
    { faults, doubt, gaps = [], qualifiers = [] }: FaultReply,
    services: readonly { readonly name: string }[],
  ): void {
    const hitsService = services.some(({ name }) => faults.some(({ targets }) => targets.includes(name)));
    const unseen = gaps.filter((gap) => !qualifiers.some(({ text }) => text === gap));
    const misses = [
      ...(doubt === undefined ? [] : [qualifier('no-effect', doubt)]),
      ...(hitsService ? qualifiersOf('partial-fault', unseen).map(asHint) : []),
    ];
    this.add([...misses, ...qualifiers]);
  }

  /** Accepts these codes for all of the current test, also for the test's earlier warnings. */
  accept(codes: readonly string[]): void {
    this.#accepted = [...this.#accepted, ...codes];
    this.add(acceptanceHints(codes));
  }

  /** Whether a warning with this code would fail the current test. */
  failsOn(code: QualifierCode): boolean {
    return preventsPass({ level: 'warning', code }, this.#currentPolicy);
  }

  /** Returns the error of the items since the last call that prevent a pass, or null. */
  takeError(): ClusterError | null {
    const preventing = this.#pending.filter((item) => preventsPass(item, this.#currentPolicy));
    this.#pending = [];
    process.off('exit', this.#onExit);
    if (preventing.length === 0) return null;
    const harmful = preventing.filter(endsTest);
    const advice =
      harmful.length > 0 ? endedText(harmful) : 'remove the cause, or pass the code in brackets to acceptWarnings';
    return new ClusterError(
      failsTest(preventing) ? 'crashed' : 'inconclusive',
      [...preventing.map(qualifierLine), advice].join('\n'),
    );
  }

  /** Like `takeError`. The next test starts without the warnings and the accepted codes of this test. */
  endTest(): ClusterError | null {
    const error = this.takeError();
    this.#accepted = [];
    this.#known.clear();
    return error;
  }

  get #currentPolicy(): WarningPolicy {
    return { ...this.#policy, acceptWarnings: [...this.#policy.acceptWarnings, ...this.#accepted] };
  }

  /** Fails a program that exits without `close()`, which would have rejected with the pending warnings. */
  readonly #onExit = (code: number): void => {
    const error = this.takeError();
    if (error === null) return;
    process.stderr.write(`clusterctl: ${error.message}\n`);
    if (code === 0) process.exitCode = error.code === 'crashed' ? 1 : inconclusiveExitCode;
  };
}

/** Throws a TypeError unless `words` is a list. */
export function acceptedCodes(words: unknown): readonly string[] {
  if (!Array.isArray(words)) throw new TypeError("acceptWarnings: expected a list of codes, such as ['crash']");
  return words.map(String);
}
