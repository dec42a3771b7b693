import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const prose = (page: string): string => read(page).replace(/^```[\s\S]*?^```/gm, '');
const filesBelow = (folder: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file));
const pages = [...readdirSync(root), ...filesBelow('docs'), ...filesBelow('examples')].filter((file) =>
  file.endsWith('.md'),
);

/** Tells whether `FILE` or `FILE#ANCHOR` exists. GitHub makes an anchor of a heading's words. */
function exists(target: string): boolean {
  const [file = '', anchor] = target.split('#');
  if (!existsSync(join(root, file))) return false;
  const anchorOf = (heading: string): string =>
    heading
      .toLowerCase()
      .replace(/^#+ |[^\w -]/g, '')
      .replaceAll(' ', '-');
  return anchor === undefined || (prose(file).match(/^#+ .*/gm) ?? []).map(anchorOf).includes(anchor);
}

it('finds the file and the heading of every relative link in the manual', () => {
  const targets = (page: string): string[] =>
    (prose(page).match(/(?<=\]\()[^):]+(?=\))/g) ?? []).map((link) =>
      link[0] === '#' ? page + link : join(dirname(page), link),
    );
  expect(
    pages.flatMap((page) => targets(page).flatMap((target) => (exists(target) ? [] : `${page}: ${target}`))),
  ).toEqual([]);
});

it('finds every page that the source or the manual names by its path', () => {
  const files = [...pages, 'action.yml', ...filesBelow('src').filter((file) => /\.tsx?$/.test(file))];
  expect(
    files.flatMap((file) => read(file).match(/\bdocs\/[\w/.#-]*\w/g) ?? []).filter((path) => !exists(path)),
  ).toEqual([]);
});

/** The terms that have no everyday meaning in the manual. */
const terms = [
  'scenario',
  'probe',
  'trial',
  'sweep',
  'relay',
  'workload',
  'storm',
  'inconclusive',
  'ready check',
  'state folder',
];

it('each guide links these terms at their first use, and to the glossary', () => {
  const unlinked = pages
    .filter((page) => page.startsWith('docs/guides/'))
    .flatMap((page) => {
      const text = prose(page).replace(/^ +```[\s\S]*?^ +```|^#+ .*|`[^`\n]*`|"[^"\n]*"|^\|.*\|\n\|[-|]+\|$/gm, '');
      return terms.flatMap((term) => {
        const [before = ''] = text.split(`glossary.md#${term.replace(' ', '-')})`);
        const plain = before.replace(/\[[^[\]]*\]\([^)]*(?:\)|$)/g, '');
        return new RegExp(`(?<![\\w/.-])${term}s?(?![\\w/-])`, 'i').test(plain) ? `${page}: ${term}` : [];
      });
    });
  expect(unlinked).toEqual([]);
});
