/** Flags are read as pflag does. The errors are those of the real etcdctl. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  boolFlag,
  durationFlag,
  intFlag,
  listFlag,
  readCsvLine,
  stringFlag,
  uintFlag,
  writeCsvLine,
} from '../../../../src/base/cobra/flags.ts';
import { parseFlags } from '../../../../src/base/cobra/parse-flags.ts';

const table = {
  endpoints: listFlag(['127.0.0.1:2379'], ''),
  'command-timeout': durationFlag(5_000, ''),
  hex: boolFlag(false, ''),
  interactive: boolFlag(false, '', { letter: 'i' }),
  limit: intFlag('int64', 0, ''),
  'max-txn-ops': uintFlag('uint', 128, ''),
  'write-out': stringFlag('simple', '', { letter: 'w' }),
};

describe('parseFlags', () => {
  it('finds flags between and after the arguments, until --', () => {
    const words = ['get', '-w', 'json', 'key', '--hex', '--limit=0x10', '-', '--', '--hex=false'];
    expect(parseFlags(table, words)).toMatchObject({
      ok: true,
      value: { values: { 'write-out': 'json', hex: true, limit: 16 }, args: ['get', 'key', '-', '--hex=false'] },
    });
  });

  it.each([
    [['-iw', 'json'], { interactive: true, 'write-out': 'json' }],
    [['-iwjson'], { interactive: true, 'write-out': 'json' }],
    [['-w=json'], { 'write-out': 'json' }],
    [['--endpoints=a,b', '--endpoints', 'c'], { endpoints: ['a', 'b', 'c'] }],
    [['--endpoints="a,b",c'], { endpoints: ['a,b', 'c'] }],
    [['--limit=99999999999999999'], { limit: Number.MAX_SAFE_INTEGER }],
  ])('reads %j', (words, values) => {
    expect(parseFlags(table, words)).toMatchObject({ ok: true, value: { values } });
  });

  it.each([
    ['-x', "unknown shorthand flag: 'x' in -x"],
    ['-ix', "unknown shorthand flag: 'x' in -x"],
    ['--nope', 'unknown flag: --nope'],
    ['--=x', 'bad flag syntax: --=x'],
    ['---x', 'bad flag syntax: ---x'],
    ['--limit', 'flag needs an argument: --limit'],
    ['-w', "flag needs an argument: 'w' in -w"],
    ['--limit=x', 'invalid argument "x" for "--limit" flag: strconv.ParseInt: parsing "x": invalid syntax'],
    [
      '--max-txn-ops=-1',
      'invalid argument "-1" for "--max-txn-ops" flag: strconv.ParseUint: parsing "-1": invalid syntax',
    ],
    [
      '-i=maybe',
      'invalid argument "maybe" for "-i, --interactive" flag: strconv.ParseBool: parsing "maybe": invalid syntax',
    ],
    ['--command-timeout=5', 'invalid argument "5" for "--command-timeout" flag: time: missing unit in duration "5"'],
    [
      '--endpoints=a"b',
      'invalid argument "a\\"b" for "--endpoints" flag: parse error on line 1, column 2: bare " in non-quoted-field',
    ],
  ])('refuses %s', (word, error) => {
    expect(parseFlags(table, [word])).toEqual({ ok: false, error });
  });
});

describe('CSV', () => {
  it('reads the fields that it has written', async () => {
    const field = fc.string({ unit: fc.constantFrom('a', ',', '"', ' ', '\n', '\\', '.', 'é') });
    await fc.assert(
      fc.property(fc.array(field, { minLength: 1 }), (fields) => {
        // A single empty field is an empty line, as in Go.
        expect(readCsvLine(writeCsvLine(fields))).toEqual({ ok: true, value: fields });
      }),
    );
  });
});
