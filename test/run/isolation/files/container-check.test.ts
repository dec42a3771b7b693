/** Which requests about containers a test may send. test/engines/sharing.test.ts has a real engine. */

import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Notice } from '../../../../src/base/notices/notice.ts';
import { err, ok } from '../../../../src/base/result.ts';
import {
  ContainerCheck,
  type ContainerSurroundings,
} from '../../../../src/run/isolation/files/containers/container-check.ts';
import type { DevelopmentRun } from '../../../../src/run/isolation/servers/development.ts';
import { parseContainer, parseListing, parseVolumeStorage } from '../../../../src/supervisor/containers/container.ts';
import { DockerEngine } from '../../../../src/supervisor/containers/docker-engine.ts';
import type { ProcessSpec } from '../../../../src/supervisor/process/spec.ts';

const parent = realpathSync(mkdtempSync(join(tmpdir(), 'ctl-')));
const root = join(parent, 'shop');
const stateDir = join(parent, 'tmp/state');
mkdirSync(join(root, 'pgdata'), { recursive: true });
writeFileSync(join(root, 'redis.conf'), '');
symlinkSync('pgdata', join(root, 'link'));
afterAll(() => rmSync(parent, { recursive: true }));

const volumes = Object.entries({
  'on-folder': { type: 'none', o: 'bind', device: `${root}/pgdata` },
  'on-link': { type: 'none', o: 'rw,rbind', device: `${root}/link/` },
  'on-root': { type: 'none', o: 'bind', device: root },
  nfs: { type: 'nfs', o: 'addr=a,rw', device: ':/data' },
  'same-nfs': { type: 'nfs4', o: 'soft,addr=a', device: ':/data' },
  'other-nfs': { type: 'nfs', o: 'addr=b', device: ':/data' },
  memory: { type: 'tmpfs', device: 'tmpfs' },
  'more-memory': { type: 'tmpfs', device: 'tmpfs' },
}).map(([Name, Options]) => ({ Name, Driver: 'local', Options }));

interface Described {
  readonly id: string;
  readonly isRunning?: boolean;
  /** As for `-v`, without the target: `pgdata`, `/srv/data` or `pgdata:ro`. */
  readonly mount?: string;
  readonly service?: string;
}

/** Has the fields of both an inspection and a listing. */
function engineJson({ id, isRunning = false, mount, service }: Described) {
  const [source = '', mode] = mount?.split(':') ?? [];
  const typed = source.startsWith('/') ? { Type: 'bind', Source: source } : { Type: 'volume', Name: source };
  const Labels = service && {
    'com.docker.compose.project': 'shop',
    'com.docker.compose.service': service,
  };
  const common = { Id: id, Mounts: mount === undefined ? [] : [{ ...typed, RW: mode !== 'ro' }] };
  return {
    inspected: {
      ...common,
      Name: `/name-${id}`,
      Config: { Labels },
      State: { Running: isRunning },
      NetworkSettings: { Ports: { '5432/tcp': [{ HostIp: '', HostPort: '5433' }] } },
    },
    listed: { ...common, Names: [`/name-${id}`], Labels, State: isRunning ? 'running' : 'exited' },
  };
}

const startOf = (holdings: DevelopmentRun['holdings'], isOfProject = true): DevelopmentRun => ({
  pid: 42,
  socket: '',
  hasProcfile: isOfProject,
  isOfProject,
  holdings,
});
const holding = (id: string): DevelopmentRun =>
  startOf([
    { name: 'db', entry: 'db', cwd: root, commandDigest: '', stopDigest: null, containers: [id], published: [] },
  ]);

function testBeside(
  all: readonly Described[],
  development: readonly DevelopmentRun[] = [],
  isEngineUp = true,
  more: Partial<ContainerSurroundings> = {},
) {
  class Engine extends DockerEngine {
    override list = async () => (isEngineUp ? ok(parseListing(all.map((one) => engineJson(one).listed))) : err('down'));
    override volumeStorage = async () => ok(parseVolumeStorage({ Volumes: volumes }));
  }
  const check = new ContainerCheck({
    procfile: join(root, 'Procfile'),
    stateDir,
    isStateDirNew: true,
    services: () => [],
    development: async () => development,
    oldDataRefusal: () => null,
    ...more,
  });
  const request = (verb: string, described: Described, shareData = false, flags = {}): Promise<Notice | null> => {
    const container = parseContainer(engineJson(described).inspected);
    if (container === null) throw new Error(`${described.id} is not an id`);
    return check.refusalOf({ entry: 'db', shareData } as ProcessSpec, {
      verb,
      container,
      engine: new Engine(''),
      ...flags,
    });
  };
  return { request };
}

describe('a container beside a running container', () => {
  it.each<[string, string, string, boolean]>([
    ['one volume', 'pgdata', 'pgdata', true],
    ['a volume that the other only reads', 'pgdata', 'pgdata:ro', true],
    ['a subfolder of the project', `${root}/pgdata`, `${root}/pgdata`, true],
    ['a link to that folder', `${root}/link`, `${root}/pgdata`, true],
    ['a folder within that of the other', `${root}/pgdata/wal`, `${root}/pgdata`, true],
    ['a folder around that of the other', `${root}/pgdata`, `${root}/pgdata/wal`, true],
    ['two volumes on one folder', 'on-folder', 'on-link', true],
    ['a volume on the folder of the other', 'on-folder', `${root}/pgdata`, true],
    ['a folder within the volume of the other', `${root}/pgdata/wal`, 'on-link', true],
    ['two volumes on one NFS export', 'nfs', 'same-nfs', true],
    ['volumes on the exports of two servers', 'nfs', 'other-nfs', false],
    ['two volumes in memory', 'memory', 'more-memory', false],
    ["a volume on the project's root", 'on-root', 'on-root', false],
    ['the new state folder, while the other has the temporary folder', `${stateDir}/db`, join(parent, 'tmp'), false],
    ['a folder beside the new state folder', join(parent, 'tmp/db'), join(parent, 'tmp'), true],
    ['two volumes', 'test', 'pgdata', false],
    ['a read-only mount', 'pgdata:ro', 'pgdata', false],
    ["the project's root", root, root, false],
    ['a parent of the root', parent, parent, false],
    ['a subfolder, while the other has the sources', `${root}/pgdata`, root, false],
    ['a single file', `${root}/redis.conf`, `${root}/redis.conf`, false],
    ["a socket of the engine's virtual machine", '/run/vm/docker.sock', '/run/vm/docker.sock', false],
    ['a folder in a tree that a monitor reads', '/srv/data/db', '/srv/data:ro', false],
    ['the state folder, on which a step has started the other', `${stateDir}/db`, `${stateDir}/db`, false],
  ])('with %s', async (_, mount, ofOther, isRefused) => {
    const own = { id: 'a', mount };
    const all = [own, { id: 'b', isRunning: true, mount: ofOther }];
    const refusal = await testBeside(all).request('start', own);

    if (isRefused) expect(refusal).toMatch(/name-b.*Stop development.*:ro.*STATE_DIR.*cache or sources.*shareData/s);
    else expect(refusal).toBeNull();
    expect(await testBeside(all).request('start', own, true)).toBeNull();
  });

  const own = { id: 'a', mount: 'pgdata' };
  it('starts if the other container has exited, or if the test has started the other container', async () => {
    expect(await testBeside([own, { id: 'b', mount: 'pgdata' }]).request('start', own)).toBeNull();

    const first = { id: 'b', mount: 'pgdata', isRunning: false };
    const { request } = testBeside([own, first]);
    expect(await request('start', first)).toBeNull();
    first.isRunning = true;
    expect([await request('start', own), await request('attach', first)]).toEqual([null, null]);
  });

  it('is refused if --state-dir names a folder of development', async () => {
    const inState = { id: 'a', mount: `${stateDir}/db` };
    const { request } = testBeside([inState, { ...inState, id: 'b', isRunning: true }], [holding('b')]);
    expect(await request('start', inState)).toContain('name-b');
  });

  it('is refused if the other has a parent of a state folder that is not new', async () => {
    const inState = { id: 'a', mount: `${stateDir}/db` };
    const all = [inState, { id: 'b', isRunning: true, mount: join(parent, 'tmp') }];
    const { request } = testBeside(all, [], true, { isStateDirNew: false });
    expect(await request('start', inState)).toContain('name-b');
  });

  it('is refused if the other spells the folder in another case, on a file system that ignores the case', async () => {
    const { native } = realpathSync;
    const spy = vi
      .spyOn(realpathSync, 'native')
      .mockImplementation((path) => native(`${path}`.replace('PGDATA', 'pgdata')));
    onTestFinished(() => spy.mockRestore());
    const inFolder = { id: 'a', mount: `${root}/PGDATA` };
    const { request } = testBeside([inFolder, { id: 'b', isRunning: true, mount: `${root}/pgdata` }]);
    expect(await request('start', inFolder)).toContain('name-b');
  });

  it('is refused if the engine does not list the containers', async () => {
    expect(await testBeside([own], [], false).request('start', own)).toContain('cannot tell');
  });
});

describe('a running container', () => {
  const running = { id: 'b', isRunning: true, service: 'db', mount: 'sockets' };

  it.each(['attach', 'stop', 'kill', 'pause', 'restart', 'rename', 'remove'])(
    'of start is refused for %s, also with shareData',
    async (verb) => {
      const refusal = await testBeside([running], [holding('b')]).request(verb, running, true);
      expect(refusal).toMatch(/name-b, which db of clusterctl start \(process 42\) uses/);
      expect(refusal).not.toContain('shareData');
    },
  );

  it('of start may be a dependency only at the address of a declared service, and is not stopped even then', async () => {
    const declaring = (port: number) =>
      testBeside([running], [holding('b')], true, {
        services: () => [{ addresses: [{ host: 'localhost', port }] }],
      });
    expect(await declaring(5432).request('depend', running)).toMatch(
      /would depend on.*--no-deps.*db: "localhost:5433"/s,
    );
    expect(await declaring(5432).request('depend', running, false, { isGuessed: true })).toMatch(
      /may depend on.*has not told/s,
    );
    const { request } = declaring(5433);
    expect(await request('depend', running)).toBeNull();
    for (const verb of ['use', 'stop', 'remove']) expect(await request(verb, running)).toContain('would take over');
  });

  it('is safe from a command such as `compose down` only if start has the container', async () => {
    const flags = { isOfStopCommand: true };
    expect(await testBeside([running], [holding('b')]).request('stop', running, false, flags)).toContain(
      'its command would stop',
    );
    const { request } = testBeside([running], [holding('e')]);
    expect(await request('stop', running, false, flags)).toBeNull();
  });

  it.each(['logs', 'wait', 'start'])('of start gets %s, which changes nothing', async (verb) => {
    expect(await testBeside([running], [holding('b')]).request(verb, running)).toBeNull();
  });

  it('that was started by hand is taken over with shareData, and restarts beside its old neighbours', async () => {
    const successor = { id: 'c', service: 'db', mount: 'sockets' };
    const all = [running, successor, { id: 'd', isRunning: true, mount: 'sockets' }];
    const { request } = testBeside(all, [holding('e'), startOf('silent', false)]);

    expect(await request('attach', running, true)).toBeNull();
    expect([await request('stop', running), await request('start', successor)]).toEqual([null, null]);
  });

  it('that was started by hand is left alone without shareData, also by a later request and in a CI job', async () => {
    vi.stubEnv('CLUSTERCTL_SHARE_DATA', '1');
    onTestFinished(() => void vi.unstubAllEnvs());
    const { request } = testBeside([running]);
    for (const verb of ['attach', 'stop']) expect(await request(verb, running)).toMatchObject({ code: 'taken-over' });
  });

  it("is not taken over while the project's start is silent", async () => {
    expect(await testBeside([running], [startOf('silent')]).request('attach', running)).toContain(
      'cannot tell what it uses',
    );
  });
});

it.each([
  [['db'], expect.stringContaining('has the volume pgdata')],
  [[], null],
])('with faults on %j, a stopped container of development keeps its volume: %j', async (faulted, refusal) => {
  const [theirs, own] = [
    { id: 'a1', mount: 'pgdata' },
    { id: 'b2', mount: 'pgdata' },
  ];
  const { request } = testBeside([theirs, own], [{ ...holding('a1'), faulted }]);
  expect(await request('start', own)).toEqual(refusal);
});
