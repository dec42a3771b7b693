/** The package, installed outside the checkout, in a project that has a real Node 22 first on its PATH. */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { environmentIn } from '../e2e/ui/dashboard-terminal.ts';

const root = join(import.meta.dirname, '../..');
const oldestNode = process.env['OLDEST_NODE'] ?? '/var/tmp/clusterctl-ci/node22/bin/node';

describe.skipIf(!existsSync(oldestNode))('a project on Node 22 (needs OLDEST_NODE)', { timeout: 300_000 }, () => {
  let home: string;
  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'clusterctl-node-'));
    for (const name of ['run', 'old']) mkdirSync(join(home, name), { mode: 0o700 });
    symlinkSync(oldestNode, join(home, 'old/node'));
    writeFileSync(join(home, 'package.json'), '{"private":true}');
    const packed = await execa({ cwd: root })`npm pack --silent --ignore-scripts --pack-destination ${home}`;
    const install = `${dirname(oldestNode)}/npm install --engine-strict --offline --omit=optional --no-audit`;
    await shell(home, `${install} --cache npm-cache ./${packed.stdout}`);
  }, 300_000);
  afterAll(() => rmSync(home, { recursive: true, force: true }));

  /** The PATH does not have the folder of this Node, so clusterctl must find the Node of its build. */
  function shell(cwd: string, line: string) {
    const PATH = `${home}/old:${home}/node_modules/.bin:/usr/bin:/bin`;
    return execa('/bin/sh', ['-ec', line], { cwd, env: { ...environmentIn(home), PATH }, extendEnv: false });
  }

  function project(files: Readonly<Record<string, string>> = {}): string {
    const cwd = mkdtempSync(join(home, 'project-'));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
    onTestFinished(async () => void (await shell(cwd, 'clusterctl stop || true')));
    return cwd;
  }

  it('runs the README, and a test with the library', async () => {
    const note =
      "require('node:fs').appendFileSync(__dirname + '/versions', process.argv[1] + ' ' + process.version + '\\n');";
    const guide = readFileSync(join(root, 'docs/guides/testing.md'), 'utf8');
    const [test = ''] = /^\/\/ leader\.test\.mjs\n.*?(?=^```)/ms.exec(guide) ?? [];
    const cwd = project({ 'version.cjs': note, 'leader.test.mjs': test });
    await shell(
      cwd,
      `export NODE_OPTIONS="--require $PWD/version.cjs"
       node '${root}/test/manual/run-page.mjs' '${root}/README.md' && node --test leader.test.mjs`,
    );
    const { stdout: versions } = await shell(cwd, 'cat versions');
    expect(versions).toMatch(/app\.mjs v22\./);
    expect(versions).toMatch(/leader\.test\.mjs v22\./);
    expect(versions.split('\n').filter((line) => !line.includes(' v22.'))).toEqual([]);
  });

  it.each(['clusterctl', 'node ../node_modules/clusterctl/bin/clusterctl'])(
    '%s start leaves the entries their Node, and lets them call clusterctl and etcdctl',
    async (command) => {
      const cwd = project({ Procfile: 'web: node --version\ntask: clusterctl status && etcdctl version\n' });
      const { stdout } = await shell(cwd, `${command} start --set-ports=false`);
      expect(stdout).toMatch(/web \| v22\./);
      expect(stdout).toMatch(/task \| etcdctl version/);
    },
  );

  it('gives the debugger and the options of that Node to the application, also in a detached run', async () => {
    const cwd = project({
      Procfile: `web: node -e "console.log('at', inspector.url()); setInterval(() => {}, 1000)"\n`,
      'clusterctl.yaml': 'defaults: { ready: { log: "at ws" } }',
    });
    const options = "NODE_OPTIONS='--inspect=0 --no-experimental-fetch'";
    const { stderr } = await shell(cwd, `${options} clusterctl start --detach --set-ports=false`);
    expect(stderr).not.toContain('Debugger');
    expect((await shell(cwd, 'clusterctl logs')).stdout).toMatch(/web \| at ws:/);
  });

  it('uses the library, with TLS, a checked load and a fault', async () => {
    const cwd = project();
    copyFileSync(join(root, 'test/install/use-library.mjs'), join(cwd, 'use.mjs'));
    expect((await shell(cwd, 'node use.mjs')).stdout).toBe('passed');
  });

  it('redirects a connection with the preload', async () => {
    const script = `
      const { execFile } = require('node:child_process');
      const store = net.createServer((socket) => socket.end('stand-in')).listen(0, '127.0.0.1');
      const guard = net.createServer((socket) => socket.once('data', () => socket.end(String(store.address().port))));
      fs.copyFileSync('../node_modules/clusterctl/dist/preload/clusterctl-guard.cjs', 'guard.cjs');
      guard.listen('preload.sock', () => {
        const client = "net.connect(1, '127.0.0.1').pipe(process.stdout)";
        execFile('node', ['--require', './guard.cjs', '-e', client], (error, output) => {
          console.log(error ?? output);
          process.exit();
        });
      });`;
    expect((await shell(project({ script }), 'node -e "$(cat script)"')).stdout).toBe('stand-in');
  });
});
