/** Which Node runs clusterctl, and who gets NODE_OPTIONS. test/interop/older-node.test.ts has a real older Node. */
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { beforeEach, describe, expect, it } from 'vitest';
import { scratchFolder } from '../../support/clusters/clusters.ts';
import { environmentIn } from '../ui/dashboard-terminal.ts';

const root = join(import.meta.dirname, '../../..');
let folder: string;
beforeEach(() => {
  folder = scratchFolder();
});

/** Writes a `node` that has this version, and prints its folder instead of running a script. Returns its path. */
function fakeNode(name: string, version: string): string {
  const file = join(folder, name, 'node');
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `#!/bin/sh\nif [ "$1" = --version ]; then echo v${version}; else echo ${name}; fi\n`, {
    mode: 0o755,
  });
  return file;
}

describe.each(['bin/clusterctl', 'dist/shims/etcdctl'])('%s', (program) => {
  const installation = 'prefix/lib/node_modules/clusterctl';
  beforeEach(() => {
    for (const file of [program, 'dist/node.sh']) cpSync(join(root, file), join(folder, installation, file));
    fakeNode('old', '22.1.0');
    fakeNode('new', '26.0.0');
  });
  const builtBy = (node: string) => writeFileSync(join(folder, installation, 'dist/node-path'), `${node}\n`);
  const run = (path: readonly string[], env = {}) =>
    execa(join(folder, installation, program), {
      env: { PATH: path.map((name) => join(folder, name)).join(':'), ...env },
      extendEnv: false,
      reject: false,
    });

  it('takes CLUSTERCTL_NODE, the first Node, that of the build, that of the installation, or a later one', async () => {
    const path = ['none', 'old', 'new'];
    expect((await run(path)).stdout).toBe('new');
    fakeNode('prefix/bin', '27.0.0');
    expect((await run(path)).stdout).toBe('prefix/bin');
    builtBy(fakeNode('the builder', '26.1.0'));
    expect((await run(path)).stdout).toBe('the builder');
    expect((await run(['new', 'old'])).stdout).toBe('new');
    expect((await run(['new'], { CLUSTERCTL_NODE: fakeNode('named', '26.0.0') })).stdout).toBe('named');
  });

  it('says that CLUSTERCTL_NODE names no program', async () => {
    expect(await run(['new'], { CLUSTERCTL_NODE: folder })).toMatchObject({
      stdout: 'new',
      stderr: expect.stringContaining(`CLUSTERCTL_NODE is ignored, because ${folder} is not an executable file`),
    });
  });

  it('names the remedies if no Node is new enough', async () => {
    builtBy(join(folder, 'removed/node'));
    const { exitCode, stderr } = await run(['old']);
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(
      /needs Node 26 or newer, but \S+old\/node is v22.1.0\n.*CLUSTERCTL_NODE.*PATH.*\n.*need no Node/,
    );
  });
});

it.each([
  ['exec', 'sh'],
  ['test', '--members', '1', '--', 'sh'],
])('clusterctl %s passes on NODE_OPTIONS that its own Node would refuse', async (...words) => {
  const NODE_OPTIONS = '--no-such-option "a b"';
  const script = `'${root}/dist/shims/etcdutl' version > /dev/null && env | grep NODE_OPTIONS`;
  mkdirSync(join(folder, 'run'), { mode: 0o700 });
  const options = { cwd: folder, env: { ...environmentIn(folder), NODE_OPTIONS }, extendEnv: false };
  const { stdout } = await execa(join(root, 'bin/clusterctl'), [...words, '-c', script], options);
  expect(stdout).toBe(`NODE_OPTIONS=${NODE_OPTIONS}`);
});

describe('the GitHub action on a runner without Node 26', () => {
  /** Publishes a release on a mirror in the folder, and runs the action's script. */
  async function download(checksumOf: (archive: Buffer) => string) {
    const name = `node-v26.9.0-${(await execa`uname -s`).stdout.toLowerCase()}-${process.arch}`;
    const releases = join(folder, 'latest-v26.x');
    fakeNode(`${name}/bin`, '26.9.0');
    mkdirSync(releases);
    await execa({ cwd: folder })`tar -czf ${releases}/${name}.tar.gz ${name}`;
    const checksum = checksumOf(readFileSync(join(releases, `${name}.tar.gz`)));
    writeFileSync(join(releases, 'SHASUMS256.txt'), `${checksum}  ${name}.tar.gz\n`);
    // The PATH has only the runner's Node and the script's tools.
    const tools = dirname(fakeNode('tools', '22.1.0'));
    const found = await execa(
      'bash',
      ['-c', 'command -v bash sh mkdir dirname uname tr curl grep sha256sum shasum tar gzip rm'],
      { lines: true, reject: false },
    );
    for (const path of found.stdout) symlinkSync(path, join(tools, path.slice(path.lastIndexOf('/'))));
    const env = { PATH: tools, NODEJS_ORG_MIRROR: pathToFileURL(folder).href };
    return execa(join(root, 'scripts/action-node.sh'), [join(folder, 'own')], { env, extendEnv: false, reject: false });
  }

  it('downloads one', { tags: 'slow' }, async () => {
    expect(await download((archive) => createHash('sha256').update(archive).digest('hex'))).toMatchObject({
      exitCode: 0,
    });
    expect((await execa(join(folder, 'own/bin/node'), ['--version'])).stdout).toBe('v26.9.0');
  });

  it('refuses a damaged download', { tags: 'slow' }, async () => {
    const { exitCode, stderr } = await download(() => '0'.repeat(64));
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/checksum .* is wrong.*CLUSTERCTL_NODE/)]);
  });
});
