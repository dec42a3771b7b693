/** The exit code of `start`. */
import { expect, it } from 'vitest';
import { project } from './shell-project.ts';

const start = 'clusterctl start --base-port auto';
/** Waits until the entry `first` has ended. */
const afterFirst = 'clusterctl wait --for exit first';

it.each([
  [`first: exit 7\nsecond: ${afterFirst}; exit 9`, '', 7],
  ['first: exit 7\nsecond: sleep 1000', '--exit-on-any', 7],
  ['first: exit 7\nsecond: sleep 1000', '--exit-on-error', 1],
  ['first: exit 7', '--exit-code goreman', 0],
  ['mended: test -e tried || { touch tried; exit 7; }', '', 0],
  [`first: exit 7\nsecond: ${afterFirst}; kill -INT $PPID; sleep 1000`, '', 0],
  [`first: exit 7\nsecond: ${afterFirst}; clusterctl stop`, '', 0],
  [`first: exit 7\nsecond: ${afterFirst}; clusterctl run stop second`, '', 0],
])('%j with %j exits with %i', async (procfile, flags, code) => {
  const { write, bash } = project();
  write('Procfile', procfile);
  if (procfile.startsWith('mended')) write('clusterctl.yaml', 'defaults: { restart: on-failure }');
  const { exitCode, all } = await bash(`${start} ${flags}`);
  expect(exitCode, all).toBe(code);
});

it('an exit under a fault on that process is no failure', async () => {
  const { write, bash } = project();
  write(
    'Procfile',
    'web: until test -e faulted; do sleep 0.1; done; exit 7\nfault: clusterctl fault throttle web 50% && touch faulted',
  );
  const { exitCode, all } = await bash(start);
  expect([exitCode, all]).toEqual([0, expect.stringMatching(/web \| .*code 7/)]);
});
