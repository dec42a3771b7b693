import { expect, it } from 'vitest';
import { gistOf } from '../../../../src/chaos/runner/logs/log-tail.ts';

const fields = '  field: null,\n'.repeat(300);

it.each([
  ['a.js:3\n  throw e;\n  ^\n\n', 'error: shutting down', `\n    at f (a.js:3) {\n${fields}}\n\nNode.js v22.1.0`],
  ['a.js:3\n  throw "gone";\n  ^\n', 'gone', '\n(Use `node --trace-uncaught`)\n\nNode.js v22.1.0\nnpm error code 1'],
  ['ready\n', 'panic: nil map', '\n\ngoroutine 1 [running]:\nmain.main()\n\t/a/main.go:9 +0x1d\nexit status 2'],
  ['Traceback (most recent call last):\n  File "a.py", line 1, in f\n    g()\n', 'OSError: closed', ''],
  ['ready\n', 'Exception in thread "main" java.io.EOFException', '\n\tat A.f(A.java:1)'.repeat(30)],
  ['ready\n', "a.rb:1:in `f': closed (IOError)", "\n\tfrom a.rb:2:in `<main>'"],
])('quotes the error of a crash (%#)', (before, error, after) => {
  expect(gistOf((before + error + after).split('\n'))).toBe(error);
});

it('does not treat a handled error as the only cause', () => {
  expect(gistOf(['Error: busy', '    at f (a.js:1)', 'giving up'])).toBe('Error: busy / giving up');
  expect(gistOf(['Error: busy', '    at f (a.js:1)', ...'abcdefghijkl'])).toBe('j / k / l');
});

it('quotes the beginning of a native trace, which has no error message', () => {
  const frames = [...'abcdef'].map((name) => `${name}[0x1]`);
  expect(gistOf(['ready', ...frames, 'Aborted'])).toBe('ready / a[0x1] / b[0x1] / c[0x1] / Aborted');
});

it.each([
  [['% Total', 'Dload', '\r0 0\r0 1', 'curl: (22) status 503'], 'curl: (22) status 503'],
  [['% Total', 'Dload', '\r0 0\r0 1curl: (6) unknown host'], '0 1curl: (6) unknown host'],
  [['% Total', 'Dload', '\r0 0\r0 1'], '0 1'],
  [['error: disk full', '\r10%\r20%', 'giving up'], 'error: disk full / giving up'],
])('leaves out a progress meter and its heading (%#)', (lines, gist) => {
  expect(gistOf(lines)).toBe(gist);
});
