/**
 * Pages whose examples get a verdict run in test/e2e/chaos, and pages that need other packages in test/install/run.sh and
 * test/interop/client-guides.test.ts.
 */
import { it } from 'vitest';
import { runPage } from '../../manual/run-page.ts';
import { isFull } from '../../support/sweep.ts';

const quick = ['guides/goreman'];
const slow = [
  ...['run-a-procfile', 'watch-an-election', 'first-project', 'init', 'scripts'].map((name) => `guides/${name}`),
  ...[
    'clusters',
    'dashboard',
    'env-files',
    'etcdctl',
    'faults',
    'observing',
    'recording',
    'scenarios',
    'session',
    'settings',
  ].map((name) => `reference/${name}`),
];
const pathOf = (page: string): string => `docs/${page}.md`;
const pages = [...quick.map(pathOf), ...(isFull ? ['README.md', ...slow.map(pathOf)] : [])];

it.each(pages)('the examples of %s do what it shows', (page) => runPage(page));
