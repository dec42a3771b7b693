import { expect, it } from 'vitest';
import { parseConfig } from '../../../src/supervisor/config/parse.ts';
import {
  redirectedVariables,
  resolveService,
  type Service,
  unsetServiceMessages,
} from '../../../src/supervisor/services/service.ts';

type Variables = Readonly<Record<string, string>>;

function declare(text: string, env: Variables = {}, fileValues: Variables = {}): readonly Service[] {
  const known = { entries: ['web'], specs: [{ name: 'web', entry: 'web' }] };
  const { config, problems } = parseConfig('c.yaml', `services: { ${text} }`, known);
  if (problems.length > 0) throw new Error(problems.map(({ message }) => message).join());
  const services: Service[] = [];
  for (const setting of config.services) {
    const service = resolveService(setting, [env], fileValues, services);
    if (!service.ok) throw new Error(service.error);
    services.push(service.value);
  }
  return services;
}

it.each<readonly [string, Variables, Variables, Variables]>([
  ['{ env: A }', { A: 'redis://h', B: 'redis://h' }, {}, { A: 'redis://r:9' }],
  ['{ env: [A, B, C] }', { A: 'redis://h/1', B: 'h:6379' }, {}, { A: 'redis://r:9/1', B: 'r:9' }],
  ['{ env: [DB_HOST, DB_PORT] }', { DB_HOST: 'h', DB_PORT: '1' }, {}, { DB_HOST: 'r', DB_PORT: '9' }],
  ['{ env: A }', {}, { A: 'redis://h/file' }, { A: 'redis://r:9/file' }],
  ['{ env: A }', { A: 'redis://h/own' }, { A: 'redis://h/file' }, { A: 'redis://r:9/own' }],
  ['{ env: A }', { A: 'postgres:///app' }, {}, {}],
  ['6379', { A: 'redis://127.0.0.1', B: '6379', C: 'redis://h' }, {}, { A: 'redis://r:9' }],
])('db: %s with %j and the file %j redirects %j', (text, env, fileValues, expected) => {
  const services = declare(`db: ${text}`, env, fileValues);
  expect(services.map((service) => redirectedVariables(service, env, () => ({ host: 'r', port: 9 })))).toEqual([
    expected,
  ]);
});

it.each([
  ['db: localhost', 'expected an address such as'],
  ['db: $DATABASE_URL', '{ env: DATABASE_URL }'],
  ['db: {}', 'expected an address such as'],
  ['db: 70000', 'from 1 to 65535'],
  ['db: { env: $A }', 'expected the name of a variable'],
  ['db: { env: A, port: 1 }', 'unknown key port'],
  ['web: 1', 'web is already the name of'],
  ['db: 1, other: 127.0.0.1:1', 'db has the same address'],
])('refuses %s', (text, message) => expect(() => declare(text)).toThrow(message));

it('a service whose variable is not set has a message that says where to set it', () => {
  expect(unsetServiceMessages(declare('db: { env: A, envFile: [.env] }, cache: 1, mail: { env: [B, C] }'))).toEqual([
    'services.db: A is not set: set it in .env, or add an address',
    'services.mail: B or C is not set: set it, name its file with envFile, or add an address',
  ]);
});
