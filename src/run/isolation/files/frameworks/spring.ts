/** Reads the data source and the port from Spring Boot's `application.properties`. Pure. */
import type { EnvironmentVariables } from '../../../../base/shell/environment-variables.ts';
import { isLocalhost, parseConnectionString, schemeOf } from '../../../../supervisor/services/connection-string.ts';
import { protocolOfScheme } from '../../../../supervisor/services/protocols.ts';
import type { ConfiguredDatabase } from '../../servers/configured-servers.ts';
import { loginIn } from '../../servers/logins.ts';

export const springFile = 'src/main/resources/application.properties';

/** Returns a property as Spring resolves it: its variable comes first, and `${NAME:default}` is replaced. Empty if it is not set. */
export function springProperty(content: string, key: string, env: EnvironmentVariables): string {
  const [, value = ''] = new RegExp(`^[ \\t]*${RegExp.escape(key)}[ \\t]*[=:][ \\t]*(.*)`, 'm').exec(content) ?? [];
  return (
    env[key.replaceAll('.', '_').toUpperCase()] ??
    value.trim().replace(/\$\{(\w+)(?::([^}]*))?\}/g, (_, name: string, fallback = '') => env[name] ?? fallback)
  );
}

export function springDatabases(
  file: string,
  content: string,
  env: EnvironmentVariables,
): readonly ConfiguredDatabase[] {
  const property = (name: string): string => springProperty(content, `spring.datasource.${name}`, env);
  const url = property('url');
  const parsed = parseConnectionString(url);
  const [address] = parsed.ok ? parsed.value.addresses : [];
  const scheme = protocolOfScheme(schemeOf(url) ?? '')?.schemes[0];
  if (address === undefined || scheme === undefined) return [];
  const { user, password, database } = loginIn(url);
  const login = { user: property('username') || user, password: property('password') || password, database };
  return [{ file, scheme, ...login, localPort: isLocalhost(address.host) ? address.port : null, fixed: null }];
}
