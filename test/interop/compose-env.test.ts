/**
 * Compares `--env-rules compose` with the real `docker compose config` on generated env files. Both must give the same
 * values, or both must refuse the files. `COMPOSE_SEED=N` draws other files, and `COMPOSE_DRAWS=N` more files.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { effective, mergeEnvFiles } from '../../src/supervisor/env-file/merge.ts';
import type { EnvFile } from '../../src/supervisor/env-file/model.ts';
import { parseEnvFile } from '../../src/supervisor/env-file/parse.ts';
import { composeProgram, composeValues } from '../support/containers/compose.ts';

const draws = { seed: Number(process.env['COMPOSE_SEED'] ?? 1), numRuns: Number(process.env['COMPOSE_DRAWS'] ?? 200) };
const environment = { SET: 'from $the "shell"', EMPTY: '', both: 'shell' };
const referable = ['A', 'B_2', 'lower', '_x', 'both', 'constructor', 'EMPTY'];
const keys = [...referable, 'a.b', 'a-b', 'a[0]', '1st', 'é', 'export', 'exported'];
const names = [...keys, 'SET'];

const pick = (...texts: readonly string[]) => fc.constantFrom(...texts);
const joined = (...parts: readonly fc.Arbitrary<string>[]) => fc.tuple(...parts).map((texts) => texts.join(''));
const several = (part: fc.Arbitrary<string>, maxLength: number) =>
  fc.array(part, { maxLength, size: 'max' }).map((texts) => texts.join(''));

const name = pick(...referable, 'SET', 'SET', 'UNSET');
const word = pick(
  'a',
  'x y',
  '7',
  ':',
  '/',
  '-',
  '?',
  '+',
  '=',
  '#',
  'é😀',
  '$$',
  '$1',
  '$(date)',
  '`id`',
  '{a}',
  '\t',
);
const escaped = pick(
  '\\n',
  '\\t',
  '\\r',
  '\\\\',
  '\\$',
  '\\"',
  "\\'",
  '\\q',
  '\\a',
  '\\0101',
  '\\012',
  '\\x41',
  '\\u00e9',
);
const operator = pick(':-', ':-', ':-', '-', '-', ':+', ':+', '+', '+', ':?', '?');
const { text } = fc.letrec<{ text: string; piece: string }>((tie) => ({
  text: several(tie('piece'), 4),
  piece: fc.oneof(
    { maxDepth: 2 },
    word,
    escaped,
    joined(pick('$'), name),
    joined(pick('${'), name, pick('}')),
    joined(pick('${'), name, operator, tie('text'), pick('}')),
  ),
}));
const quoted = (quote: string) => joined(pick(quote), text, pick('', '', '\n', '\r\n', ' # '), text, pick(quote));
const assignment = joined(
  pick('', '', '', 'export ', '  ', '\texport  '),
  pick(...keys),
  pick('=', '=', '=', ' = ', ': ', '=\t'),
  fc.oneof(text, quoted('"'), quoted("'")),
  pick('', '', '', '  ', ' # note', '\t# note'),
);
const line = fc.oneof({ weight: 8, arbitrary: assignment }, pick('', '# a "note', ' # $A', ...keys));
const wellFormed = several(joined(line, pick('\n', '\n', '\r\n')), 6);

const noise = pick(...'${}"\'\\#=:-+? \t\n\u00a0', '${', '${A', '${SET:-', '${UNSET:-', '{}', 'A', 'export ', '\\0');
const damaged = fc.tuple(wellFormed, fc.nat(), several(noise, 3)).map(([file, at, inserted]) => {
  const characters = [...file];
  return characters.toSpliced(at % (characters.length + 1), 1, inserted).join('');
});
const soup = joined(pick('A=', 'A="', 'A=${SET:-', 'A=${UNSET:-', ''), several(noise, 8), pick('', '}', '"', '}"\n'));

function ourValues(texts: readonly string[], environment: Record<string, string>): Record<string, string> | null {
  const files: EnvFile[] = [];
  for (const [at, file] of texts.entries())
    files.push(parseEnvFile(`${at}.env`, file, 'compose', { environment, earlier: files }));
  if (files.some(({ problems }) => problems.some(({ severity }) => severity === 'error'))) return null;
  const all = { ...environment, ...effective(mergeEnvFiles(files, environment, 'compose')) };
  return Object.fromEntries(Object.entries(all).filter(([key]) => names.includes(key)));
}

it.skipIf(composeProgram === null).each([
  ['well-formed files', fc.array(wellFormed, { minLength: 1, maxLength: 3 })],
  ['damaged files', fc.tuple(damaged)],
  ['runs of special characters', fc.tuple(soup)],
])('%s mean the same as in Compose (needs docker-compose)', { timeout: 3_600_000 }, async (_, files) => {
  const differences: object[] = [];
  let accepted = 0;
  for (const texts of await fc.sample<readonly string[]>(files, draws)) {
    const compose = await composeValues(texts, names, environment);
    const ours = ourValues(texts, environment);
    // Compose reads the files again with its own result as the environment, which can reach an error in another branch.
    if (compose === null && ours !== null && ourValues(texts, ours) === null) continue;
    const isSame = names.every((key) => compose?.[key] === ours?.[key]);
    if (!isSame) differences.push({ texts, compose, ours });
    if (compose !== null) accepted++;
  }
  expect(differences.slice(0, 5), `${differences.length} of ${draws.numRuns} differ`).toEqual([]);
  // Files that both refuse compare no values.
  expect(accepted).toBeGreaterThan(draws.numRuns / 4);
});
