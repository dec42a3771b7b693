/** An address where nobody listens, so that each connection is refused. It belongs to the test. */
import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface Nobody {
  /** The file of a socket whose server has gone. */
  readonly socket: string;
  readonly url: string;
  remove(): void;
}

export async function nobodyListens(): Promise<Nobody> {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-nobody-'));
  const socket = join(folder, 'nobody');
  const server = createServer();
  await new Promise<void>((done) => server.listen(join(folder, 'served'), done));
  // When a server closes, it removes its socket file, unless that has another name by then.
  renameSync(join(folder, 'served'), socket);
  await new Promise((done) => server.close(done));
  return { socket, url: `unix://${socket}`, remove: () => rmSync(folder, { recursive: true, force: true }) };
}
