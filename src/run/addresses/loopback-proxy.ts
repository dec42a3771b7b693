/** Detects a proxy variable that would capture requests between the processes of a run. Pure. */
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';

const proxyVariables = ['http_proxy', 'HTTP_PROXY', 'all_proxy', 'ALL_PROXY'];
const loopbackHosts = ['localhost', '127.0.0.1'];

/** Returns a warning, or null. It omits the proxy's URL, which may contain a password. */
export function loopbackProxyWarning(env: EnvironmentVariables): string | null {
  const variable = proxyVariables.find((name) => env[name]);
  const exceptionVariable = env['no_proxy'] ? 'no_proxy' : 'NO_PROXY';
  const exceptions = (env[exceptionVariable] ?? '').split(/[\s,]+/);
  const captured = loopbackHosts.filter((host) => !exceptions.includes(host));
  if (variable === undefined || exceptions.includes('*') || captured.length === 0) return null;
  return `${variable} is set, so processes may send their local requests to the proxy, where no fault hits them: add ${captured.join(',')} to ${exceptionVariable}`;
}

/** Returns the variables that keep a test's local requests from the proxy. Programs differ in the spelling that they read. */
export function loopbackExceptions(env: EnvironmentVariables): Readonly<Record<string, string>> {
  if (!proxyVariables.some((name) => env[name])) return {};
  const extended = (list = '') => {
    const hosts = list.split(/[\s,]+/).filter((host) => host !== '');
    return hosts.includes('*') ? list : [...new Set([...hosts, ...loopbackHosts])].join(',');
  };
  return {
    no_proxy: extended(env['no_proxy'] || env['NO_PROXY']),
    NO_PROXY: extended(env['NO_PROXY'] || env['no_proxy']),
  };
}
