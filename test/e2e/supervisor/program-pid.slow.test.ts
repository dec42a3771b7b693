/** What a signal to the PID that `status` shows does. */

import { expect, it } from 'vitest';
import { freeClientPort } from '../../support/ports.ts';
import { project } from './shell-project.ts';

const server = `require('fs').appendFileSync('seen', process.pid + ' ' + process.env.A + '\\n'); setInterval(() => {}, 1000)`;

it.each([false, true])('the PID of one simple command is that of its program, with tty: %s', async (tty) => {
  const { write, succeed, valueAt } = project();
  write('server.cjs', server);
  write('Procfile', `web: A='a b' node "server.cjs" $PORT 2>&1 # a comment`);
  write('clusterctl.yaml', `defaults: { tty: ${tty} }`);
  await succeed('clusterctl start --detach --base-port auto');
  const seen = await valueAt(1);
  expect(seen).toBe(`${JSON.parse(await succeed('clusterctl status --json')).processes[0].pid} a b`);
});

it('a member is paused if its server is suspended, and not if only its shell or a helper is', async () => {
  const { write, succeed } = project();
  write('wrapped', '#!/bin/sh\nsleep 1000 & echo $! > helper\nclusterctl-member "$@" & echo $! > server\nwait');
  await succeed(
    'chmod +x wrapped; ln -s "$(dirname "$(command -v clusterctl)")/../dist/path-first/etcd" clusterctl-member',
  );
  await succeed(
    `PATH=$PWD:$PATH clusterctl start --detach --members 1 --client-port ${await freeClientPort(1)} --etcd ./wrapped`,
  );
  const { pid } = JSON.parse(await succeed('clusterctl status --json')).processes[0];
  try {
    await succeed(`kill -STOP ${pid} $(cat helper)`);
    expect(await succeed('clusterctl status --cluster')).toMatch(/^etcd1? +leader/m);
    await succeed(`kill -CONT ${pid} $(cat helper); kill -STOP $(cat server)`);
    await expect.poll(() => succeed('clusterctl status --cluster'), { timeout: 30_000 }).toMatch(/^etcd1? +paused/m);
  } finally {
    await succeed(`kill -CONT ${pid} $(cat helper server)`);
  }
});
