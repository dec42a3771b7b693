import { expect, it } from 'vitest';
import { newLines } from '../../../src/chaos/search/cause.ts';

const web = (...lines: string[]) => [{ name: 'web', lines }];

it('quotes each new line once, without passwords', () => {
  const log = web('listening on 5001', 'retry 1', 'retry 2', 'lost redis://a:secret@host');
  expect(newLines(web('listening on 4000'), log)).toEqual(web('retry 1', 'lost redis://a:***@host'));
});

it("puts a crash's error first, and leaves out its stack", () => {
  const log = web(
    'retrying',
    'Traceback (most recent call last):',
    '  File "a.py", line 1',
    '    f()',
    'OSError: gone',
  );
  expect(newLines([], log, 'web')).toEqual(web('OSError: gone', 'retrying'));
});

it('prefers errors among many new lines', () => {
  expect(newLines([], web(...'abc', 'connection refused', ...'def'))).toEqual(web('connection refused'));
});
