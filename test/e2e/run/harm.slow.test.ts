/** Tests of an application whose database was there before them, or whose server is not declared. */
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';

const root = join(import.meta.dirname, '../../..');
const search = 'clusterctl chaos explore s.yaml --json --for 20s';
const plan = 'clusterctl chaos explore s.yaml --json --plan';
const entryPoints = ['clusterctl test touch ran', 'clusterctl chaos run s.yaml', 'node library.mjs'];
let home = '';
let cwd = '';

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'ctl-'));
  cwd = mkdtempSync(join(home, 'app-'));
  write('Procfile', 'web: node web.cjs');
  write('clusterctl.yaml', 'processes: { web: { ready: port } }');
  scenario('');
  library(`fs.writeFileSync('ran', '')`);
});
afterEach(() => rmSync(home, { recursive: true, force: true }));

function write(file: string, text: string): void {
  writeFileSync(join(cwd, file), text);
}

function scenario(explore: string): void {
  write(
    's.yaml',
    `cluster: { procfile: Procfile }
settle: 0s
acceptWarnings: [out-of-reach]
probes: { up: { http: "http://127.0.0.1:$CLUSTERCTL_PORT_WEB/", outage: 1m } }
explore: { only: [restart web], ${explore} }
steps: [{ run: touch ran }]`,
  );
}

function library(body: string): void {
  write(
    'library.mjs',
    `import fs from 'node:fs';
     import { startCluster } from ${JSON.stringify(join(root, 'dist/index.js'))};
     const cluster = await startCluster({ procfile: 'Procfile' });
     ${body};
     await cluster.close();`,
  );
}

/** The application runs `atStart` before it listens, and `atRequest` for each request. */
function application(atStart: string, atRequest = ''): void {
  write(
    'web.cjs',
    `const fs = require('fs'); ${atStart};
     require('http').createServer((_, r) => { ${atRequest}; r.end(); }).listen(process.env.PORT, '127.0.0.1');`,
  );
}

/** Resolves to the exit code and all output. */
async function run(line: string): Promise<readonly [number | undefined, string]> {
  rmSync(join(cwd, 'ran'), { force: true });
  const env = { PATH: `${root}/bin:${process.env['PATH']}`, XDG_STATE_HOME: home, XDG_RUNTIME_DIR: home, TMPDIR: home };
  const { exitCode, all } = await execa('sh', ['-c', line], { cwd, env, reject: false, all: true, stdin: 'ignore' });
  return [exitCode, all];
}

async function succeed(line: string): Promise<string> {
  const [code, output] = await run(line);
  expect(code, `${line}\n${output}`).toBe(0);
  return output;
}

async function expectRefusal(line: string, reason: string): Promise<string> {
  const [code, output] = await run(line);
  expect(output, line).toContain(reason);
  expect([code, existsSync(join(cwd, 'ran'))], line).toEqual([line.includes('chaos') ? 3 : 1, false]);
  return output;
}

describe.each([
  ['keeps open', `fs.writeSync(fs.openSync('dev.db', 'a'), 'row')`],
  ['writes and closes', `fs.appendFileSync('dev.db', 'row')`],
])('a database that no variable names, and that the application %s at its start', (_, code) => {
  beforeEach(() => application(code));

  it('is refused before the first step or command, until the entry has shareData', async () => {
    write('dev.db', 'mine');
    for (const line of entryPoints) await expectRefusal(line, 'dev.db');
    write('clusterctl.yaml', 'processes: { web: { ready: port, shareData: true } }');
    for (const line of entryPoints) await succeed(line);
  });

  it('is used again if a test has created it', async () => {
    for (const line of entryPoints) expect(await succeed(line)).not.toContain('dev.db');
  });
});

it('the library rejects at the close if a process has opened an old database during the test', async () => {
  write('dev.db', 'mine');
  application('', `fs.openSync('dev.db', 'a')`);
  library(`await fetch('http://127.0.0.1:' + cluster.env.CLUSTERCTL_PORT_WEB)`);
  await expectRefusal('node library.mjs', 'the open database');
});

it('the library rejects at the close if the test was refused long before', async () => {
  application('');
  library(`const { spawnSync } = await import('node:child_process');
    spawnSync('clusterctl', ['etcdctl', 'get', 'a', '-w', 'unknown'], { env: { ...process.env, ...cluster.env } });
    while (await cluster.processNames().catch(() => null));`);
  await expectRefusal('node library.mjs', 'default-endpoint');
});

describe('a search', () => {
  it('runs no trial if a request writes to an old database, unless notData lists it', async () => {
    write('dev.db', 'mine');
    application('', `fs.appendFileSync('dev.db', 'row')`);
    expect(await expectRefusal(search, '"trials-change-data"')).toMatch(/"tried": ?0/);

    write('.env', 'DB=dev.db');
    const before = readFileSync(join(cwd, 'dev.db'), 'utf8');
    await expectRefusal(search, '"changes-data"');
    expect(readFileSync(join(cwd, 'dev.db'), 'utf8')).toBe(before);
    scenario('notData: [dev.db]');
    await succeed(search);
  }, 120_000);

  it('gets only the hint changed-files for other files, and for a database of its own', async () => {
    application(`fs.writeFileSync('openapi.json', '{}')`, `fs.appendFileSync('new.db', 'row')`);
    expect(await succeed(plan)).toContain('hint: trials change new.db and openapi.json');
  });

  it('runs no trial beside an undeclared server, unless except lists it', async () => {
    const [port] = await freePorts(1);
    const server = createServer((socket) => socket.on('error', () => {}).resume()).listen(port, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    application(`require('net').connect(${port}, '127.0.0.1').on('error', () => {})`);

    expect(await expectRefusal(search, '"undeclared-server"')).toMatch(/"tried": ?0/);
    scenario(`except: ["localhost:${port}"]`);
    await succeed(plan);
  }, 120_000);

  it('does not take a port without a listener for a server', async () => {
    const [port] = await freePorts(1);
    application(`require('net').connect(${port}, '127.0.0.1').on('error', () => {})`);
    await succeed(plan);
  });
});
