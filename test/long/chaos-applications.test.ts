/** Two applications of docs/guides/etcd-application.md, and the guide itself. chaos-applications.deep.test.ts runs all of them. */
import { readFileSync } from 'node:fs';
import { it } from 'vitest';
import { runPage } from '../manual/run-page.ts';
import { applications, getsItsVerdict, scenarioOf, twins } from '../support/chaos/chaos-applications.ts';

it.for(applications)('the scenario of $name has at most 15 lines', ({ name }, { expect }) => {
  expect(readFileSync(scenarioOf(name), 'utf8').trimEnd().split('\n').length).toBeLessThanOrEqual(15);
});

it.concurrent.for(twins.filter(({ name }) => name === 'two-holders'))(
  '$name, $twin, gets its verdict',
  (twin, context) => getsItsVerdict(twin, { etcd: 'bundled', tap: 'auto' }, context),
);

it.for(twins.filter(({ name, twin }) => name === 'lost-answer' && twin === 'fixed'))(
  '$name, $twin, passes without a hint if it reaches the relay as on a Mac',
  (twin, context) => getsItsVerdict(twin, { etcd: 'bundled', tap: 'off' }, context),
);

it('the guide does what it shows', () => runPage('docs/guides/etcd-application.md'));
