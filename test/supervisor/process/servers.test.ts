import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Signal } from '../../../src/supervisor/process/machine.ts';
import { fallbackOf, programName, type StopSettings, servers } from '../../../src/supervisor/process/servers.ts';

const files = ['/My Project/bin/python3', '/My Project/bin/celery', '/usr/bin/tail'];

it.each([
  ['/usr/lib/postgresql/15/bin/postgres -D data ', 'postgres'],
  ['postgres-exporter', 'postgres-exporter'],
  ['nginx: master process nginx -c nginx.conf', 'nginx'],
  ['[celeryd: celery@host:MainProcess] -active- (worker)', 'celeryd'],
  ['php-fpm: master process (/etc/php-fpm.conf)', 'php-fpm'],
  ['resque-2.6.0: Waiting for mail', 'resque'],
  ['unicorn worker[0] -l 8080', 'unicorn'],
  ['/usr/lib/erlang/erts-13.1.5/bin/beam.smp -- -root /usr/lib/erlang', 'beam.smp'],
  ['python3.12 -u -X dev -m celery worker', 'celery'],
  ['/Python.app/Contents/MacOS/Python .venv/bin/gunicorn app', 'gunicorn'],
  ['/My Project/bin/python3 /My Project/bin/celery worker', 'celery'],
  ['python3 -c secret', 'python3'],
  ['python3 manage.py celery', 'manage.py'],
  ['/usr/bin/tail logs/nginx', 'tail'],
  ['', ''],
])('the program of %j is %j', (command, name) => {
  expect(programName(command, (path) => files.includes(path))).toBe(name);
});

it('the manual has the table of servers', () => {
  const rows = readFileSync('docs/spec/supervising.md', 'utf8').matchAll(
    /^\| (`.*`) \| (SIG[A-Z]+) \| (SIG[A-Z]+)? ?\|/gm,
  );
  const documented = [...rows].flatMap(([, names = '', signal, fastSignal]) =>
    names.match(/[\w.-]+/g)?.map((name) => [name, signal, fastSignal]),
  );
  expect(documented).toEqual([...servers].map(([name, { signal, fastSignal }]) => [name, signal, fastSignal]));
});

it.each<[string, Signal, Signal, StopSettings, [Signal, number | null] | null]>([
  ['nginx', 'SIGQUIT', 'SIGINT', {}, ['SIGTERM', 2_000]],
  ['nginx', 'SIGQUIT', 'SIGTERM', {}, ['SIGTERM', null]],
  ['nginx', 'SIGQUIT', 'SIGINT', { hasOwnGrace: true }, ['SIGTERM', null]],
  ['nginx', 'SIGINT', 'SIGINT', { stopSignal: 'SIGINT' }, ['SIGTERM', null]],
  ['nginx', 'SIGTERM', 'SIGTERM', { stopSignal: 'SIGTERM' }, null],
  ['gunicorn', 'SIGTERM', 'SIGINT', {}, ['SIGINT', 2_000]],
  ['unicorn', 'SIGQUIT', 'SIGTERM', {}, ['SIGTERM', 2_000]],
  ['unicorn', 'SIGQUIT', 'SIGTERM', { hasOwnGrace: true }, ['SIGTERM', null]],
  ['celery', 'SIGTERM', 'SIGINT', {}, null],
  ['resque', 'SIGQUIT', 'SIGINT', {}, null],
  ['uwsgi', 'SIGINT', 'SIGINT', {}, null],
  ['node', 'SIGINT', 'SIGINT', {}, ['SIGTERM', null]],
  ['node', 'SIGTERM', 'SIGTERM', {}, null],
])('%s outlives %s in a stop by %s with %j, and gets %j', (name, sent, requested, settings, expected) => {
  const fallback = fallbackOf(name, sent, requested, settings);
  expect(fallback && [fallback.signal, fallback.afterMs]).toEqual(expected);
});
