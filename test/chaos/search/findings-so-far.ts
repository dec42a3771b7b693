/** Made-up findings, for the tests of what a running search shows. */
import type { Finding } from '../../../src/chaos/search/result.ts';

export function findingOf(file: string, rest: Partial<Finding> = {}): Finding {
  return {
    title: `page stays down after ${file}`,
    outcome: 'failed',
    severity: 'no-progress',
    check: 'probe page',
    detail: 'never came back',
    faults: 'kill db',
    runs: 3,
    failures: 3,
    repeated: true,
    takesBackData: false,
    file,
    evidence: 'report/run-2',
    ...rest,
  };
}

export const crashFix = {
  shared: { id: 'crash', title: 'worker crashes when a call fails' },
  processes: ['worker'],
  harm: 'worker exits, and does no work until something restarts it.',
  remedy: 'catch the errors of each call',
};
