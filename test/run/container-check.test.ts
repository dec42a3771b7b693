/** Which requests about containers a test may send. test/engines/sharing.test.ts has a real engine. */

import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Notice } from '../../src/base/notice.ts';
import { lenientPolicy } from '../../src/base/qualifier.ts';
import { err, ok } from '../../src/base/result.ts';
import { ContainerCheck } from '../../src/run/sharing/container-check.ts';
import type { DevelopmentRun } from '../../src/run/sharing/development.ts';
import { parseContainer, parseListing } from '../../src/supervisor/containers/container.ts';
import { DockerEngine } from '../../src/supervisor/containers/docker-engine.ts';
import { StartedContainers } from '../../src/supervisor/containers/started-containers.ts';
import type { ProcessSpec } from '../../src/supervisor/process/spec.ts';

const parent = realpathSync(mkdtempSync(join(tmpdir(), 'ctl-')));
const root = join(parent, 'shop');
const stateDir = join(parent, 'state');
mkdirSync(join(root, 'pgdata'), { recursive: true });
writeFileSync(join(root, 'redis.conf'), '');
symlinkSync('pgdata', join(root, 'link'));
afterAll(() => rmSync(parent, { recursive: true }));

interface Described {
  readonly id: string;
  readonly isRunning?: boolean;
  /** As for `-v`, without the target: `pgdata`, `/srv/data` or `pgdata:ro`. */
  readonly mount?: string;
  readonly service?: string;
  readonly dependsOn?: string;
}

/** Has the fields of both an inspection and a listing. */
function engineJson({ id, isRunning = false, mount, service, dependsOn = '' }: Described) {
  const [source = '', mode] = mount?.split(':') ?? [];
  const typed = source.startsWith('/') ? { Type: 'bind', Source: source } : { Type: 'volume', Name: source };
  const Labels = service && {
    'com.docker.compose.project': 'shop',
    'com.docker.compose.service': service,
    'com.docker.compose.depends_on': dependsOn,
  };
  const common = { Id: id, Mounts: mount === undefined ? [] : [{ ...typed, RW: mode !== 'ro' }] };
  return {
    inspected: { ...common, Name: `/name-${id}`, Config: { Labels }, State: { Running: isRunning } },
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
  policy = lenientPolicy,
) {
  class Engine extends DockerEngine {
    override list = async () => (isEngineUp ? ok(parseListing(all.map((one) => engineJson(one).listed))) : err('down'));
  }
  const warnings: string[] = [];
  const check = new ContainerCheck({
    procfile: join(root, 'Procfile'),
    stateDir,
    development: async () => development,
    policy,
    report: ({ text }) => warnings.push(text),
  });
  const request = (verb: string, described: Described, shareData = false): Promise<Notice | null> => {
    const container = parseContainer(engineJson(described).inspected);
    if (container === null) throw new Error(`${described.id} is not an id`);
    return check.refusalOf({ entry: 'db', shareData } as ProcessSpec, { verb, container, engine: new Engine('') });
  };
  return { request, warnings };
}

describe('a container beside a running one', () => {
  it.each<[string, string, string, boolean]>([
    ['one volume', 'pgdata', 'pgdata', true],
    ['a volume that the other only reads', 'pgdata', 'pgdata:ro', true],
    ['a subfolder of the project', `${root}/pgdata`, `${root}/pgdata`, true],
    ['a link to that folder', `${root}/link`, `${root}/pgdata`, true],
    ['a folder within that of the other', `${root}/pgdata/wal`, `${root}/pgdata`, true],
    ['a folder around that of the other', `${root}/pgdata`, `${root}/pgdata/wal`, true],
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
  it('starts if the other has exited, or if the test has started it', async () => {
    expect(await testBeside([own, { id: 'b', mount: 'pgdata' }]).request('start', own)).toBeNull();

    const first = { id: 'b', mount: 'pgdata', isRunning: false };
    const { request, warnings } = testBeside([own, first]);
    expect(await request('start', first)).toBeNull();
    first.isRunning = true;
    expect([await request('start', own), await request('attach', first), warnings]).toEqual([null, null, []]);
  });

  it('is refused if --state-dir names a folder of development', async () => {
    const inState = { id: 'a', mount: `${stateDir}/db` };
    const { request } = testBeside([inState, { ...inState, id: 'b', isRunning: true }], [holding('b')]);
    expect(await request('start', inState)).toContain('name-b');
  });

  it('is refused if the engine does not list its containers', async () => {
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

  it.each(['logs', 'wait', 'start'])('of start gets %s, which changes nothing', async (verb) => {
    expect(await testBeside([running], [holding('b')]).request(verb, running)).toBeNull();
  });

  it('that was started by hand is taken over after a warning, and restarts beside its old neighbours', async () => {
    const successor = { id: 'c', service: 'db', mount: 'sockets' };
    const all = [running, successor, { id: 'd', isRunning: true, mount: 'sockets' }];
    const { request, warnings } = testBeside(all, [holding('e'), startOf('silent', false)]);

    expect(await request('attach', running)).toBeNull();
    expect(warnings).toEqual([expect.stringContaining('takes over the container name-b')]);
    expect([await request('stop', running), await request('start', successor)]).toEqual([null, null]);
  });

  it('that was started by hand is left alone with failOnWarnings, also by a later request', async () => {
    const { request } = testBeside([running], [], true, { failOnWarnings: true, acceptWarnings: [] });
    for (const verb of ['attach', 'stop']) expect(await request(verb, running)).toMatchObject({ code: 'taken-over' });
  });

  it.each(['silent', 'outdated'] as const)("is not taken over while the project's start is %s", async (state) => {
    expect(await testBeside([running], [startOf(state)]).request('attach', running)).toContain(
      'cannot tell what it uses',
    );
  });
});

it.each<[string, readonly string[]]>([
  ['up -d web', ['a', 'b']],
  ['up db', ['b']],
  ['up -d', ['a', 'b', 'c']],
  ['run --rm migrate', []],
])('compose %s holds the services that it has found running', (line, ids) => {
  const all = [
    { id: 'a', isRunning: true, service: 'web', dependsOn: 'db:service_started:false' },
    { id: 'b', isRunning: true, service: 'db' },
    { id: 'c', isRunning: true, service: 'testdb' },
    { id: 'd', service: 'old' },
    { id: 'e', isRunning: true },
  ];
  const started = new StartedContainers();
  started.addComposeCall('shop', `compose ${line}`.split(' '));
  expect(started.among(parseListing(all.map((one) => engineJson(one).listed))).map(({ id }) => id)).toEqual(ids);
});
