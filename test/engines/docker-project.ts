/** A project whose commands run as an ordinary user with access to the engine of with-docker.sh. */
import { randomBytes } from 'node:crypto';
import { cpSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, type TestContext } from 'vitest';
import type { RunStatus } from '../../src/supervisor/control/protocol.ts';
import { importImage } from '../support/containers/images.ts';
import { UserRuns } from '../support/faults/user-runs.ts';
import { freePorts } from '../support/machine/ports.ts';
import { until } from '../support/until.ts';

export const redis = 'redis-server --protected-mode no --save ""';

/** Responds with 200 for as long as its one connection to Redis lasts. */
export const neverReconnects = `
  const redis = require('net').connect(process.env.REDIS_PORT, '127.0.0.1').on('error', () => {}).resume();
  require('http').createServer((_, response) => response.writeHead(redis.destroyed ? 500 : 200).end()).listen(process.env.PORT);`;

/** Call this once in a file. In the files of a project, `@NAME` is a name for containers, and `@PORT` a free port. */
export function dockerProjects() {
  if (process.env['PRIVATE_DOCKER'] === undefined)
    throw new Error('these tests need their own engine: run npm run test:docker');
  const runs = new UserRuns();
  // `tty` needs the optional package.
  const terminals = 'node_modules/@lydell';
  cpSync(join(import.meta.dirname, '../..', terminals), join(runs.home, terminals), { recursive: true });
  const image = `redis-${randomBytes(4).toString('hex')}`;
  beforeAll(() => importImage(image, ['redis-server']));
  afterAll(() => runs.remove());
  return async ({ onTestFinished }: TestContext, given: Readonly<Record<string, string>>) => {
    const name = `t${randomBytes(4).toString('hex')}`;
    const [port = 0] = await freePorts(1);
    const filled = (text: string) =>
      text.replaceAll('@NAME', name).replaceAll('@PORT', String(port)).replaceAll('@IMAGE', image);
    const service = { image, command: redis, ports: [`127.0.0.1:${port}:6379`], restart: 'always' };
    const all = { 'compose.yaml': JSON.stringify({ name, services: { cache: service } }), ...given };
    const temporary = join(runs.home, name);
    mkdirSync(temporary);
    await execa('chown', ['nobody', temporary]);
    const run = runs.open({
      files: Object.fromEntries(Object.entries(all).map(([file, text]) => [file, filled(text)])),
      env: {
        DOCKER_CONFIG: process.env['DOCKER_CONFIG'] ?? '',
        TMPDIR: temporary,
        // A test is refused if this variable names the Redis of development.
        ...(Object.values(given).some((text) => text.includes('REDIS_PORT')) && { REDIS_PORT: String(port) }),
      },
    });
    const list = async (format: string) =>
      (await execa({ lines: true })`docker ps --all --filter name=${name} --format ${format}`).stdout;
    onTestFinished(async () => {
      await run[Symbol.asyncDispose]();
      await execa('docker', ['rm', '--force', ...(await list('{{.ID}}'))], { reject: false });
      await execa('docker', ['network', 'rm', `${name}_default`], { reject: false });
    });
    /** Resolves to the states of the project's containers, such as `running`. */
    const states = () => list('{{.State}}');
    return {
      name,
      port,
      cwd: run.cwd,
      shell: (line: string) => run.shell(filled(line)),
      clusterctl: run.clusterctl,
      start: (flags = '') => run.clusterctl(`start --detach --base-port auto --exit-on-stop=false ${flags}`),
      /** Resolves to the output of a command, and a last line such as `exit 1`. It omits the progress lines of a slow start. */
      attempt: async (line: string) =>
        (await run.shell(`../bin/clusterctl ${line} 2>&1; echo "exit $?"`)).replace(
          /^clusterctl: \S+ is (?:waiting for .*|starting its container)\n/gm,
          '',
        ),
      status: async (): Promise<RunStatus> => JSON.parse(await run.clusterctl('status --json')),
      ids: () => list('{{.ID}}'),
      states,
      untilStates: (...wanted: readonly string[]) =>
        until(async () => (await states()).sort().join() === wanted.join(), {
          what: `containers in the states [${wanted}]`,
          withinMs: 60_000,
          everyMs: 100,
        }),
      /** The state folders and sockets that runs have left. */
      leftovers: () => readdirSync(temporary).filter((entry) => /^clusterctl-(?:run|docker)-/.test(entry)),
    };
  };
}
