import { describe, expect, it } from 'vitest';
import { Redactor } from '../../../src/base/notices/redactor.ts';
import { abridged } from '../../../src/base/text/shortened.ts';

const secret = 'pa"ss/wörd <1>+(2)';
const redactor = new Redactor([secret, 'passed']);

describe('the redactor', () => {
  it.each([
    secret,
    encodeURIComponent(secret),
    encodeURIComponent(encodeURIComponent(secret)),
    'pa&quot;ss/wörd &lt;1&gt;+(2)',
    'pa"ss/w\\xc3\\xb6rd <1>+(2)',
    'pa%22ss%2Fw%C3%B6rd+%3C1%3E%2B%282%29',
    String.raw`pa\"ss/wörd <1>+(2)`,
    String.raw`pa\\\"ss/wörd <1>+(2)`,
    'pa\\"ss\\/w\\u00f6rd <1>+(2)',
    Buffer.from(secret).toString('base64'),
  ])('masks the form %s of a secret', (form) => {
    expect(redactor.text(`a ${form} b`)).toBe('a *** b');
  });

  it.each(['a:', 'ab:', 'abc:'])('masks a secret in base64 after the user %s', (user) => {
    expect(redactor.text(Buffer.from(`${user}${secret}!`).toString('base64'))).toMatch(/^.{3,6}\*{3}.{1,6}$/);
  });

  it('masks the start of a secret in a truncated text', () => {
    for (let length = 8; length < secret.length + 4; length++)
      expect(redactor.text(`${abridged(`key ${secret}`, length)} more`)).toBe('key ***… more');
  });

  it('masks each line of a secret that has several', () => {
    expect(new Redactor(['{\nfirst-line-of-a-key\n}']).text('{ first-line-of-a-key')).toBe('{ ***');
  });

  it('masks nested strings, and keeps the fields that programs act on', () => {
    expect(redactor.redact({ outcome: 'passed', output: [{ lines: ['passed'], at: 1 }] })).toEqual({
      outcome: 'passed',
      output: [{ lines: ['***'], at: 1 }],
    });
  });
});
