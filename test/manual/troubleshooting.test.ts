import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

it('the source has every message that Troubleshooting quotes', () => {
  const source = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.tsx?$/.test(file))
    .map((file) => read(join('src', file)).replace(/^\s*(?:\/?\*|\/\/).*/gm, ''))
    .join('\n');
  const quotes = read('docs/guides/troubleshooting.md').match(/"[^"\n]+"/g) ?? [];
  const fragments = quotes.flatMap((quote) => quote.slice(1, -1).split('…')).map((fragment) => fragment.trim());
  expect(quotes.length).toBeGreaterThan(50);
  expect(fragments.filter((fragment) => !source.includes(fragment))).toEqual([]);
});
