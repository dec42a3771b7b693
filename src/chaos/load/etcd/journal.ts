/** Carries out requests, and writes each with its outcome to the history. */
import type { Result } from '../../../base/result.ts';
import type { CallFailure } from '../../../etcd/client/call-failure.ts';
import type { HistoryFile } from '../history-file.ts';
import { type OperationOutcome, outcomeOf } from './outcome.ts';
import type { RecordedAnswer } from './parts.ts';
import type { Tally } from './tally.ts';

/** A request as the history describes it. */
export interface Described {
  readonly type: string;
  readonly [field: string]: unknown;
}

interface Answered {
  readonly header: { readonly revision: number; readonly raftTerm: number } | null;
}

export class Journal {
  /** When the last successful operation of each type was called. */
  readonly succeededMs = new Map<string, number>();
  /** The types of operations that have succeeded for each client. */
  readonly succeededTypes = new Map<string | number, Set<string>>();
  readonly #file: HistoryFile;
  readonly #tally: Tally;
  /** What to add to `performance.now()` for the clock of the history. */
  readonly #originMs: number;
  #term = 0;
  #revision = 0;
  #lastFailure: CallFailure | null = null;

  constructor(file: HistoryFile, tally: Tally, originMs: number) {
    this.#file = file;
    this.#tally = tally;
    this.#originMs = originMs;
  }

  /** Milliseconds on the clock of the history, in whole microseconds. */
  now(): number {
    return Math.round((this.#originMs + performance.now()) * 1000) / 1000;
  }

  /** The highest revision that an answer had. */
  get revision(): number {
    return this.#revision;
  }

  /** Why a request has failed last, or null if none has. */
  get lastFailure(): CallFailure | null {
    return this.#lastFailure;
  }

  write(line: object): void {
    this.#file.write(line);
  }

  /**
   * Resolves to the answer, or to null without one. `describe` returns what the history has of the answer; it may
   * replace fields of the request. `judge` says what is known of a failed request.
   */
  async carryOut<Response extends Answered>(
    client: string | number,
    request: Described,
    send: () => Promise<Result<Response, CallFailure>>,
    describe: (answer: Response) => RecordedAnswer,
    judge: (failure: CallFailure) => OperationOutcome = outcomeOf,
  ): Promise<Response | null> {
    const call = this.now();
    const acknowledge = ['put', 'delete', 'txn'].includes(request.type) ? this.#tally.beginWrite() : null;
    const answer = await send();
    const times = { client, call, return: this.now() };
    if (!answer.ok) {
      this.#lastFailure = answer.error;
      this.note({ ...request, ...times, outcome: judge(answer.error) });
      return null;
    }
    acknowledge?.();
    const { revision = 0, raftTerm = 0 } = answer.value.header ?? {};
    this.#revision = Math.max(this.#revision, revision);
    this.succeededTypes.set(client, (this.succeededTypes.get(client) ?? new Set<string>()).add(request.type));
    this.#noteTerm(raftTerm, times.return);
    this.note({ ...request, ...times, outcome: 'ok', ...describe(answer.value), revision });
    return answer.value;
  }

  /** Writes down an operation, and counts it. */
  note(operation: Described & { readonly outcome: OperationOutcome; readonly call: number }): void {
    const { type, outcome, call } = operation;
    if (outcome === 'ok') this.succeededMs.set(type, Math.max(call, this.succeededMs.get(type) ?? 0));
    this.#tally.add(outcome);
    this.#file.write(operation);
  }

  /** A term has one leader. So the first answer of a new term shows that there is another leader. */
  #noteTerm(term: number, at: number): void {
    if (term <= this.#term) return;
    this.#term = term;
    this.#file.write({ type: 'leader', at });
  }
}
