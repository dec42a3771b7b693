/** The pages of the manual whose examples get a verdict. */
import { it } from 'vitest';
import { runPage } from '../../manual/run-page.ts';

const pages = ['guides/etcd-in-ci', 'guides/chaos', 'reference/chaos-history', 'spec/chaos-history'].map(
  (page) => `docs/${page}.md`,
);

it.each(pages)('the examples of %s do what it shows', (page) => runPage(page));
