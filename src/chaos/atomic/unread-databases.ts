/** Finds the databases whose whole connection is unreadable. A comparison that leaves one out must not pass. Pure. */

import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { expectRemedy } from '../../faults/protocols/write-reader.ts';
import { protocolOfScheme } from '../../supervisor/services/protocols.ts';
import type { Service } from '../../supervisor/services/service.ts';
import type { CallSite, Trace } from '../call-sites.ts';
import { type Answers, answersFlags, answersLine } from '../scenario/answers.ts';
import { callsTo, unreadDatabaseOf } from './opaque-writes.ts';

/** By the first scheme of their protocol. */
const databaseNames: Readonly<Record<string, string>> = {
  postgres: 'PostgreSQL',
  mysql: 'MySQL',
  redis: 'Redis',
  mongodb: 'MongoDB',
  sqlserver: 'SQL Server',
};

/**
 * Returns the name of the database for each service whose variables have the URL of one. The bytes of a connection that begins
 * with TLS do not say whether it leads to a database or to an API.
 */
export function databasesAmong(
  services: readonly Pick<Service, 'name' | 'env' | 'fileValues'>[],
  environments: readonly EnvironmentVariables[],
): ReadonlyMap<string, string> {
  return new Map(
    services.flatMap(({ name, env, fileValues }) =>
      [fileValues, ...environments].flatMap((variables) =>
        env.flatMap((variable) => {
          const [, scheme = ''] = /^(?:jdbc:|r2dbc:)?([\w+]+):/.exec(variables[variable]?.toLowerCase() ?? '') ?? [];
          const database = databaseNames[protocolOfScheme(scheme)?.schemes[0] ?? ''];
          return database === undefined ? [] : [[name, database] as const];
        }),
      ),
    ),
  );
}

/** Marks the calls to those services on connections that the relay cannot read. */
export function withDatabases(trace: Trace, databases: ReadonlyMap<string, string>): Trace {
  return trace.map((call) => {
    const name = databases.get(call.server);
    if (name === undefined || call.unchecked === undefined) return call;
    const unchecked = call.unchecked.map((entry) =>
      entry.isDatabase || (entry.reason !== 'tls' && entry.reason !== 'protocol')
        ? entry
        : { ...entry, what: entry.reason === 'tls' ? `${name} with TLS` : name, isDatabase: true as const },
    );
    return { ...call, unchecked };
  });
}

/**
 * Returns a line with the remedies for each such database among the calls of an action, unless the user has an `expect`, or
 * allows the loss of its calls. No other answer is enough, because a login after a fault can stand in for a lost write.
 */
export function unreadDatabaseLines(
  sites: readonly CallSite[],
  answers: Answers,
  hasExpect: boolean,
): readonly string[] {
  const lines = sites.flatMap(({ call }) => {
    const [database, target] = [unreadDatabaseOf(call), callsTo(call.server)];
    if (database === undefined || hasExpect || [...answers.accept, ...answers.mayLose].includes(target)) return [];
    const remedies = [...new Set([database.remedy ?? expectRemedy, expectRemedy])];
    const accept = { accept: [...answers.accept, target] };
    return `the relay cannot read the writes to ${call.server} (${database.what}), so a lost or doubled one would go unnoticed: ${remedies.join(', or ')}, or leave them out with ${answersFlags({ accept: [target] })}, which in a file is ${answersLine({ ...answers, ...accept })}`;
  });
  return [...new Set(lines)];
}
