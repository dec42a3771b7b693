import { describe, expect, it } from 'vitest';
import { YamlText } from '../../../src/base/files/yaml.ts';

/** Returns the value, or the problem with its place. */
function read(text: string, lenient = false): unknown {
  const yaml = new YamlText(text, { lenient });
  const value = yaml.read();
  if (value.ok) return value.value;
  const { line, column } = yaml.position(value.error.offset);
  return `${line}:${column}: ${value.error.message}`;
}

describe('a YAML file', () => {
  it('has its aliases and merged maps in place', () => {
    expect(read('a: &a {x: 1, y: 2}\nb: {<<: *a, y: 3}\nc: {y: 4, <<: [*a, {z: 5}]}\nd: [*a]\n')).toEqual({
      a: { x: 1, y: 2 },
      b: { x: 1, y: 3 },
      c: { x: 1, y: 4, z: 5 },
      d: [{ x: 1, y: 2 }],
    });
  });

  it.each([
    ['a: *x', '1:4: unknown alias: define &x before its first use'],
    ['a: &a [*a]', '1:8: *a would contain itself'],
    ['a: &a {<<: *a}', '1:12: *a would contain itself'],
    ['<<: 1', '1:5: << takes a map, or a list of them'],
    ['a: 1\nb: 2\na: 3', '3:1: duplicate key a'],
    ['a: 1\n---\nb: 2', '2:1: a second document begins here'],
    [
      'a: 1\né: s\udce9cret',
      '2:4: byte 0xE9 is not UTF-8: the file is in another encoding, such as Latin-1 or Windows-1252',
    ],
  ])('says what is wrong with %j', (text, problem) => {
    expect(read(text)).toBe(problem);
  });

  it("that only Go's parser reads is read on demand", () => {
    expect(read("a: 'x'#y\rb: 1\rb: 2\r---\rc: 1", true)).toEqual({ a: 'x', b: 2 });
  });

  it.each([
    ['lists', '['],
    ['maps', 'a: {'],
    ['lists of blocks', '- '],
  ])('with endless %s within each other is refused, not a full stack', (_, piece) => {
    expect(read(piece.repeat(100_000))).toMatch(/^1:\d+: more than 100 levels of nested lists and maps$/);
  });

  it('with a hundred lists within each other is read', () => {
    expect(read('['.repeat(100) + ']'.repeat(100))).toBeInstanceOf(Array);
    expect(read('['.repeat(101) + ']'.repeat(101))).toBe('1:101: more than 100 levels of nested lists and maps');
  });

  it('whose aliases double each time is refused', () => {
    const lines = Array.from({ length: 40 }, (_, at) => `a${at + 1}: &a${at + 1} [*a${at}, *a${at}]`);
    expect(read(`a0: &a0 x\n${lines.join('\n')}\n`)).toMatch(/aliases repeat more than 100000 values$/);
  });
});

it.each([
  ['a:\n\tb: 1\n', '2:1: a tab in the indentation'],
  ['a:\n  b: 1\n\tc: 2\n', '3:1: a tab in the indentation'],
  ['a:\n  b: 1\n\n  \tc: 2\n', '4:3: a tab in the indentation'],
  ['a:\n  b:\n    c: 1\n\t\td: 2\n', '4:1: a tab in the indentation'],
  ['a:\n  b:\u00a01\n  c: 2\n', '2:5: a no-break space after the colon'],
  ['a:\u00a0\n  b: 1\n', '1:3: a no-break space after the colon'],
  ['a:\n  b: 1\n \u00a0c: 2\n', '3:2: a no-break space in the indentation'],
  ['a:\n  - b\n  -\u00a0c\n', '3:4: a no-break space in the indentation'],
  ['a: |\n  \u00a0\tb\n# c:\u00a0\nd: "e:\u00a0"\nf: g: h\n', '5:4: Nested mappings'],
])('the syntax error in %j is reported as %s', (text, message) => {
  expect(read(text)).toContain(message);
});
