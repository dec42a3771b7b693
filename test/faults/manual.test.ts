/** The tables of docs/reference/faults.md list what each kind declares in `requires`. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { faultKinds } from '../../src/faults/table.ts';

const page = readFileSync(new URL('../../docs/reference/faults.md', import.meta.url), 'utf8');
const rows = [...page.slice(0, page.indexOf('### Healing')).matchAll(/^\| `([^`]+)`.*\|([^|]*)\|$/gm)].map(
  ([, words = '', requires = '']) => ({ words, requires: requires.trim() }),
);

it.each(faultKinds)('the manual lists the requirements of $type', ({ type, requires }) => {
  const ownRows = rows.filter(({ words }) => words.split(' ')[0] === type);
  expect(ownRows).not.toEqual([]);
  for (const row of ownRows) {
    const declared = requires.flatMap((entry) => {
      if (typeof entry === 'string') return [entry];
      return row.words.includes(entry.flag) ? entry.requires : [];
    });
    expect(row).toEqual({ words: row.words, requires: declared.join(', ') });
    for (const requirement of declared) expect(page).toContain(`\n| ${requirement} | `);
  }
  for (const entry of requires) {
    if (typeof entry === 'string' || ownRows.some(({ words }) => words.includes(entry.flag))) continue;
    expect(rows).toContainEqual({ words: entry.flag, requires: entry.requires.join(', ') });
  }
});
