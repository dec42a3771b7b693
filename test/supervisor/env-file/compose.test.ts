/** Compose's rules. test/interop/compose-env.test.ts compares many more files with the real Compose. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { formatProblem } from '../../../src/base/files/problem.ts';
import { effective, effectiveTemplates, mergeEnvFiles } from '../../../src/supervisor/env-file/merge.ts';
import { parseEnvFile } from '../../../src/supervisor/env-file/parse.ts';
import { filledIn } from '../../../src/supervisor/env-file/template.ts';
import { cpuMsOf } from '../../support/machine/cpu-time.ts';

function read(text: string, environment: Record<string, string> = { SET: 'set', EMPTY: '' }) {
  const file = parseEnvFile('.env', text, 'compose', { environment });
  const variables = mergeEnvFiles([file], environment, 'compose');
  const problems = file.problems.map(formatProblem);
  return { values: effective(variables), templates: effectiveTemplates(variables), problems };
}

it.each([
  ['A=${UNSET:-a} ${EMPTY:-b} ${SET:-c} ${UNSET-d} ${EMPTY-e}.', 'a b set d .'],
  ['A=${UNSET:+a} ${EMPTY:+b} ${SET:+c} ${UNSET+d} ${EMPTY+e}', '  c  e'],
  ['A=${SET:?a}${EMPTY?b}${SET:-${UNSET:?c}}', 'setset'],
  ['A=${UNSET:-${OTHER:-$SET}}/${UNSET:-{"a":{"b":1}}}', 'set/{"a":{"b":1}}'],
  ['A=${UNSET:-{}}', '{}'],
  ['host=db\nA=$host:${host}', 'db:db'],
  ['SET=file\nA=$SET', 'set'],
  ['A=$$SET $1 $(date) \\$SET', '$SET $1 $(date) \\set'],
  ['A="\\$SET \\" \\\\ \\t \\0101 \\q $SET"', '$SET " \\ \t A \\q set'],
  ["A='$SET \\' \\n $$'", "$SET ' \\n $$"],
  ['export A : "one\r\ntwo" # note', 'one\r\ntwo'],
  ['A=a#b # note\r\nSET\n', 'a#b'],
  ['A= # note', '# note'],
  ['constructor=1\nA=$constructor${toString-2}', '12'],
])('%j gives A the value %j', (text, value) => {
  expect(read(text)).toMatchObject({ values: { A: value }, problems: [] });
});

it.each([
  ['\nA=${db:?ask $SET}', '.env:2:1: A requires db, which has no value: ask $SET (set db in the environment'],
  ['A=${EMPTY:?}', '.env:1:1: A requires EMPTY, which has no value (set'],
  ['A=hunter2${B/x/y}', '.env:1:1: the value of A has an invalid or unterminated ${…} (write'],
  ['A=hunter2${B:-x', '.env:1:1: the value of A has an invalid or unterminated ${…} (write'],
  ['A="hunter2', '.env:1:3: unterminated string in the value of A (add a ")'],
  ['A="x" hunter2 y', '.env:1:7: not an assignment'],
  ['A="hunter2\\0000"', '.env:1:1: A: a variable cannot contain a NUL byte'],
  ['A=${PORT:-hunter2\udce9}', '.env:1:1: A: byte 0xE9 is not UTF-8'],
  ['A=$MISSING', '.env:1:1: hint: $MISSING has no value and is dropped from A'],
  ['A=${missing}', '.env:1:1: hint: ${missing} has no value and is dropped from A'],
  ['A=pa$hunter2', '.env:1:1: hint: a name after a $ has no value and is dropped from A'],
  ['A="x" hunter2', '.env:1:7: hint: a name without = sets no variable'],
  ['=hunter2', '.env:1:1: hint: a value without a name sets no variable'],
])('%j is reported with its place, and without its value', (text, start) => {
  const { problems } = read(text);
  expect(problems.map((problem) => problem.slice(0, start.length))).toEqual([start]);
  expect(problems.join()).not.toContain('hunter2');
});

it.each([
  ['A=x:$PORT', 'x:$PORT', 'x:5000'],
  ['A=\\${PORT}\\${PORT:-1}', '\\${PORT}\\1', '\\5000\\5000'],
  ['A=${PORT:-3000} ${PORT:+on $SET} ${PORT_EMPTY:-a}${PORT_EMPTY-b}', '3000  ab', '5000 on set a'],
  ['A=${UNSET:-${CLUSTERCTL_PORT_DB:-${PORT:-$$1}}}', '$1', '5000'],
  ['PORT=${PORT:-3000}\nB=:$PORT\nA=x$B', 'x:3000', 'x:5000'],
  ['PORT=3000\nA=$PORT', '3000', '3000'],
  ['A=${PORT:?}', '${PORT}', '5000'],
  ["A='$PORT' \nA=$A$$PORT", '$PORT$PORT', '$PORT$PORT'],
])('%j is %j outside a process, and %j for PORT 5000', (text, outside, inside) => {
  const { values, templates } = read(text);
  expect([values['A'], filledIn(templates, { PORT: '5000', PORT_EMPTY: '' })['A']]).toEqual([outside, inside]);
});

it("the PORT of a process wins over the shell's PORT in a value", () => {
  const { values, templates } = read('A=${PORT:-1}', { PORT: '8080' });
  expect([values, filledIn(templates, { PORT: '5000' })]).toEqual([{ A: '8080' }, { A: '5000' }]);
});

const nested = (depth: number, name: string) => `A=${`\${${name}:-`.repeat(depth)}x${'}'.repeat(depth)}`;

it('accepts 32 levels of defaults, and refuses more', () => {
  expect(read(nested(32, 'U'))).toMatchObject({ values: { A: 'x' }, problems: [] });
  expect(read(nested(33, 'U')).problems).toEqual([expect.stringContaining('more than 32 levels')]);
});

it.each([
  ['doubling values', `A=x\n${'A=$A$A\n'.repeat(40)}`],
  ['a long value, many times', `A=${'x'.repeat(1_000_000)}\nB=${'$A'.repeat(100_000)}`],
  ['nested choices', nested(32, 'PORT')],
])('refuses %s at the limit', (_, text) => {
  expect(read(text).problems).toEqual([expect.stringContaining('longer than 4 MiB')]);
});

it.each([
  ['blanks', `A=x${' \t'.repeat(100_000)}y`],
  ['statements on one line', 'A="$U"'.repeat(50_000)],
  ['defaults', `A=${'${U:-x}'.repeat(50_000)}`],
  ['open quotes', `A="${'\nB=\\"'.repeat(50_000)}`],
  ['open braces', nested(50_000, 'U')],
])('reads many %s in linear time', (_, text) => {
  expect(cpuMsOf(() => parseEnvFile('.env', text, 'compose'))).toBeLessThan(2_000);
});

it('never throws', async () => {
  const piece = fc.oneof(fc.constantFrom('A=', '${PORT:-', '${A', ...'="\'\\\n#${}\0 :+?'), fc.string());
  await fc.assert(fc.property(fc.array(piece), (pieces) => void read(pieces.join(''))));
});
