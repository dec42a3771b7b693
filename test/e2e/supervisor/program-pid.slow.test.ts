/** What a signal to the PID that `status` shows does. */

import { expect, it } from 'vitest';
import { freeClientPort } from '../../support/machine/ports.ts';
import { isRunning } from '../../support/machine/processes.ts';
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

it.for([
  ['setpgrp', 'stop web'],
  ['setsid', 'stop web'],
  ['setsid', 'fault kill web'],
])('a program that calls %s runs, has the shown PID, and ends at %s', async ([call, command], test) => {
  const { write, succeed, bash, valueAt } = project();
  test.skip((await bash('perl -MPOSIX -e 1')).failed, 'needs perl');
  write(
    'server.pl',
    `use POSIX; sub note { open my $file, '>>', 'seen'; print $file "@_\\n"; close $file }
    (${call === 'setsid' ? 'POSIX::setsid() > 0' : 'setpgrp(0, 0)'}) or note('refused');
    $SIG{INT} = $SIG{TERM} = sub { note('stopped'); exit }; note($$); sleep 1000`,
  );
  // bash replaces itself with the program, as it does under goreman.
  test.skip((await bash('/bin/sh -c "ps -o comm= -p \\$\\$"')).all.includes('ps'), 'needs a /bin/sh that forks');
  write('Procfile', 'web: perl server.pl "$(sleep 0.2)" $PORT\nother: sleep 1000');
  await succeed('clusterctl start --detach --base-port auto');
  const seen = await valueAt(1);
  const { pid } = JSON.parse(await succeed('clusterctl status --json')).processes[0];
  expect(seen).toBe(String(pid));
  await succeed(`clusterctl ${command}`);
  await expect.poll(() => isRunning(pid)).toBe(false);
  if (command === 'stop web') expect(await valueAt(2)).toBe('stopped');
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

it('a stop shows the exit of the program, and not that of its shell', async () => {
  const { write, succeed } = project();
  write('server.cjs', `process.on('SIGTERM', () => process.exit(3)).on('SIGINT', () => process.exit(3)); ${server}`);
  write('Procfile', 'web: node server.cjs $PORT\nother: sleep 1000');
  await succeed(
    'clusterctl start --detach --base-port auto; until test -e seen; do sleep 0.05; done; clusterctl stop web',
  );
  expect(await succeed('clusterctl logs web')).toContain('exited with code 3');
});

it('a kill reaches a program with a session of its own, also with keepDetached', async () => {
  const { write, succeed, valueAt } = project();
  write(
    'server.pl',
    `use POSIX; POSIX::setsid(); open my $file, '>', 'seen'; print $file "$$\\n"; close $file; sleep 1000`,
  );
  write('Procfile', 'web: perl server.pl $PORT\nother: sleep 1000');
  write('clusterctl.yaml', 'defaults: { keepDetached: true }');
  await succeed('clusterctl start --detach --base-port auto');
  const pid = Number(await valueAt(1));
  await succeed('clusterctl fault kill web');
  await expect.poll(() => isRunning(pid), { timeout: 10_000 }).toBe(false);
});
