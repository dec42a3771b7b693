/** The applications of docs/guides/chaos-bugs.md, once each on bundled members. */
import { readFileSync } from 'node:fs';
import { it, vi } from 'vitest';
import { runPage } from '../manual/run-page.ts';
import { applications, getsItsVerdict, scenarioOf, twins } from '../support/chaos-applications.ts';

// The runs mostly wait. More of them at once would slow down the answers that their probes time.
vi.setConfig({ maxConcurrency: 3 });

it.for(applications)('the scenario of $name has at most 15 lines', ({ name }, { expect }) => {
  expect(readFileSync(scenarioOf(name), 'utf8').trimEnd().split('\n').length).toBeLessThanOrEqual(15);
});

it.concurrent.for(twins)('$name, $twin, gets its verdict', (twin, context) =>
  getsItsVerdict(twin, { etcd: 'bundled', tap: 'auto' }, context),
);

it('the guide does what it shows', () => runPage('docs/guides/chaos-bugs.md'));
