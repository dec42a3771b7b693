import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { programName, serverSignals } from '../../../src/supervisor/process/servers.ts';

const files = ['/My Project/bin/python3', '/My Project/bin/celery', '/usr/bin/tail'];

it.each([
  ['/usr/lib/postgresql/15/bin/postgres -D data ', 'postgres'],
  ['postgres-exporter', 'postgres-exporter'],
  ['nginx: master process nginx -c nginx.conf', 'nginx'],
  ['[celeryd: celery@host:MainProcess] -active- (worker)', 'celeryd'],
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
  const rows = readFileSync('docs/reference/supervising.md', 'utf8').matchAll(/^\| (`.*`) \| (SIG[A-Z]+) \|/gm);
  const documented = [...rows].flatMap(([, names = '', signal]) => names.match(/\w+/g)?.map((name) => [name, signal]));
  expect(documented).toEqual([...serverSignals]);
});
