/** The shims, with a client that only prints how it was called. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { ClientShims } from '../../../src/supervisor/containers/client-shims.ts';
import { ProcessContainers } from '../../../src/supervisor/containers/process-containers.ts';

const folder = mkdtempSync(join(tmpdir(), 'client-'));
const engine = createServer((socket) => socket.end()).listen(join(folder, 'engine'));
afterAll(() => {
  engine.close();
  rmSync(folder, { recursive: true });
});
const client = `#!/bin/sh
case $1/$3 in
  context/*) echo "default unix://${folder}/engine" ;;
  --host/version | --host/--project-name)
    [ -z "$CONFINED" ] && exec "$NODE" -e 'require("net").connect(process.argv[1].slice(7)).resume()' "$2" ;;
  *) echo "$* | $folder $socket $DOCKER_HOST $PATH" ;;
esac
`;
for (const name of ['docker', 'docker-compose']) writeFileSync(join(folder, name), client, { mode: 0o755 });
const path = `${folder}:/usr/bin:/bin`;

function begin(isObserved = true) {
  const shims = new ClientShims('run.', () => {});
  const containers = new ProcessContainers(shims, 'run.1', () => {});
  onTestFinished(async () => {
    await containers.end();
    containers.close();
    shims.close();
  });
  const env = containers.begin({ PATH: path, NODE: process.execPath, folder: 'a', socket: 'b' }, isObserved);
  const shell = async (line: string) => (await execa('/bin/sh', ['-c', line], { env, extendEnv: false })).stdout;
  return { containers, env, shell };
}

it('gives each run the same PATH, and none of its own if the observation is off', () => {
  expect(begin().env['PATH']).toBe(begin().env['PATH']);
  expect(begin().env['PATH']).not.toBe(path);
  expect(begin(false).env['PATH']).toBe(path);
});

it('leads only clients that can own or follow a container to the socket, and keeps their variables', async () => {
  const { containers, shell } = begin();
  const observed = [
    'docker -l info container run x',
    'docker compose -p build -f ps logs',
    'docker-compose up',
    'docker compose create',
  ];
  const direct = [
    'docker ps',
    'docker create x',
    'docker buildx build -t run .',
    'docker exec db npm start',
    'docker compose -p up build',
    'docker-compose --profile run pull',
    'docker --context other run x',
  ];
  const lines = (await shell([...observed, ...direct].join('; '))).split('\n');
  const expected = (command: string) => `${command.replace(/^\S+ /, '')} | a b  ${path}`;
  expect(lines.map((line) => line.replace(/^--host \S+ /, ''))).toEqual([...observed, ...direct].map(expected));
  expect(lines.map((line) => containers.observes(line))).toEqual([
    ...observed.map(() => true),
    ...direct.map(() => false),
  ]);
});

it.runIf(existsSync('/bin/bash'))('passes on variables whose names no shell can assign', async () => {
  const client = mkdtempSync(join(folder, 'env-'));
  // A script would need a shell, which may drop such variables itself.
  symlinkSync(process.execPath, join(client, 'docker'));
  const [shims] = begin().env['PATH']?.split(':') ?? [];
  const { stdout } = await execa('docker', ['--print', 'process.env["discovery.type"]'], {
    env: { PATH: `${shims}:${client}`, 'discovery.type': 'single' },
    extendEnv: false,
  });
  expect(stdout).toBe('single');
});

it('runs the command of a client that cannot reach the socket once, directly', async () => {
  const { containers, shell } = begin();
  expect(await shell('CONFINED=1 docker run x')).toBe(`run x | a b  ${path}`);
  expect([containers.isUnreachable, containers.owned]).toEqual([true, null]);
});

it("gives a Compose that builds the user's builder for every endpoint, and leaves the user's store alone", async () => {
  const { env, shell } = begin();
  const store = join(folder, 'buildx');
  const current = JSON.stringify({ Key: `unix://${folder}/engine`, Name: 'mine', Global: false });
  mkdirSync(join(store, 'instances'), { recursive: true });
  writeFileSync(join(store, 'instances/mine'), 'definition');
  writeFileSync(join(store, 'current'), current);
  const pid = await shell(`echo $$; DOCKER_CONFIG='${folder}' exec docker compose up >/dev/null`);
  const read = (name: string) => readFileSync(join(env['CLUSTERCTL_DOCKER'] ?? '', `${pid}.buildx`, name), 'utf8');
  expect(JSON.parse(read('current'))).toEqual({ Name: 'mine', Global: true });
  expect([read('instances/mine'), readFileSync(join(store, 'current'), 'utf8')]).toEqual(['definition', current]);
  expect(read('instances/default')).toContain(`unix://${folder}/engine`);
});
