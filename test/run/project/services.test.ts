import { expect, it } from 'vitest';
import type { Relay } from '../../../src/faults/links/relay.ts';
import { withRelayedServices } from '../../../src/run/project/services.ts';
import type { ProcessSpec } from '../../../src/supervisor/process/spec.ts';

// The relay is a stand-in, so nothing connects to these addresses.
it.each([
  ['localhost', true, 'localhost:5432'],
  ['localhost', false, 'localhost:9'],
  ['[::1]', false, '127.0.0.1:9'],
  ['192.0.2.1', true, '127.0.0.1:9'],
])(
  'a process reaches a service at %s (tap: %s) at %s, and its ready check directly',
  async (host, hasTap, expected) => {
    const DB = `${host}:5432`;
    const addresses = [{ host: host.replace(/[[\]]/g, ''), port: 5432 }];
    const relay = { tap: hasTap ? [] : null, portFor: async () => 9 } as unknown as Relay;
    const spec = { name: 'web', endpoint: null, env: { DB } } as unknown as ProcessSpec;
    const { env, readyEnv } = await withRelayedServices(
      spec,
      [{ name: 'db', env: ['DB'], addresses, sockets: [], fileValues: {} }],
      relay,
    );
    expect([env, { ...env, ...readyEnv }]).toEqual([{ DB: expected }, { DB }]);
  },
);
