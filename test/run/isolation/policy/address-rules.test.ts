import { expect, it } from 'vitest';
import { portsNamedBy } from '../../../../src/run/isolation/policy/address-rules.ts';
import { stopDigestOf } from '../../../../src/run/isolation/servers/holdings.ts';
import type { ProcessSpec } from '../../../../src/supervisor/process/spec.ts';

it.each<[string, readonly number[]]>([
  ['pg_isready -h localhost -p 5432', [5432]],
  ['redis-cli -p6379 ping', [6379]],
  ['PGPORT=5432 pg_isready', [5432]],
  ['mysqladmin --port="3306" ping', [3306]],
  ['curl -f http://127.0.0.1:5000/health', [5000]],
  ['nc -z localhost 5000', [5000]],
  ['bash -c "</dev/tcp/127.0.0.1/5000"', [5000]],
  ['wait-on --timeout 5000 tcp:$PORT', [7300]],
  ['node ready.js --timeout 5000', []],
  ['curl https://example.com:5000/', []],
])('the command %s names the ports %j', (command, ports) => {
  expect(portsNamedBy({ type: 'exec', command }, { PORT: '7300' })).toEqual(ports);
});

it('a URL or a port names only ports of this machine', () => {
  expect(portsNamedBy({ type: 'http', url: 'http://127.0.0.1:5000/', status: 200 }, {})).toEqual([5000]);
  expect(portsNamedBy({ type: 'http', url: 'http://example.com:5000/', status: 200 }, {})).toEqual([]);
  expect(portsNamedBy({ type: 'port', port: 5000 }, {})).toEqual([5000]);
  expect(portsNamedBy({ type: 'port', port: 5000, host: 'example.com' }, {})).toEqual([]);
});

it.each([
  ['docker compose down', true],
  ['pg_ctl stop -D $HOME/pg', true],
  ['redis-cli -p $PORT shutdown', false],
  // biome-ignore-start lint/suspicious/noTemplateCurlyInString: these are shell commands
  ['redis-cli -p ${PORT:-6379} shutdown', false],
  ['redis-cli -p ${PORT-6379} shutdown', false],
  // biome-ignore-end lint/suspicious/noTemplateCurlyInString: these are shell commands
])('%s ends the same server in two runs: %s', (stop, isSame) => {
  const digest = (PORT: string, cwd = '/shop') =>
    stopDigestOf({ stop, cwd, env: { PORT, HOME: '/home' } } as unknown as ProcessSpec);
  expect(digest('5000') === digest('7300')).toBe(isSame);
  expect(digest('5000')).not.toBe(digest('5000', '/blog'));
});
