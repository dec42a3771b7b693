/** A server outside the run, and a project whose processes use it. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { freePorts } from '../machine/ports.ts';

/** Sends its name and the time to DB_URL every 20 ms, prints the echoes and errors, and reconnects. */
export const echoClient = `const { hostname, port } = new URL(process.env.DB_URL);
console.log('url ' + process.env.DB_URL);
let socket;
setInterval(() => {
  if (socket === undefined || socket.destroyed)
    socket = require('net').connect(port, hostname).on('data', (text) => process.stdout.write(text)).on('error', (error) => console.log(error.code));
  socket.write(process.argv[2] + ' ' + Date.now() + '\\n');
}, 20);`;

/** Starts a server for one test. After `close`, its port refuses connections until `listen`. */
export async function echoService() {
  const [port = 0] = await freePorts(1);
  const sockets = new Set<Socket>();
  let received = '';
  const server = createServer((socket) => {
    sockets.add(socket.on('error', () => {}));
    socket.on('data', (chunk) => (received += chunk)).pipe(socket);
  });
  const close = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  onTestFinished(close);
  const listen = () => once(server.listen(port, '127.0.0.1'), 'listening');
  await listen();
  return {
    port,
    listen,
    close,
    /** Whether a line has arrived that this client has sent after that time. */
    heard: (name: string, sinceMs: number) =>
      [...received.matchAll(/(\w+) (\d+)\n/g)].some(([, from, atMs]) => from === name && Number(atMs) > sinceMs),
  };
}

/** Writes a project with the clients `web` and `worker`, and returns the path of its Procfile. */
export function echoProject(config: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const entries = ['web', 'worker'].map((name) => `${name}: node ${folder}/client.cjs ${name}\n`);
  const files = { 'client.cjs': echoClient, Procfile: entries.join(''), 'clusterctl.yaml': config };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return join(folder, 'Procfile');
}
