import { it } from 'vitest';
import { flawedStoreFiles } from '../../support/chaos/set-store.ts';
import { whyNoTap } from '../../support/faults/tap.ts';
import { chaosProject } from './project.ts';

it.skipIf(whyNoTap !== null)(
  `the search finds a store that cannot start after a torn record, and shows its disk${whyNoTap ?? ''}`,
  { timeout: 300_000 },
  async (context) => {
    const { chaos, repeatsElsewhere } = chaosProject(context, flawedStoreFiles('trusts-tail', ['kill --keep first']));
    const output = await chaos('explore set.yaml --jobs 1 --for 1h --max-findings 1 --report report', 1);
    context
      .expect(output)
      .toContain('db does not start again after db loses power before sync 1 of log, and keeps only');
    context
      .expect(output)
      .toMatch(/write log \(9003 bytes\)\s+--- cut before sync log ---\s+lost unsynced writes to log/);
    context.expect(output).toContain('SyntaxError');
    await repeatsElsewhere('report');
  },
);
