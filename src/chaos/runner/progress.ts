/** Is told about the progress of a scenario. */
import type { CheckResult, StepResult } from '../evidence/result.ts';

export interface ProgressListener {
  /** Something has begun that may take a while. `line` is 0 if it is no step. */
  begin(text: string, line: number): void;
  /** The result of a step is known. A fault may go on, and is reported once more if its expectation then breaks. */
  end(result: StepResult): void;
  check(result: CheckResult): void;
}
