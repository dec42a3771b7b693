import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Level } from '../../../src/ui/logs/level.ts';
import { LevelReader } from '../../../src/ui/logs/level-reader.ts';
import { shownText } from '../../../src/ui/logs/line-text.ts';
import { cpuMsOf } from '../../support/machine/cpu-time.ts';

const folder = join(import.meta.dirname, '../../testdata/logs');
const labelColumns = 6;

/** Line `n` arrives at `n * gapMs`. */
function levelsOf(lines: readonly string[], gapMs = 0, around = 'xx'): Level[] {
  const reader = new LevelReader();
  return lines.map((line, at) => {
    const bytes = Buffer.from(around + line + around);
    return reader.next(bytes, around.length, bytes.length - around.length, at * gapMs);
  });
}

const captured = (file: string) => readFileSync(join(folder, file), 'utf8').slice(0, -1).split('\n');

it.each(readdirSync(folder).filter((file) => file.endsWith('.txt')))('the lines of %s have their levels', (file) => {
  const lines = captured(file).map((line) => line.slice(labelColumns));
  expect(levelsOf(lines).map((level, at) => level.padEnd(labelColumns) + lines[at])).toEqual(captured(file));
});

it.each<[string, Level]>([
  ['{"level":"dpanic","msg":"m"}', 'error'],
  ['{"level":"odd","msg":"m"}', 'unknown'],
  ['{"level":"warn","msg":"cut off', 'warn'],
  [`{"pad":"${'x'.repeat(3_000)}","level":"error"}`, 'error'],
  ['{"player":{"level":50},"msg":"m"}', 'none'],
  ['{"level":3,"severity":"ERROR"}', 'error'],
  ['2026-11-22T06:47:53.756204Z\twarn\tembed/config.go:1209\ttext', 'warn'],
  ['2026-11-22 06:48:44.307393 I | etcdmain: text', 'info'],
  ['2026-11-22 06:48:44.307393 C | etcdmain: text', 'error'],
  ['raft2026/11/22 06:48:46 WARN: raft.node: text', 'warn'],
  ['db-1  | 2026-11-22 06:48:46.120 UTC [61] FATAL:  role "root" does not exist', 'error'],
  ['2026/11/22 06:48:46 [emerg] 12#12: bind() failed', 'error'],
  ["event='failed' level='error'", 'error'],
  ['{"message": "m", "exc_info": "Traceback (most recent call last):\\n  File"}', 'error'],
  ['msg="set level=error" level=info', 'info'],
  ['INFO: ERROR is a word', 'info'],
  ['Found 0 errors. Watching for file changes.', 'none'],
  ['12:00:01 compiled with one WARNING less', 'none'],
  ['127.0.0.1 - - [22/Nov/2026:06:48:46 +0000] "GET /error HTTP/1.1" 200 2', 'none'],
  ['127.0.0.1 - - [22/Nov/2026:06:48:46 +0000] "GET /api/ERROR HTTP/1.1" 200 2', 'none'],
  ['✘ [ERROR] Could not resolve "./a.js"', 'error'],
  ["src/a.ts(1,14): error TS2322: Type 'string' is not assignable", 'error'],
  ['npm error Missing script: "dev"', 'error'],
  ['Build failed.', 'error'],
  ['  error: null,', 'none'],
  ['error: undefined', 'none'],
  ['error: undefined reference to main', 'error'],
  ['error: 0 is not a valid port', 'error'],
  ['connect to 10.0.0.0 failed', 'error'],
  ['worker 0 failed to start', 'error'],
  ['npm ERR! code ELIFECYCLE', 'error'],
  ['done err=<nil> error: null took=2ms', 'none'],
  ['No ESLint warnings or errors', 'none'],
  ['# fail 0', 'none'],
  ['{ ok: true, "errors": [] }', 'none'],
  ['12 passed, 0 failed, no errors', 'none'],
  ['wrote dist/error.html and error-page.js with --error', 'none'],
  ['', 'none'],
  ['{', 'none'],
])('the level of %j is %s', (line, level) => {
  expect(levelsOf([line])).toEqual([level]);
});

it.each([
  'Error reading the file config.yml',
  'Error response from daemon: no such image',
  '12:00:01 # Error condition on socket for SYNC: Connection refused',
  'error Command failed with exit code 1.',
  'webpack 5 compiled with 2 errors in 300 ms',
  'Found 1 error. Watching for file changes.',
  'Completed 500 Internal Server Error in 12ms',
  'Unhandled exception in worker 3',
  'An error occurred while saving',
  'There was an error while loading "a.rb"',
  'Failed to compile.',
  'The sync failed unexpectedly',
  'Connection to "db" failed, retrying',
  'job 7 state=failed',
  'ts=1 msg="upload failed" id=7',
  'ts=1 msg=done err="no route"',
  '{"id":7,"error":"no route"}',
  "make: Target 'all' not remade because of errors.",
  'make: *** [all] Error 1',
  'BUILD FAILURE',
  'Tests: 1 failed, 4 passed',
  "thread 'main' panicked at src/main.rs:1:44:",
  '✖ adds (45ms)',
  '✖ reports 0 errors (45ms)',
  '✖ 3 problems (1 error, 2 warnings)',
  'Error loading shared library libssl.so.1.1: No such file or directory',
  "Error code: 429 - {'detail': 'Rate limit'}",
  'Error message: connection refused',
  'Error details: timeout',
  'Error reading 3 files',
  'Got an error reading communication packets',
  'There was an error parsing the body',
  'Unexpected error connecting: timeout',
])('%j reports an error in words', (line) => {
  expect(levelsOf([line])).toEqual(['error']);
});

it.each([
  '  Task Load (0.2ms)  SELECT "id", "error" FROM "tasks"',
  '  Error Load (0.2ms)  SELECT `error` FROM `errors`',
  "SELECT id, error FROM tasks WHERE state = 'failed' ORDER BY error",
  'CREATE TABLE errors(id, error text, failed int);',
  '\tfailed BOOLEAN,',
  '  Parameters: {"error"=>"the build failed"}',
  'GET /tasks?state=failed 200',
  'GET /tasks?a=1&q=error 200',
  '::1 - - [01/Jan/2027] "GET / HTTP/1.1" 200 0 "-" "error monitor"',
  'Error reporting is enabled',
  'Error handler registered',
  'Error tracking enabled for production',
  'Error count: 0',
  'The error reporting is enabled',
  '✖ 3 problems (0 errors, 3 warnings)',
  'Registered the error handler',
  'Requeued 3 failed jobs',
  'Failed jobs: 0',
  'LOG_LEVEL=error',
  'UPDATE tasks SET error = $1, failed = $2',
  'Listening on queues default, failed',
  'The policy is to retry on failure',
  '▶ error handling',
  '  ✓ the upload failed',
  '# Subtest: returns an error when the card is declined',
  'test error::failed ... ok',
  '    + Create model Failure',
  'unused variable ‘error’',
])('%j only mentions an error', (line) => {
  expect(levelsOf([line])).toEqual(['none']);
});

it('only lines that are indented further continue an error in words', () => {
  const lines = ['  upload failed', '    no route', '  Owner Load (0.1ms)', '    ↳ app/a.rb:3'];
  expect(levelsOf(lines)).toEqual(['error', 'error', 'none', 'none']);
});

const traceback = ['Traceback (most recent call last):', '  File "a.py", line 3, in retry', 'shop.Declined: no'];

it.each<[string, number, Level]>([
  ['WARNING:shop:retrying', 0, 'warn'],
  ['DEBUG:shop:retrying', 0, 'debug'],
  ['WARNING:shop:retrying', 5, 'error'],
  ['INFO:shop:started', 0, 'error'],
])('a traceback that follows %j after %i ms is of level %s', (line, gapMs, level) => {
  expect(levelsOf([line, ...traceback, 'plain'], gapMs).slice(1)).toEqual([level, level, level, 'none']);
});

it('an indented line continues nothing after a pause', () => {
  expect(levelsOf(['ERROR: failed', '  ready in 3 s'], 5_000)).toEqual(['error', 'none']);
});

it('a level never depends on the bytes around the line', async () => {
  const line = fc.string({
    unit: fc.constantFrom('{"level":', '"', 'warn', '50', ',', '}', 'ERROR', ' ', ':'),
    maxLength: 6,
  });
  await fc.assert(
    fc.property(fc.array(line), (lines) => void expect(levelsOf(lines, 0, '",')).toEqual(levelsOf(lines, 0, ''))),
  );
});

it('no line makes a pattern run away', () => {
  const lines = ['a.', 'a/b.', 'a="" ', '[', 'a:1', '(', '1 ', 'A', 'error "', "error '", 'error?'].map(
    (unit) => `${unit.repeat(5_000)}!`,
  );
  expect(cpuMsOf(() => void levelsOf(lines.flatMap((line) => ['ERROR: x', line])))).toBeLessThan(1_000);
});

it.each([
  ['pino.txt', 'charge failed err={"type":"TypeError","message":"card declined: timeout"} order=7 pid='],
  ['winston.txt', 'card declined TypeError: card declined     at fail'],
  ['structlog-json.txt', `charge failed exception="KeyError: 'card'" Traceback`],
  ['loguru-json.txt', `charge failed exception="KeyError: 'card'" Traceback`],
  ['slog-json.txt', 'charge failed err="card declined"'],
  ['hclog-json.txt', 'charge failed @module=shop err="card declined"'],
  ['logstash-logback.txt', 'charge failed logger_name=shop'],
])('the first error in %s is shown as %j', (file, start) => {
  const line = captured(file).find((one) => one.startsWith('error')) ?? '';
  expect(shownText(line.slice(labelColumns)).slice(0, start.length)).toBe(start);
});

it('JSON that is not a log record is shown as it was written', () => {
  expect(shownText('{"event":"click","time":3}')).toBe('{"event":"click","time":3}');
});

it('the lines behind the prefixes of Compose have the levels that they have alone, also if two services interleave', () => {
  const [app, db] = ['python.txt', 'pino.txt'].map((file) => captured(file).map((line) => line.slice(labelColumns)));
  const prefixed = (name: string, line = '') => `\x1b[36m${name}-1  | \x1b[0m${line}`;
  const lines = (app ?? []).flatMap((line, at) => [prefixed('app', line), prefixed('db', db?.[at % db.length])]);
  expect(levelsOf(lines).filter((_, at) => at % 2 === 0)).toEqual(levelsOf(app ?? []));
  expect(shownText('app-1  | {"level":50,"msg":"declined","card":4}')).toBe('app-1  | declined card=4');
});
