/** The folders and ports that env files name, and the files that a test has Node, Ruby and Python load. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { machine } from './checkouts.ts';

const createDatabase = `node -e 'new (require("node:sqlite").DatabaseSync)("dev.db").exec("create table photos (file text)")'`;

it('gives the processes and the command a copy of the uploads, and refuses a large folder', async (context) => {
  const { succeed, attempt } = machine(context, {
    'p/Procfile': 'worker: rm "$UPLOAD_DIR/1.jpg" && echo idle && exec sleep 600',
    'p/clusterctl.yaml': 'processes: { worker: { ready: { log: idle } } }',
    'p/.env': 'DATABASE_URL=file:dev.db\nUPLOAD_DIR=uploads\nQUEUE=uploads',
    'p/uploads/1.jpg': '',
    'p/uploads/2.jpg': '',
  });
  await succeed('p', createDatabase);

  const output = await succeed('p', `clusterctl test -- clusterctl exec 'echo "$QUEUE:" $(ls "$UPLOAD_DIR")'`);

  expect(output).toContain('the test gets a copy of uploads');
  expect(output).toContain('uploads: 2.jpg');
  await succeed('p', `node -e 'fs.truncateSync("uploads/2.jpg", 2e9)'`);
  expect(await attempt('p', 'clusterctl test -- true')).toMatch(/uploads \(UPLOAD_DIR\) is too large.*exit 1$/s);
  expect(await succeed('p', 'echo $(ls uploads)')).toBe('1.jpg 2.jpg');
}, 120_000);

it('does not let a test of the library use other data than its processes', async (context) => {
  const { succeed, attempt } = machine(context, {
    'p/Procfile': 'web: sleep 600',
    'p/.env': 'DATABASE_URL=file:dev.db',
    'p/test.mjs': `import { startCluster } from ${JSON.stringify(join(import.meta.dirname, '../../../dist/index.js'))};
      process.loadEnvFile();
      await using cluster = await startCluster({ procfile: 'Procfile', usesClusterEnv: process.argv.length > 2 });
      console.log(cluster.env.DATABASE_URL);`,
  });
  await succeed('p', createDatabase);

  expect(await attempt('p', 'node test.mjs')).toMatch(/DATABASE_URL of this program names.*usesClusterEnv.*exit 1$/s);
  expect(await succeed('p', 'node test.mjs stated')).toMatch(/^file:.*\/copies\/.*\/dev\.db$/m);
}, 120_000);

it('moves the ports of variables that start holds, and ends for one in the code', async (context) => {
  const [port, metrics, fixed] = await freePorts(3);
  const { succeed, attempt } = machine(context, {
    'p/Procfile': 'web: node server.cjs APP_PORT METRICS_PORT\nother: node server.cjs FIXED',
    'p/clusterctl.yaml': 'envFiles: []\nbasePort: none\ndefaults: { ready: { log: listening } }',
    'p/.env': `APP_PORT=${port}\nMETRICS_PORT=${metrics}\nFIXED=${fixed}\nREDIS_PREFIX=redis://`,
    // It survives its error, as an application under a file watcher does.
    'p/server.cjs': `process.loadEnvFile(); setInterval(() => {}, 1e6);
      const listen = (name) => require('events').once(require('http').createServer((_, r) => r.end(name)).listen(process.env[name]), 'listening');
      Promise.all(process.argv.slice(2).map(listen)).then(() => console.log('listening'), console.error);`,
  });
  await succeed('p', 'clusterctl start --detach');

  const fetched = `node -e 'fetch("http://localhost:" + process.env.CLUSTERCTL_PORT_WEB).then((r) => r.text()).then(console.log)'`;
  expect(await succeed('p', `clusterctl test -m web=1 -- ${fetched}`)).toMatch(/gets METRICS_PORT=.*^APP_PORT$/ms);
  expect(await attempt('p', 'clusterctl test --timeout 1h -- true')).toContain(
    `Procfile:2: other cannot listen on port ${fixed}, at which clusterctl start runs it, and a test cannot move it: give it $PORT`,
  );
}, 120_000);

it('breaks no program with its preloads, and needs no variable but NODE_OPTIONS for Node', async (context) => {
  const ruby = existsSync('/usr/bin/ruby') ? '/usr/bin/ruby' : null;
  const python = process.platform === 'linux' && existsSync('/usr/bin/python3') ? '/usr/bin/python3' : null;
  const { succeed } = machine(context, {
    'p/Procfile': 'web: sh -e check.sh && exec sleep 600',
    'p/clusterctl.yaml': 'processes: { web: { ready: { log: checked } } }',
    'p/.env': 'PYTHONPATH=own',
    'p/own/sitecustomize.py': 'mine = True',
    'p/empty.cjs': '',
    'p/spy.cjs': `const { mock } = require('node:test'), net = require('node:net');
      const server = net.createServer((socket) => socket.end()).listen(process.env.PORT, '127.0.0.1', () => {
        const spy = mock.method(net.Socket.prototype, 'connect');
        net.connect(process.env.PORT, '127.0.0.1').resume().on('close', () => process.exit(spy.mock.callCount() - 1));
      });`,
    'p/alias.rb': `require 'resolv-replace'
      TCPSocket.new('127.0.0.1', TCPServer.new('127.0.0.1', 0).addr[1])`,
    'p/guarded.cjs': `process.exitCode = Number(!globalThis[Symbol.for('clusterctl.guard')])`,
    'p/check.sh': `node --permission empty.cjs
      node --pending-deprecation --throw-deprecation empty.cjs
      node spy.cjs
      env -i "PATH=$PATH" "NODE_OPTIONS=$NODE_OPTIONS" "PORT=$PORT" node spy.cjs
      env -i "PATH=$PATH" "NODE_OPTIONS=$NODE_OPTIONS" node guarded.cjs
      ${ruby === null ? '' : `${ruby} -w alias.rb`}
      ${python === null ? '' : `${python} -c 'import sitecustomize, clusterctl_guard; assert sitecustomize.mine'`}
      echo checked`,
  });

  expect(await succeed('p', 'CLUSTERCTL_TAP=off clusterctl test -- echo passed')).toContain('passed');
}, 120_000);
