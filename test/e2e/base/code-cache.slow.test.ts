/** Which compiled code a program starts from. V8 crashes on the wrong one, and without any a member takes twice as long to start. */
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { answerWith, grpcServer } from '../../support/clients/grpc-answers.ts';

const dist = resolve(import.meta.dirname, '../../../dist');
/** Makes Node pass for another one, and tells what V8 was given. */
const spy = `
  const vm = require('node:vm');
  for (const [name, value] of Object.entries(JSON.parse(process.env.POSE))) Object.defineProperty(process, name, { value });
  vm.Script = class extends vm.Script {
    constructor(source, options) {
      super(source, options);
      process.stderr.write(options.cachedData === undefined ? 'source' : this.cachedDataRejected ? 'rejected' : 'cache');
    }
  };`;
const otherNode = { arch: 'riscv64' };

let folder = '';
let caches = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  caches = join(folder, 'home', process.platform === 'darwin' ? 'Library/Caches' : '.cache', 'clusterctl/code');
  writeFileSync(join(folder, 'spy.cjs'), spy);
  for (const file of ['etcdctl.js', 'etcdctl.bundle.js', 'etcdctl.cache'])
    copyFileSync(join(dist, file), join(folder, file));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function start(file: string, words: readonly string[], pose: object, env: Readonly<Record<string, string>> = {}) {
  return execa(process.execPath, ['--require', join(folder, 'spy.cjs'), file, ...words], {
    env: { HOME: join(folder, 'home'), POSE: JSON.stringify(pose), ...env },
    extendEnv: false,
    reject: false,
  });
}

/** Runs the copy of etcdctl, which must succeed. Resolves to what it has started from. */
async function origin(pose: object, env: Readonly<Record<string, string>> = {}, words = ['version']): Promise<string> {
  const { exitCode, stderr } = await start(join(folder, 'etcdctl.js'), words, pose, env);
  expect(exitCode).toBe(0);
  return stderr;
}

const onlyCache = () => join(caches, readdirSync(caches).join());

it.each(['clusterctl', 'host', 'etcd', 'etcdctl', 'etcdutl'])(
  '%s starts from the code of the build',
  async (program) => {
    const { stderr } = await start(join(dist, `${program}.js`), ['--help'], {});
    expect(stderr).toMatch(/^cache/);
    expect(readdirSync(folder)).not.toContain('home');
  },
);

describe('the bundles that are loaded late', () => {
  const scenario = resolve(dist, '../scripts/warm-up/scenario.yaml');
  /** Resolves to the origins of clusterctl, chaos, yaml and config. */
  async function origins(pose: object): Promise<string> {
    const words = ['chaos', 'lint', scenario];
    const { exitCode, stderr } = await start(join(dist, 'clusterctl.js'), words, pose, { WARM_UP_NODE: 'node' });
    expect(exitCode).toBe(0);
    return stderr;
  }

  it('start from the code of the build, and write none', async () => {
    expect(await origins({})).toBe('cache'.repeat(4));
    expect(readdirSync(folder)).not.toContain('home');
  });

  it('get caches of their own from another Node', async () => {
    expect([await origins(otherNode), await origins(otherNode)]).toEqual(['source'.repeat(4), 'cache'.repeat(4)]);
  });
});

it('a member host keeps its compiled code valid after it has changed the flags of the heap', async () => {
  copyFileSync(join(dist, 'member-host.js'), join(folder, 'member-host.js'));
  const launch = "globalThis[Symbol.for('clusterctl.launch')]";
  writeFileSync(join(folder, 'member-host.bundle.js'), `${launch}.warmedUp(); ${launch}.loadCached('late');`);
  writeFileSync(join(folder, 'late.js'), 'exports.late = true;');
  const origins = async (program: string) => (await start(join(folder, `${program}.js`), [], {})).stderr;
  expect([await origins('member-host'), await origins('member-host')]).toEqual(['sourcesource', 'cachecache']);
  // Programs with the default flags share that code.
  copyFileSync(join(folder, 'member-host.bundle.js'), join(folder, 'etcdctl.bundle.js'));
  expect(await origins('etcdctl')).toBe('sourcecache');
});

it('runs a bundle that is not ASCII', async () => {
  writeFileSync(join(folder, 'etcdctl.bundle.js'), 'console.log(/✗/.source)');
  expect((await start(join(folder, 'etcdctl.js'), [], {})).stdout).toBe('✗');
});

it('tells an old Node which version it needs', async () => {
  const { exitCode, stderr } = await start(join(dist, 'etcd.js'), [], { versions: { node: '24.23.0' } });
  expect([exitCode, stderr]).toEqual([
    1,
    `etcd: needs Node 26 or newer, this is 24.23.0 (${process.execPath}): set CLUSTERCTL_NODE to one`,
  ]);
});

describe('a cache', () => {
  it.each([
    ['version', { versions: { ...process.versions, node: '26.0.0' } }],
    ['platform', { platform: 'freebsd' }],
    ['architecture', otherNode],
    ['build', { execPath: '/bin/sh' }],
  ])('is not given to a Node of another %s, which writes its own', async (_, pose) => {
    const env = { XDG_CACHE_HOME: join(caches, '../..') };
    expect([await origin(pose, env), await origin(pose, env)]).toEqual(['source', 'cache']);
    expect([statSync(caches).mode & 0o777, statSync(onlyCache()).mode & 0o777]).toEqual([0o700, 0o600]);
  });

  it('is written anew for flags under which V8 rejects that of the build', async () => {
    const env = { NODE_OPTIONS: '--stack-trace-limit=99' };
    expect([await origin({}, env), await origin({}, env), await origin({})]).toEqual(['rejected', 'cache', 'cache']);
  });

  it('is not used for a changed bundle of the same length', async () => {
    await origin(otherNode);
    const bundle = join(folder, 'etcdctl.bundle.js');
    writeFileSync(bundle, readFileSync(bundle, 'latin1').replace('API version', 'api version'));
    expect([await origin({}), await origin(otherNode)]).toEqual(['source', 'source']);
  });

  it.each([
    ['empty', () => Buffer.alloc(0)],
    ['cut short', (bytes: Buffer) => bytes.subarray(0, 50_000)],
    ['damaged', (bytes: Buffer) => bytes.fill(0, 4096, 8192)],
  ])('is replaced if it is %s', async (_, damage) => {
    await origin(otherNode);
    writeFileSync(onlyCache(), damage(readFileSync(onlyCache())));
    expect([await origin(otherNode), await origin(otherNode)]).toEqual(['source', 'cache']);
  });

  it('is whole after many programs have written it at once', async () => {
    await Promise.all(Array.from({ length: 6 }, () => origin(otherNode)));
    expect([readdirSync(caches).length, await origin(otherNode)]).toEqual([1, 'cache']);
  });

  it('is written once more when the program first does its usual work, and then stays', async () => {
    const server = await grpcServer((stream) => answerWith(stream, '/etcdserverpb.KV/Put', {}));
    const put = ['--endpoints', server.address, 'put', 'key', 'value'];
    const cacheAfter = (words: string[]) => origin(otherNode, {}, words).then(() => statSync(onlyCache()));
    try {
      const [cold, warm, last] = [await cacheAfter(['version']), await cacheAfter(put), await cacheAfter(put)];
      expect(warm.size).toBeGreaterThan(cold.size);
      expect(last.mtimeMs).toBe(warm.mtimeMs);
    } finally {
      server.close();
    }
  });

  it('is in the folder that XDG_CACHE_HOME names', async () => {
    await origin(otherNode, { XDG_CACHE_HOME: join(folder, 'chosen') });
    expect(readdirSync(join(folder, 'chosen/clusterctl/code'))).toHaveLength(1);
  });

  it.each(['', '/proc/none', '/dev/null'])('is done without, in silence, if HOME is "%s"', async (HOME) => {
    expect(await origin(otherNode, { HOME })).toBe('source');
  });

  it('is not kept in a folder that others can write to', async () => {
    mkdirSync(caches, { recursive: true });
    chmodSync(caches, 0o777);
    expect([await origin(otherNode), readdirSync(caches)]).toEqual(['source', []]);
  });
});
