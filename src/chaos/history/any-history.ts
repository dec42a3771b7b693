/** Parses and checks an etcd, workload or Jepsen history. The first line determines the format. */
import type { Problem } from '../../base/files/problem.ts';
import { parseObject } from '../../base/json/json-check.ts';
import type { Result } from '../../base/result.ts';
import { checkHistory } from './etcd/check.ts';
import { History } from './etcd/history.ts';
import { HistoryParser } from './etcd/parse.ts';
import { isJepsen, JepsenParser } from './jepsen/parse.ts';
import type { CheckLimits, Finding } from './verdict.ts';
import { checkWorkload } from './workloads/check.ts';
import type { Workload, WorkloadHistory } from './workloads/history.ts';
import { WorkloadParser } from './workloads/parse.ts';

export type AnyHistory = History | WorkloadHistory;

export class AnyHistoryParser {
  readonly #file: string;
  readonly #workload: Workload | null;
  #parser: HistoryParser | WorkloadParser | JepsenParser | null = null;
  #blankLines = 0;

  /** `file` is the name that problems are reported with. `workload` is that of a Jepsen history, if it is known. */
  constructor(file: string, workload: Workload | null = null) {
    this.#workload = workload;
    this.#file = file;
  }

  /** Parses the next line, without its newline. Returns false if parsing should stop. */
  push(line: string): boolean {
    if (this.#parser !== null) return this.#parser.push(line);
    const text = line.trim(); // also of a byte order mark
    if (text === '') {
      this.#blankLines++;
      return true;
    }
    this.#parser = this.#parserFor(text);
    for (let blank = 0; blank < this.#blankLines; blank++) this.#parser.push('');
    return this.#parser.push(text);
  }

  finish(): Result<AnyHistory, readonly Problem[]> {
    return (this.#parser ?? new HistoryParser(this.#file)).finish();
  }

  #parserFor(firstLine: string) {
    const heading = (firstLine.startsWith('{') && parseObject(firstLine)) || {};
    if ('workload' in heading) return new WorkloadParser(this.#file);
    return !('version' in heading) && isJepsen(firstLine)
      ? new JepsenParser(this.#file, this.#workload)
      : new HistoryParser(this.#file);
  }
}

export function checkAnyHistory(history: AnyHistory, limits: CheckLimits): readonly Finding[] {
  return history instanceof History ? checkHistory(history, limits) : checkWorkload(history, limits);
}

/** Counts the operations of each outcome. */
export function outcomesOf(history: AnyHistory): History['outcomes'] {
  if (history instanceof History) return history.allOutcomes;
  const outcomes = { ok: 0, failed: 0, unknown: 0 };
  for (const { outcome } of history.operations) outcomes[outcome]++;
  return outcomes;
}
