/** Writes the history of a workload. */
import { requestText } from '../../history/workloads/describe.ts';
import { HistoryFile } from '../history-file.ts';
import type { WriteLedger } from './ledger.ts';
import type { Attempt, WorkloadPlan } from './plan.ts';

/** Each operation allows the reads of a set this many elements, so that the history grows linearly. */
const elementsPerOperation = 20;
/** Further elements for the first read at each node after a fault or a heal, and as many for wrong reads. */
const reservedElements = 5_000_000;

export class Recorder {
  readonly #file: HistoryFile;
  readonly #ledger: WriteLedger;
  /** How many more elements may be written for each kind of read. */
  readonly #budgets = { routine: 100_000, first: reservedElements, wrong: reservedElements };
  readonly #nodesRead = new Set<string>();

  /** This and all methods throw if the file cannot be written. */
  constructor(path: string, { workload, guarantees }: WorkloadPlan, ledger: WriteLedger) {
    this.#ledger = ledger;
    this.#file = new HistoryFile(path);
    this.#file.write({ version: 1, workload, ...guarantees });
  }

  faultsChanged(): void {
    this.#nodesRead.clear();
  }

  record(attempt: Attempt): void {
    const { reply, exchange: _, inference: _inference, phase, answer, error, ...line } = attempt;
    this.#budgets.routine += elementsPerOperation;
    if (phase === 'steps' && Array.isArray(answer) && !this.#keeps(attempt, answer)) return;
    this.#file.write({
      ...line,
      ...(line.outcome === 'ok' ? { answer } : { error }),
      ...(phase !== 'steps' && { phase }),
    });
    if (reply === 'malformed')
      this.#file.write({ type: 'mistake', text: `${requestText(attempt)} at ${line.node}: ${error}` });
  }

  close(): void {
    this.#file.close();
  }

  /** Every read of a set is compared with the writes, but only a sample of the correct reads is recorded. */
  #keeps(read: Attempt, elements: readonly string[]): boolean {
    const isFirst = !this.#nodesRead.has(read.node);
    this.#nodesRead.add(read.node);
    const kind = this.#ledger.contradicts(read, elements) ? 'wrong' : isFirst ? 'first' : 'routine';
    if (this.#budgets[kind] <= 0) return false;
    this.#budgets[kind] -= elements.length;
    return true;
  }
}
