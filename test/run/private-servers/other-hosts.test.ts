import { expect, it } from 'vitest';
import { calledHosts, otherHostQualifiers } from '../../../src/chaos/search/called-hosts.ts';
import { hostsIn } from '../../../src/run/private-servers/other-hosts.ts';

it.each([
  ['DATABASE_URL', 'postgres://app:pw@db.example/app', ['db.example']],
  ['STORE', 'mongodb+srv://app:pw@cluster.example/app', ['cluster.example']],
  ['EMAIL_HOST', 'mail.example', ['mail.example']],
  ['KAFKA_BROKERS', 'a.example:9092,b.example:9092', ['a.example', 'b.example']],
  ['HOMEPAGE', 'https://www.example', []],
  ['DB_NAME', 'shop', []],
  ['DB_PASSWORD', 'secret:1234', []],
])('%s=%s names the servers %j', (variable, value, hosts) => {
  expect(hostsIn(variable, value)).toEqual(hosts);
});

it('names the other machines that a run has called, unless they are known', async () => {
  const undeclared = ['localhost:25', '192.0.2.1:25', '192.0.2.2:443'].map((address) => ({
    address,
    callers: ['web'],
    declaration: '',
  }));
  const topology = { participants: [], tasks: [], calls: [], processes: [], undeclared };
  expect(await calledHosts(topology, ['192.0.2.2'])).toEqual([{ host: '192.0.2.1', source: 'called by web' }]);
  expect(await otherHostQualifiers(topology, null)).toMatchObject([
    { code: 'other-host', text: expect.stringContaining('testHosts: ["192.0.2.1"') },
  ]);
});
