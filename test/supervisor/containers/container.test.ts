import { expect, it } from 'vitest';
import { parseContainer } from '../../../src/supervisor/containers/container.ts';
import { isReplacedWithoutFiles } from '../../../src/supervisor/containers/container-data.ts';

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
    anonymousVolumes: ['f'.repeat(64)],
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

const inVolume = { Type: 'volume', Name: 'kept', Destination: '/data', RW: true };

it.for([
  ['at the volume of its image', { Tmpfs: { '/data': '' } }, [{ Type: 'bind', Source: '/srv', RW: true }], true],
  ['and no other mount', {}, [{ Type: 'tmpfs', Destination: '/fast', RW: true }], true],
  ['beside a named volume', { Tmpfs: { '/run': '' }, Binds: ['kept:/data'] }, [inVolume], false],
] as const)('tells whether a container has its data in a tmpfs %s', ([, HostConfig, Mounts, hasDataInTmpfs]) => {
  const Config = { Volumes: { '/data': {} } };
  expect(parseContainer({ Id: 'abc123', Config, HostConfig, Mounts })).toMatchObject({ hasDataInTmpfs });
});

it('takes a container for replaced without its files only if no later one has them', () => {
  const container = (Id: string, Name: string, Image = 'postgres') =>
    parseContainer({ Id, Image, Mounts: [{ Type: 'volume', Name, RW: true }] }) ?? expect.unreachable();
  const first = container('a1', 'one');
  const laters = [[first], [container('b2', 'one')], [container('c3', 'two', 'redis')], [container('d4', 'two')]];
  expect(laters.map((later) => isReplacedWithoutFiles(first, later))).toEqual([false, false, false, true]);
});
