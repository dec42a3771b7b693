/** PostgreSQL, of which a test gets a copy. Pure. */
import { postgresFolders, postgresSocket } from '../../../../supervisor/services/connection-string.ts';
import type { ServerKind } from '../kind.ts';
import { guardOption, guardWord, sslRequest } from './wire.ts';

export const postgres: ServerKind = {
  scheme: 'postgres',
  titles: ['PostgreSQL'],
  probe: { request: sslRequest, response: /^[SN]$/ },
  refusalOf(text) {
    if (/\bssl ?mode=verify/i.test(text))
      return 'the application verifies its certificate, which a private server lacks: use sslmode=require';
    const [option] = /\b(?:channel_binding=require|require_auth=\S*(?:scram|md5))/.exec(text) ?? [];
    return option === undefined
      ? null
      : `a private server asks for the password itself, so that development can judge it: remove ${option.split('=')[0]}`;
  },
  defaultSockets: (port) => postgresFolders.map((folder) => postgresSocket(folder, port)),
  portOfSocket: (path) => Number(/\.s\.PGSQL\.(\d+)$/.exec(path)?.[1]) || null,
  defaults: {
    portVariable: 'PGPORT',
    variablesFor: ({ address: { host, port } }) => ({ PGHOST: host, PGPORT: String(port) }),
    guardIn: ({ PGOPTIONS = '', PGGEQO = guardWord }) => ({
      PGOPTIONS: PGOPTIONS.includes(guardOption) ? PGOPTIONS : `${PGOPTIONS} ${guardOption}`.trim(),
      // A client's own `options` replace PGOPTIONS, whereas libpq sends this one in any case. Unlike PGDATESTYLE, no server reads it.
      PGGEQO,
    }),
    createsServer: /\binitdb\b/,
    signsOfMiss: ({ port }) => [`"${guardWord}"`, '"geqo" requires', `${postgresSocket('', port)}"`],
    remedy:
      'remove the port and the folder of the socket from its settings, so that it takes PGHOST and PGPORT, or let it take its address from a variable',
  },
  load: () => import('./server.ts'),
};
