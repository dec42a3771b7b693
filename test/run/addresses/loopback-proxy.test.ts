import { expect, it } from 'vitest';
import { loopbackProxyWarning } from '../../../src/run/addresses/loopback-proxy.ts';

const url = 'http://user:secret@proxy.invalid';

it.each([
  [{ HTTP_PROXY: url }, /^HTTP_PROXY is set.* add localhost,127.0.0.1 to NO_PROXY$/],
  [{ all_proxy: url, no_proxy: 'localhost', NO_PROXY: '*' }, /^all_proxy is set.* add 127.0.0.1 to no_proxy$/],
])('a proxy that captures loopback gets a warning without its URL: %j', (env, warning) => {
  expect(loopbackProxyWarning(env)).toMatch(warning);
  expect(loopbackProxyWarning(env)).not.toContain('secret');
});

it.each([
  { HTTP_PROXY: '' },
  { http_proxy: url, NO_PROXY: '*' },
  { http_proxy: url, no_proxy: '127.0.0.1, localhost' },
])('there is no warning if loopback is not captured: %j', (env) => expect(loopbackProxyWarning(env)).toBe(null));
