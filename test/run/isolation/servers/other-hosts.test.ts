import { expect, it } from 'vitest';
import { calledHosts, otherHostQualifiers } from '../../../../src/chaos/search/called-hosts.ts';
import { namedServers } from '../../../../src/run/isolation/servers/named-servers.ts';
import { defaultOptions } from '../../../../src/run/options.ts';
import { emptyConfig } from '../../../../src/supervisor/config/settings.ts';

it.each([
  ['DATABASE_URL', 'postgres://app:pw@db.example/app', ['db.example']],
  ['STORE', 'mongodb+srv://app:pw@cluster.example/app', ['cluster.example']],
  ['EMAIL_HOST', 'mail.example', ['mail.example']],
  ['KAFKA_BROKERS', 'a.example:9092,b.example:9092', ['a.example', 'b.example']],
  ['VALKEY_HOST', 'cache.example', ['cache.example']],
  ['ANY', 'host=db.example user=app dbname=shop', ['db.example']],
  ['ANY', 'Server=db.example;Database=shop', ['db.example']],
  ['ELASTICSEARCH_URL', 'https://search.example', ['search.example']],
  ['EMAIL_LOGO_URL', 'https://cdn.example/logo.png', []],
  ['EMAIL_DIGEST_TIME', '08:30', []],
  ['POSTGRES_IMAGE', 'postgres:16', []],
  ['PGADMIN_PORT', '5050', []],
  ['ACTIONS_CACHE_URL', 'https://cache.example/a', []],
  ['HOMEPAGE', 'https://www.example', []],
  ['DB_NAME', 'shop', []],
  ['DB_PASSWORD', 'secret:1234', []],
])('%s=%s names the servers %j', (variable, value, hosts) => {
  const planned = { entries: [], specs: [], all: [] };
  const plan = {
    options: defaultOptions,
    environment: { [variable]: value },
    fileVariables: [],
    planned,
    config: emptyConfig,
    services: [],
  };
  expect(namedServers(plan).map(({ address }) => address?.host)).toEqual(hosts);
});

it('names the other machines that a run has called, unless they are known', async () => {
  const undeclared = ['localhost:25', '192.0.2.1:25', '192.0.2.2:443'].map((address) => ({
    address,
    callers: ['web'],
    declaration: '',
  }));
  const topology = { participants: [], tasks: [], calls: [], processes: [], undeclared };
  expect(await calledHosts(topology, [{ host: '192.0.2.2' }])).toEqual([
    { host: '192.0.2.1', port: 25, source: 'called by web' },
  ]);
  expect(await otherHostQualifiers(topology, null)).toMatchObject([
    { code: 'other-host', text: expect.stringContaining('testHosts: ["192.0.2.1"') },
  ]);
});
