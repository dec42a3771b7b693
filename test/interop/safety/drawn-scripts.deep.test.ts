/** Compares stops with the plain way. PROPERTY_SEED draws other scripts. */
import { fileURLToPath } from 'node:url';
import { describe, it } from 'vitest';
import { expectNoLostCleanUp } from '../../support/chaos/drawn-scripts.ts';
import { seeds } from '../../support/sweep.ts';

const firstSeed = Number(process.env['PROPERTY_SEED'] ?? 0);

describe.each([
  ['Linux', []],
  ['macOS', [fileURLToPath(new URL('../../macos/run.sh', import.meta.url))]],
])('on %s', (_, prefix) => {
  for (const signal of ['SIGTERM', 'SIGINT'] as const)
    it.each(seeds(4).map((seed) => firstSeed + seed))(`${signal} loses no clean-up of a script, with seed %i`, (seed) =>
      expectNoLostCleanUp(seed, signal, prefix),
    );
});
