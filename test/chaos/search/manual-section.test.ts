import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readManualSections } from '../../../src/chaos/search/manual-section.ts';

const docs = join(import.meta.dirname, '../../../docs');

it.each([
  ['stale-primary.md#if-your-application-stays-read-only', /<td class="wide">node-postgres 8</],
  ['stale-primary.md#if-a-connection-goes-silent', /<b>each connection of a pool/],
  ['stale-primary.md#if-a-process-crashes', /so make its retry safe\./],
  ['atomic.md#remedies', /<th>what happens/],
  ['races.md', /<pre>\$ clusterctl chaos explore --races.*<h4>What is tried/s],
])('the section %s is quoted without Markdown or links', (name, expected) => {
  const reference = `/opt/clusterctl/docs/reference/${name}`;
  const { text = '' } = readManualSections([reference], docs).get(reference)?.body ?? {};
  expect(text).toMatch(expected);
  expect(text).not.toMatch(/\]\(|\*\*|`|\|---|href/);
  expect(text.includes('<h4>')).toBe(!name.includes('#'));
});

it('a page or a section that the installation lacks is left out', () => {
  expect(readManualSections(['reference/none.md', 'reference/atomic.md#none'], docs).size).toBe(0);
});
