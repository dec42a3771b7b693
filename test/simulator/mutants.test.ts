/** Planted bugs and small limits quote lines of the source. A change of such a line shows here, and not only when they are run. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { execaSync } from 'execa';
import { expect, it } from 'vitest';
import { recallBugs } from '../../bench/support/recall-bugs.ts';

const script = new URL('../../scripts/mutants.mjs', import.meta.url);

/** Throws if one does not match the source. */
function namesIn(folder: string): string[] {
  const code = `import { readMutants } from '${script}'; console.log([...readMutants(process.argv[1]).keys()].join('\\n'));`;
  const path = fileURLToPath(new URL(folder, import.meta.url));
  return execaSync(process.execPath, ['--input-type=module', '-e', code, path], { lines: true }).stdout;
}

it('every planted bug matches the source, and has a seed that finds it', () => {
  const rows = readFileSync(new URL('mutants/killed.tsv', import.meta.url), 'utf8')
    .trimEnd()
    .split('\n');
  expect(rows.map((row) => row.split('\t')[0]).sort()).toEqual(namesIn('mutants').sort());
});

it('every bug of the recall benchmark is planted', () => {
  expect(namesIn('mutants')).toEqual(expect.arrayContaining(recallBugs.map(({ name }) => name)));
});

it('every small limit matches the source', () => {
  expect(namesIn('limits')).toContain('record-chunk');
});
