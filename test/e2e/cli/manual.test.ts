/** Pages whose examples need other packages run in test/install/run.sh and test/interop/clients.test.ts. */
import { it } from 'vitest';
import { runPage } from '../../manual/run-page.ts';
import { isFull } from '../../support/sweep.ts';

const quick = ['guides/goreman', 'reference/scenarios', 'reference/settings'];
const slow = [
  ...['chaos', 'first-cluster', 'first-project', 'init', 'scripts'].map((name) => `guides/${name}`),
  ...['chaos-history', 'clusters', 'dashboard', 'etcdctl', 'faults', 'observing', 'recording', 'session'].map(
    (name) => `reference/${name}`,
  ),
];
const pages = ['README.md', ...[...quick, ...(isFull ? slow : [])].map((page) => `docs/${page}.md`)];

it.each(pages)('the examples of %s do what it shows', (page) => runPage(page));
