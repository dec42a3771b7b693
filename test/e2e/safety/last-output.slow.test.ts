/** The supervisor reads a process's output to its end, although the exit may be reported first. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startHarness } from '../supervisor/start-harness.ts';

const { place, clusterctl, procfile } = startHarness();

it('loses nothing of what a Node program prints right before process.exit()', async () => {
  const program = `console.log('0123456789\\n'.repeat(9_000) + 'why'); process.exit(3)`;
  writeFileSync(join(place.cwd, 'out.mjs'), program);
  procfile('a: node out.mjs\n');
  const run = clusterctl('start');
  await run.ended;
  expect(run.lines.slice(-2)).toEqual(['a | why', 'a | exited with code 3']);
});
