import { expect, it } from 'vitest';
import { membershipOf } from '../../../src/supervisor/config/clusters.ts';
import { parseConfig } from '../../../src/supervisor/config/parse.ts';
import { portProblems } from '../../../src/supervisor/config/ports.ts';
import { checkedAddresses } from '../../../src/supervisor/ready/checked-addresses.ts';
import { resolveReady } from '../../../src/supervisor/ready/setting.ts';

const specs = ['a', 'b'].map((name) => ({ name, entry: name, instance: 1, port: null }));
const parsed = (text: string) => parseConfig('c.yaml', text, { entries: ['a', 'b'], specs });

it.each([
  ['127.0.0.2', []],
  ['127.0.0.1', ['PORT of a and PORT of b would both be 80: give one of them another number, or another host']],
])('lets processes share a port only at different hosts: %s', (host, problems) => {
  const { config } = parsed(`processes: { a: { port: 80 }, b: { port: 80, host: ${host} } }`);
  expect([...portProblems(config, specs)]).toEqual(problems);
});

it.each([
  ['a: { port: 200 }', 0],
  ['a: { port: 210 }, b: { ports: { x: auto } }', 0],
  ['a: { port: 200 }, b: { port: 200 }', 1],
  ['a: { port: 200 }, b: { ports: { x: 200 } }', 2],
])('compares only the fixed ports of { %s } while the base port is provisional', (settings, count) => {
  const { config } = parsed(`processes: { ${settings} }`);
  const numbered = specs.map((spec, at) => ({ ...spec, port: 100 * (at + 1) }));
  expect([...portProblems(config, numbered)]).not.toEqual([]);
  expect([...portProblems(config, numbered, true)]).toHaveLength(count);
});

it.each(['10.0.0.2', '127.example.org', '0.0.0.0'])('rejects the host %s', (host) => {
  expect(parsed(`processes: { a: { host: ${host} } }`).problems[0]?.message).toContain('expected a loopback address');
});

it('sends ready checks and role checks to the host alone', () => {
  const host = '127.0.0.2';
  for (const setting of [
    { type: 'port', port: '$PORT' },
    { type: 'http', url: '/up', status: 200 },
  ] as const) {
    const ready = resolveReady(setting, 80, {}, host);
    expect(ready.ok && checkedAddresses({ ready: ready.value, command: '', env: {}, port: 80, host })).toEqual([
      { host, port: 80 },
    ]);
  }
  const { clusters } = parsed('clusters: { x: { members: [a], http: /role, leader: yes } }').config;
  const found = membershipOf(clusters, { name: 'a', entry: 'a', env: { PORT: '80' }, host, isEtcd: false });
  expect(found).toMatchObject({ value: { question: { url: 'http://127.0.0.2:80/role' } } });
});
