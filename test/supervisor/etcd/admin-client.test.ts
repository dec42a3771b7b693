import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { adminLineBytesMax } from '../../../src/etcd/admin-protocol.ts';
import { AdminClient, askMember } from '../../../src/supervisor/etcd/admin-client.ts';
import { adminStatus } from '../observe/admin-status.ts';

let folder: string;
let path: string;
let server: Server | null;
let client: AdminClient;
let sockets: Set<Socket>;
/** What the client has reported, in order. */
let told: string[];
let wake: () => void;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-admin-'));
  path = join(folder, 'a.sock');
  server = null;
  sockets = new Set();
  told = [];
  wake = () => {};
  const note = (what: string) => {
    told.push(what);
    wake();
  };
  client = new AdminClient(path, {
    onConnected: () => note('connected'),
    onGone: () => note('gone'),
    onStatus: (status) => note(`term ${status.term}`),
  });
});
afterEach(() => {
  client.close();
  stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Starts a member that answers each line with the result of `answer` for its id, or not at all if that is null. */
function start(answer: (id: number) => string | null): void {
  server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
    socket.on('data', (chunk) => {
      for (const line of chunk.toString().trim().split('\n')) {
        const output = answer(JSON.parse(line).id);
        if (output !== null) socket.write(output);
      }
    });
  });
  server.listen(path);
}

function stop(): void {
  server?.close();
  for (const socket of sockets) socket.destroy();
  sockets.clear();
  rmSync(path, { force: true });
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) {
    await new Promise<void>((resolve) => {
      wake = resolve;
    });
  }
}

const answered = (id: number) => `${JSON.stringify({ id, ok: true, status: adminStatus() })}\n`;

describe('AdminClient', () => {
  it('connects when the member listens, and again when it is back', async () => {
    client.open();
    client.open();
    start(answered);
    await until(() => client.connected);
    const answer = { id: 1, ok: true, status: adminStatus() };
    expect(await client.send({ op: 'status', everyMs: 0 }, 5_000)).toEqual({ type: 'answer', answer });
    stop();
    await until(() => told.includes('gone'));
    start(answered);
    await until(() => told.filter((what) => what === 'connected').length === 2);
    expect(told).toEqual(['connected', 'term 2', 'gone', 'connected']);
  });

  it('hears pushes between answers, and no nonsense', async () => {
    const push = JSON.stringify({ event: 'status', status: adminStatus({ term: 7 }) });
    start((id) => `nonsense\n${push}\n${JSON.stringify({ id, ok: false, error: 'no' })}\n`);
    client.open();
    await until(() => client.connected);
    const answer = { id: 1, ok: false, error: 'no' };
    expect(await client.send({ op: 'probe', peers: [] }, 5_000)).toEqual({ type: 'answer', answer });
    expect(told).toEqual(['connected', 'term 7']);
  });

  it('says when there is no answer, for want of a member, of time or of its connection', async () => {
    const order = () => client.send({ op: 'status', everyMs: 0 }, 50);
    expect(await order()).toEqual({ type: 'absent' });
    start(() => null);
    client.open();
    await until(() => client.connected);
    expect(await order()).toEqual({ type: 'silent' });
    const waiting = client.send({ op: 'status', everyMs: 0 }, 5_000);
    stop();
    expect(await waiting).toEqual({ type: 'silent' });
  });

  it('leaves orders unanswered that are more than it can keep in mind', async () => {
    start(() => null);
    client.open();
    await until(() => client.connected);
    const waiting = Array.from({ length: 64 }, () => client.send({ op: 'status', everyMs: 0 }, 5_000));
    expect(await client.send({ op: 'status', everyMs: 0 }, 5_000)).toEqual({ type: 'silent' });
    client.close();
    await Promise.all(waiting);
  });

  it('leaves a member that never ends its line', async () => {
    start(() => 'x'.repeat(adminLineBytesMax + 1));
    client.open();
    await until(() => client.connected);
    expect(await client.send({ op: 'status', everyMs: 0 }, 5_000)).toEqual({ type: 'silent' });
  });
});

describe('askMember', () => {
  it('sends an order to whoever listens now, and says if that is nobody', async () => {
    const ask = (timeoutMs: number) => askMember(path, { op: 'probe', peers: [] }, timeoutMs);
    expect(await ask(5_000)).toEqual({ type: 'absent' });
    start((id) => `${JSON.stringify({ id, ok: true })}\n`);
    expect(await ask(5_000)).toEqual({ type: 'answer', answer: { id: 1, ok: true } });
    stop();
    start(() => null);
    expect(await ask(50)).toEqual({ type: 'silent' });
  });
});
