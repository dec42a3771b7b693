/** Says what `stale-primary` can do, and has done, to the calls that the relay has seen. Pure. */
import { counted } from '../../base/text/english.ts';
import { plainText } from '../../base/text/plain-text.ts';
import type { Aftermath, CallFacts, ReadOnlyObstacle } from '../../supervisor/observe/model.ts';
import type { Link } from './link-backend.ts';
import { hasLink } from './link-resolver.ts';

const withoutTls = 'connect without TLS for the test';

const obstacleTexts: Readonly<Record<ReadOnlyObstacle, (caller: string, server: string, isMysql: boolean) => string>> =
  {
    mysql: (caller, server) =>
      `${caller} has talked to ${server} in MySQL's protocol, which that release could not make read-only`,
    other: (caller, server) =>
      `${caller} talks to ${server} in another protocol than that of PostgreSQL, MySQL or Redis`,
    encrypted: (caller, server) => `the connections from ${caller} to ${server} are encrypted: ${withoutTls}`,
    'caller-requires-tls': (caller, server, isMysql) =>
      `${caller} requires TLS to ${server}: ${isMysql ? "make TLS optional for the test, and let the driver fetch the server's public key" : 'use sslmode=prefer or disable for the test'}`,
    'server-requires-tls': (caller, server, isMysql) =>
      `${server} has refused the login of ${caller} without TLS: allow that login ${isMysql ? '' : 'in pg_hba.conf '}for the test`,
    'remote-tls': (caller, server, isMysql) =>
      `${caller} uses TLS to ${server}, and the relay declines TLS only on loopback: ${isMysql ? withoutTls : 'use sslmode=disable for the test'}`,
    compressed: (caller, server) => `${caller} compresses its traffic to ${server}: turn that off for the test`,
    'statement-refused': (caller, server) =>
      `${server} has refused to make a session of ${caller} read-only, as for an expired password or behind a proxy: connect to MySQL itself for the test`,
    'parameter-not-taken': (caller, server) =>
      `${server} has not taken default_transaction_read_only from the login of ${caller}, as with a connection pooler: connect to PostgreSQL itself for the test`,
    'made-writable': (caller, server) =>
      `${caller} has turned default_transaction_read_only off on ${server} in a way that the relay cannot see, as in a function`,
    unreadable: (caller, server) => `the relay could not read a connection from ${caller} to ${server} to its end`,
  };

/** Returns the calls between the ends of these links, whichever end has opened the connections. */
export function callsOn(links: readonly Link[], calls: readonly CallFacts[]): readonly CallFacts[] {
  return calls.filter(
    ({ caller, server }) =>
      hasLink(links, { from: caller, to: server }) || hasLink(links, { from: server, to: caller }),
  );
}

/** Returns why the protocol of a call rules out read-only connections, or null if it does not, or is still unknown. */
export function whyUnsupported({ caller, server, protocol }: CallFacts): string | null {
  return protocol === 'other' || protocol === 'encrypted' ? obstacleTexts[protocol](caller, server, false) : null;
}

/** Returns why the last `stale-primary` has missed connections of this call, or null if the fault has missed none. */
export function whyMissed(call: CallFacts): string | null {
  const obstacle = call.readOnly?.obstacle;
  return obstacle === undefined
    ? whyUnsupported(call)
    : obstacleTexts[obstacle](call.caller, call.server, call.protocol === 'mysql');
}

/**
 * Sums up the last `stale-primary` on these calls. `whyUnreached` says why the calls' traffic misses the relay, and is
 * null otherwise.
 */
export function aftermathOf(calls: readonly CallFacts[], whyUnreached: string | null = null): Aftermath {
  const all = calls.flatMap(({ readOnly }) => readOnly ?? []);
  const connections = all.reduce((sum, facts) => sum + facts.connections, 0);
  const open = all.reduce((sum, facts) => sum + facts.open, 0);
  const error = all.find((facts) => facts.error !== null)?.error ?? null;
  const readOnly = { connections, open, error };
  const gaps = [...calls.map(whyMissed), whyUnreached].filter((reason) => reason !== null);
  if (connections > 0) {
    const refused = error === null ? 'no write had been refused by then' : `the first error was: ${plainText(error)}`;
    return {
      summary: `${counted(connections, 'connection')} became read-only (${open} still open); ${refused}`,
      gaps,
      readOnly,
    };
  }

  const cause =
    calls.length === 0
      ? `${gaps[0] ?? 'no connection on these links has passed the relay'}; a unix socket bypasses the relay`
      : gaps.join('; ') || 'the application has not connected again, so send it a request while the fault lasts';
  return { summary: `no connection was made read-only: ${cause}`, gaps: [], readOnly };
}
