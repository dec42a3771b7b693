/**
 * Builds the archive and the wheel on a PATH without etcd, and uses them on one without Node: by themselves, from Go and from Python.
 * DOWNLOADS_DIR names a folder that has the two already. downloads.deep.test.ts tries the other downloads.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runPage } from '../manual/run-page.ts';
import { programOnPath } from '../support/real-etcd/real-etcd.ts';

const root = join(import.meta.dirname, '../..');
const needed = ['go', 'python3', 'cc', 'zip'];
const canRun = process.platform === 'linux' && needed.every((name) => programOnPath(name) !== null);
const patience = { timeout: 60_000, interval: 100 };

let folder = '';
let env: Readonly<Record<string, string>> = {};

/** Runs a script in a new folder, and resolves to all that it has printed. Rejects if it fails. */
async function shell(script: string, more: NodeJS.ProcessEnv = {}): Promise<string> {
  const cwd = mkdtempSync(join(folder, 'project-'));
  return (await execa('bash', ['-ec', script], { cwd, env: { ...env, ...more }, all: true, stdin: 'ignore' })).all;
}

/** Returns a folder with links to all programs on the PATH but these. */
function pathWithout(unwanted: RegExp): string {
  const links = mkdtempSync(join(folder, 'path-'));
  const folders = (process.env['PATH'] ?? '').split(':').filter((one) => existsSync(one));
  const programs = new Map(
    folders.reverse().flatMap((one) => readdirSync(one).map((name) => [name, join(one, name)] as const)),
  );
  for (const [name, path] of programs) if (!unwanted.test(name)) symlinkSync(path, join(links, name));
  return links;
}

/** Returns the ids of the processes that have this text in their environment. */
function processesWith(mark: string): string[] {
  return readdirSync('/proc').filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/environ`).includes(mark);
    } catch {
      return false; // it is no process, or has ended
    }
  });
}

/** Kills a test that has created the file `waiting`, and expects all its processes to follow. `script` must `exec` the test. */
async function expectCleanKill(files: Readonly<Record<string, string>>, script: string): Promise<void> {
  const cwd = mkdtempSync(join(folder, 'killed-'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const test = execa('bash', ['-ec', script], { cwd, env: { ...env, MARK: cwd }, stdio: 'ignore', reject: false });
  onTestFinished(() => void test.kill('SIGKILL'));
  await expect.poll(() => existsSync(join(cwd, 'waiting')), { timeout: 300_000 }).toBe(true);
  expect(processesWith(`MARK=${cwd}`).length).toBeGreaterThanOrEqual(6); // the test, session, host and three members
  test.kill('SIGKILL');
  await expect.poll(() => processesWith(`MARK=${cwd}`), patience).toEqual([]);
}

describe.skipIf(!canRun)(`without Node (needs Linux, ${needed.join(', ')})`, () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'clusterctl-without-node-'));
    const [archive, downloads] = [join(folder, 'archive'), process.env['DOWNLOADS_DIR']];
    mkdirSync(archive);
    env = {
      CLONE: root,
      OUT: downloads ?? join(folder, 'out'),
      ARCHIVE: archive,
      VENV: join(folder, 'venv'),
      PYTHONPYCACHEPREFIX: join(folder, 'pycache'),
      PATH: pathWithout(/^(?:etcd|node|clusterctl)/),
    };
    if (downloads === undefined)
      await shell('cd "$CLONE"; npm run dist -- archive wheel --quick --out "$OUT"', { PATH: pathWithout(/^etcd/) });
    const install = `
      tar -xf "$OUT"/*.tar.gz --strip-components=1 -C "$ARCHIVE"
      python3 -m venv --without-pip "$VENV"
      python3 -m pip --python "$VENV/bin/python" install --no-compile "$OUT"/*.whl \\
        -r "$CLONE/sdk/python/requirements-dev.txt" -r "$CLONE/test/interop/clients/python/etcd3gw.txt"`;
    await shell(install, { PATH: process.env['PATH'] });
  }, 600_000);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  it('the archive drops packets with the tap, without a compiler or a cache', async () => {
    const script = `
      echo 'while sleep 0.2; do "$ARCHIVE/etcdctl" --endpoints=$CLUSTERCTL_ENDPOINTS put a b && touch called || touch refused; done' > app.sh
      cat > cut.yaml <<END
cluster: { members: 1 }
run: sh app.sh
steps:
  - { run: 'until [ -e called ]; do sleep 0.1; done; rm -f refused', within: 60s }
  - { fault: partition --isolate app --mode drop }
  - { run: 'until [ -e refused ]; do sleep 0.1; done', within: 60s }
END
      XDG_CACHE_HOME=$PWD/cache CLUSTERCTL_TAP=on "$ARCHIVE/clusterctl" chaos run cut.yaml`;
    const output = await shell(script, { PATH: pathWithout(/^(?:etcd|node|cc$)/) });
    expect(output).toMatch(/the tap sends TCP connections[\s\S]*passed +fault partition/);
    expect(output).not.toContain('compiler');
  });

  it.each([
    ['the archive', 'PATH=$ARCHIVE:$PATH'],
    ['the wheel', 'PATH=$VENV/bin:$PATH'],
    ['a copy of the executable', 'cp "$ARCHIVE/clusterctl" .; PATH=$PWD:$PATH'],
  ])('%s takes back unsynced writes, without a compiler or a cache', async (_, install) => {
    const script = `
      ${install}
      echo 'db: mkdir -p data; cd data; echo kept >> log; sync log; echo lost >> log; echo written; sleep 600' > Procfile
      echo 'processes: { db: { data: data, ready: { log: written } } }' > clusterctl.yaml
      XDG_CACHE_HOME=$PWD/cache clusterctl test --disks -- clusterctl fault kill all --lose-unsynced --force
      test "$(cat data/log)" = kept`;
    expect(await shell(script, { PATH: pathWithout(/^(?:etcd|node|cc$)/) })).toContain('took back 5 bytes');
  });

  describe('Go', () => {
    it('passes its tests, with the race detector', async () => {
      const output = await shell(`
        cd "$CLONE/sdk/go"
        PATH=$ARCHIVE:$PATH go test -race -parallel 8`);
      expect(output).toMatch(/^PASS$/m);
    });

    it('leaves no process when a test is killed during a call', () => {
      const test = `package app
        import ("clusterctl"; "os"; "testing")
        func TestWaits(t *testing.T) {
          c := clusterctl.Start(t)
          c.Fault("pause all")
          os.Create("waiting")
          c.NewLeader(clusterctl.Options{"within": "5m"})
        }`;
      const script = `
        go mod init app
        go mod edit -require clusterctl@v0.0.0 -replace clusterctl="$ARCHIVE/sdk/go"
        go test -c -race
        CLUSTERCTL_PROGRAM=$ARCHIVE/clusterctl exec ./app.test`;
      return expectCleanKill({ 'waits_test.go': test }, script);
    });
  });

  describe('Python', () => {
    it('has the command, and the version of package.json', async () => {
      const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
      expect(await shell('"$VENV/bin/clusterctl" --version')).toContain(version);
      expect(await shell('ls "$VENV"/lib/*/site-packages')).toContain(`clusterctl-${version.split('-')[0]}`);
    });

    it('passes its tests, eight in parallel', async () => {
      expect(await shell('cp "$CLONE"/sdk/python/tests/*.py .; "$VENV/bin/pytest" -n 8')).toMatch(/= \d+ passed in /);
    });

    it('does what its guide shows', async () => {
      const PYTHONPATH = await shell('echo "$VENV"/lib/*/site-packages');
      await runPage('docs/guides/python.md', { ...env, PYTHONPATH });
    });

    it('leaves no process when a test is killed', () => {
      const test = 'import signal\ndef test_waits(etcd_cluster): open("waiting", "w"); signal.pause()';
      return expectCleanKill({ 'test_waits.py': test }, 'exec "$VENV/bin/pytest"');
    });
  });
});
