import { expect, it } from 'vitest';
import { parseContainer } from '../../../src/supervisor/containers/container.ts';

const ports = {
  '5432/tcp': [
    { HostIp: '0.0.0.0', HostPort: '15432' },
    { HostIp: '::', HostPort: '15432' },
  ],
  '53/udp': [{ HostIp: '0.0.0.0', HostPort: '5353' }],
  '80/tcp': null,
};

it('reads the published TCP ports, and what a container can write to', () => {
  const container = parseContainer({
    Id: 'abc123',
    Name: '/db',
    State: { Status: 'running', Running: true },
    HostConfig: { AutoRemove: true, Binds: ['kept:/data'] },
    NetworkSettings: { Ports: ports },
    Mounts: [
      { Type: 'volume', Name: 'kept', RW: true },
      { Type: 'volume', Name: 'f'.repeat(64), RW: true },
      { Type: 'bind', Source: '/srv/data', RW: true },
      { Type: 'bind', Source: '/srv/config', RW: false },
    ],
  });
  expect(container).toMatchObject({
    name: 'db',
    state: 'running',
    published: [{ host: 'localhost', port: 15432 }],
    hasAnonymousVolume: true,
    volumes: ['kept'],
    folders: ['/srv/data'],
  });
});

it('keeps the fixed ports of a container that waits for its restart policy', () => {
  const container = parseContainer({
    Id: 'abc123',
    State: { Status: 'restarting', Running: true, Restarting: true },
    HostConfig: { PortBindings: { ...ports, '81/tcp': [{ HostIp: '', HostPort: '' }] } },
    NetworkSettings: { Ports: {} },
  });
  expect(container).toMatchObject({ state: 'running', published: [{ host: 'localhost', port: 15432 }] });
});

it('rejects an id that a shell would interpret', () => {
  expect(parseContainer({ Id: 'abc; true' })).toBeNull();
});

it.for([
  ['SIGINT', 'SIGINT'],
  ['quit', 'SIGQUIT'],
  ['15', 'SIGTERM'],
  ['37', 'signal 37'],
  [undefined, null],
])('names the stop signal %s', ([StopSignal, name]) => {
  expect(parseContainer({ Id: 'abc123', Config: { StopSignal } })?.stopSignal).toBe(name);
});
