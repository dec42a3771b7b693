/** What people type into `etcdctl txn` and `etcdctl watch` is read as etcdctl 3.6.5 reads it, with its errors. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseFlags } from '../../../../src/base/cobra/parse-flags.ts';
import { watchRequest, watchWords } from '../../../../src/cli/etcd-tools/etcdctl/commands/watch-words.ts';
import { etcdctl } from '../../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { parseCompare } from '../../../../src/cli/etcd-tools/etcdctl/compare.ts';
import { watchFlags } from '../../../../src/cli/etcd-tools/etcdctl/flags.ts';
import { parseId, parseSigned } from '../../../../src/cli/etcd-tools/etcdctl/numbers.ts';
import { typedWords } from '../../../../src/cli/etcd-tools/etcdctl/typed-words.ts';
import { prefixEnd } from '../../../../src/etcd/client/key-range.ts';
import { compareResult, compareTarget } from '../../../../src/etcd/proto/etcdserverpb-kv.ts';
import { runTool } from '../../../support/real-etcd/tool-host.ts';

describe('a condition', () => {
  it.each([
    ['value("a b") = "x y"', { target: compareTarget.value, result: compareResult.equal, value: Buffer.from('x y') }],
    ['val("a b") != "1"', { target: compareTarget.value, result: compareResult.notEqual, value: Buffer.from('1') }],
    ['version("a b")  >  "3"', { target: compareTarget.version, result: compareResult.greater, version: 3 }],
    ['c("a b") < "3"', { target: compareTarget.create, result: compareResult.less, createRevision: 3 }],
    ['mod("a b") = "3"', { target: compareTarget.mod, result: compareResult.equal, modRevision: 3 }],
    ['mod("a b") < "9223372036854775807"', { target: compareTarget.mod, modRevision: Number.MAX_SAFE_INTEGER }],
    ['lease("a b") = "1f"', { target: compareTarget.lease, result: compareResult.equal, lease: 31n }],
  ])('%s', (line, expected) => {
    expect(parseCompare(line)).toMatchObject({ ok: true, value: { key: Buffer.from('a b'), ...expected } });
  });

  it.each([
    ['foo', 'malformed comparison: foo'],
    ['foo("a") = "1"', 'malformed comparison: foo("a") = "1" (unknown target foo)'],
    ['mod(a) = "1"', 'malformed comparison: mod(a) = "1"; got mod("")  ""'],
    ['mod("a") =', 'malformed comparison: mod("a") =; got mod("a") = ""'],
    ['mod("a") = "x"', 'invalid txn compare request: mod("a") = "x"'],
    ['mod("a") ~ "1"', 'malformed comparison: mod("a") ~ "1" (unknown operator ~, use =, !=, > or <)'],
  ])('%s is refused', (line, error) => {
    expect(parseCompare(line)).toEqual({ ok: false, error });
  });
});

it.each([
  ['put key value', ['put', 'key', 'value']],
  ['put  "a b"\t\'c "d"\'', ['put', 'a b', 'c "d"']],
  ['put a "\\x00\\n"', ['put', 'a', '\0\n']],
  ['put a x', ['put', 'a', 'x']],
  ['', []],
])('the words of %j', (line, words) => {
  expect(typedWords(line)).toEqual(words);
});

describe('a watch', () => {
  const none = { key: '', end: '' };
  const read = (line: string, environment = none) => {
    const parsed = parseFlags(watchFlags, line.split(' '));
    if (!parsed.ok) return parsed;
    const words = watchWords(parsed.value, environment);
    if (!words.ok) return words;
    const request = watchRequest(words.value);
    return request.ok ? { ...request, command: words.value.command } : request;
  };

  it('has a key or a range, flags, and a command after --', () => {
    expect(read('a b --rev=7 --prev-kv -- sh -c x')).toMatchObject({
      value: { key: Buffer.from('a'), rangeEnd: Buffer.from('b'), startRevision: 7, prevKv: true },
      command: ['sh', '-c', 'x'],
    });
  });

  it('can take the key from the environment', () => {
    expect(read('--rev=1 -- echo', { key: 'a', end: 'c' })).toMatchObject({
      value: { key: Buffer.from('a'), rangeEnd: Buffer.from('c') },
      command: ['echo'],
    });
    expect(read('b', { key: 'a', end: '' })).toEqual({
      ok: false,
      error: 'bad number of arguments (found conflicting environment key)',
    });
  });

  it.each([
    ['--rev=1', 'bad number of arguments'],
    ['a --', 'bad number of arguments (found separator --, but no commands)'],
    ['a b --prefix', '`range_end` and `--prefix` are mutually exclusive'],
  ])('%s is refused', (line, error) => {
    expect(read(line)).toEqual({ ok: false, error });
  });

  it('ends etcdctl if it is typed without a key', async () => {
    const words = ['watch', '-i', '--endpoints=unix:///nowhere'];
    const { code, stderr } = await runTool(etcdctl, words, { input: 'watch --rev=1\n' });
    expect({ code, stderr }).toEqual({ code: 128, stderr: 'Error: bad number of arguments\n' });
  });
});

it('a prefix covers the keys that begin with it, and no others', async () => {
  const bytes = fc.uint8Array({ max: 255, maxLength: 4 }).map((all) => Buffer.from(all));
  const nearly = fc.constantFrom(0, 1, 0xfe, 0xff);
  const edge = fc.array(nearly, { maxLength: 4 }).map((all) => Buffer.from(all));
  await fc.assert(
    fc.property(fc.oneof(bytes, edge), fc.oneof(bytes, edge), (prefix, key) => {
      const end = prefixEnd(prefix);
      const isOpen = end.equals(Buffer.of(0));
      const isCovered = prefix.compare(key) <= 0 && (isOpen || key.compare(end) < 0);
      expect(isCovered).toBe(key.subarray(0, prefix.length).equals(prefix));
    }),
  );
});

it.each([
  [parseSigned('-12', 10), { ok: true, value: -12n }],
  [parseSigned('9223372036854775808', 10), 'strconv.ParseInt: parsing "9223372036854775808": value out of range'],
  [parseSigned('0x1', 16), 'strconv.ParseInt: parsing "0x1": invalid syntax'],
  [parseSigned('', 10), 'strconv.ParseInt: parsing "": invalid syntax'],
  [parseId('ffffffffffffffff'), { ok: true, value: 2n ** 64n - 1n }],
  [parseId('-1'), 'strconv.ParseUint: parsing "-1": invalid syntax'],
])('numbers are read as Go reads them: %#', (parsed, expected) => {
  expect(parsed).toEqual(typeof expected === 'string' ? { ok: false, error: expected } : expected);
});
