import { expect, it } from 'vitest';
import { logExcerpts } from '../../../../src/chaos/runner/logs/log-excerpts.ts';

const web = (...lines: string[]) => [{ name: 'web', lines }];

it('quotes each new line once, without passwords', () => {
  const log = web('listening on 5001', 'retry 1', 'retry 2', 'lost redis://a:secret@host');
  expect(logExcerpts(web('listening on 4000'), log)).toEqual(
    web('retry 1 (and 1 similar line)', 'lost redis://a:***@host'),
  );
});

it("puts a crash's error first, and then its innermost frames", () => {
  const log = web(
    'retrying',
    'Traceback (most recent call last):',
    '  File "a.py", line 1',
    '    f()',
    'OSError: gone',
  );
  expect(logExcerpts([], log, 'web')).toEqual(web('OSError: gone', 'File "a.py", line 1', 'retrying'));
});

it('prefers errors among many new lines', () => {
  expect(logExcerpts([], web(...'abc', 'connection refused', ...'def'))).toEqual(
    web('a', 'connection refused', 'f (last line)'),
  );
});

it('folds equal lines, and ends with the line at which a process hangs', () => {
  const log = web('offered', 'answered', 'offered', 'answered', 'offered');
  expect(logExcerpts([], log)).toEqual(web('offered (3 times)', 'answered (2 times)', 'offered (last line)'));
  expect(logExcerpts([], web('offered', 'offered'))).toEqual(web('offered (2 times)'));
});

it('shows the last line of a process whose new lines another process has too', () => {
  const logs = [...web('offered', 'answered'), { name: 'stuck', lines: ['offered'] }, { name: 'idle', lines: ['up'] }];
  expect(logExcerpts(web('up'), logs).slice(1)).toEqual([{ name: 'stuck', lines: ['offered (last line)'] }]);
});

it('takes no line of the shutdown for the last line before the verdict', () => {
  const log = { name: 'web', lines: ['lost', 'waiting', 'bye'], untilVerdict: ['lost', 'waiting'] };
  expect(logExcerpts(web('waiting', 'bye'), [log])).toEqual(web('lost', 'waiting (last line)'));
});

it('keeps the first frames of a native crash, although they differ only in numbers', () => {
  const frames = Array.from({ length: 12 }, (_, at) => `libraft.so.2(+0xa${at})[0x7f${at}]`);
  const excerpt = web(...frames.slice(0, 5), 'Segmentation fault');
  expect(logExcerpts([], web(...frames, 'Segmentation fault'), 'web')).toEqual(excerpt);
});

it('keeps the frames of the goroutine that has panicked', () => {
  const trace = 'panic: nil\n\ngoroutine 1 [running]:\nmain.f()\n\ta.go:9\n\ngoroutine 2 [select]:\nmain.g()\n\tb.go:1';
  expect(logExcerpts([], web(...trace.split('\n')), 'web')).toEqual(web('panic: nil', 'a.go:9'));
});
