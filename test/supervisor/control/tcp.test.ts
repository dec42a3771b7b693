import { once } from 'node:events';
import { chownSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { askSupervisor, followLines, openTerminal } from '../../../src/supervisor/control/client.ts';
import type { ControlReply, RunStatus } from '../../../src/supervisor/control/protocol.ts';
import { ControlServer } from '../../../src/supervisor/control/server.ts';
import { readOrMakeToken, readToken, renewToken } from '../../../src/supervisor/control/token.ts';

const status: RunStatus = { version: 1, pid: 1, source: '', startedAt: '', history: null, processes: [], faults: [] };
const fine: ControlReply = { ok: true, status };
const wrong = '{"ok":false,"error":"the token is wrong or missing"}\n';
const token = 'secret';

let asked: string[];
/** A reload waits for this. */
let reloaded: Promise<void>;
let server: ControlServer;
const sockets: Socket[] = [];

beforeEach(async () => {
  asked = [];
  server = await ControlServer.listenTcp('127.0.0.1', 0, token, {
    answer: async ({ command }) => {
      asked.push(command);
      if (command === 'reload') await reloaded;
      return fine;
    },
    follow: () => () => {},
    terminal: (name, viewer) => {
      viewer.onOutput(Buffer.from(`${name}> `));
      return {
        take: (input) => {
          viewer.onOutput(Buffer.from(JSON.stringify(input)));
          if ('text' in input) viewer.ended();
        },
        close: () => {},
      };
    },
    lines: (_, onMessage) => {
      onMessage(Buffer.from('{"line":"1"}\n{"line":"2"}\n'));
      setImmediate(() => void server.close());
      return () => {};
    },
  });
});
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await server.close();
});

function connect(port = server.port): Socket {
  const socket = createConnection(port, '127.0.0.1');
  socket.on('error', () => {});
  sockets.push(socket);
  return socket;
}

/** Sends these words, and returns everything that comes back until the other side closes the connection. */
async function talk(words: string): Promise<string> {
  const socket = connect().setEncoding('utf8');
  let text = '';
  socket.on('data', (chunk: string) => {
    text += chunk;
  });
  socket.write(words);
  await once(socket, 'close');
  return text;
}

/** Opens a port in front of the supervisor's. `pass` returns what to forward for each piece that a client sends. */
async function between(pass: (output: string) => string): Promise<{ readonly port: number; close(): void }> {
  const relay = createServer((client) => {
    const supervisor = connect();
    sockets.push(client);
    client.on('error', () => {});
    client.on('data', (output) => supervisor.write(pass(output.toString())));
    supervisor.pipe(client);
  });
  relay.listen(0, '127.0.0.1');
  await once(relay, 'listening');
  return { port: (relay.address() as AddressInfo).port, close: () => void relay.close() };
}

describe('control over TCP', () => {
  it('is for who proves to know the token, and tells lines to them alone', async () => {
    const address = { host: '127.0.0.1', port: server.port, token };
    expect(await askSupervisor(address, { command: 'status', names: [] })).toEqual(fine);
    expect(await askSupervisor({ ...address, token: 'guess' }, { command: 'stop-all', names: [] })).toMatchObject({
      ok: false,
    });
    const heard: string[] = [];
    expect(await followLines(address, [], (records) => heard.push(...records))).toEqual({ ok: true });
    expect([heard, asked]).toEqual([
      ['{"line":"1"}', '{"line":"2"}'],
      ['status', 'lines'],
    ]);
  });

  it('passes on what is typed, even before the supervisor has answered', async () => {
    const address = { host: '127.0.0.1', port: server.port, token };
    const shown: string[] = [];
    const terminal = openTerminal(address, { name: 'web', columns: 80, rows: 24 }, (bytes) => shown.push(`${bytes}`));
    terminal.send({ text: 'é' });
    expect(await terminal.ended).toEqual({ ok: true });
    expect(shown).toEqual(['web> ', '{"columns":80,"rows":24}', '{"text":"é"}']);
  });

  it('can be left while the supervisor is suspended', async () => {
    const suspended = createServer({ allowHalfOpen: true }, (socket) => sockets.push(socket.resume()));
    suspended.listen(0, '127.0.0.1');
    await once(suspended, 'listening');
    const { port } = suspended.address() as AddressInfo;
    const terminal = openTerminal({ host: '127.0.0.1', port, token }, { name: 'web', columns: 80, rows: 24 }, () => {});
    await once(suspended, 'connection');
    terminal.close();
    expect(await terminal.ended).toMatchObject({ error: 'nobody answers' });
    suspended.close();
  });

  it('answers a client that has closed its own end after the last request', async () => {
    let finish = () => {};
    reloaded = new Promise((resolve) => {
      finish = resolve;
    });
    const socket = connect().setEncoding('utf8');
    let text = '';
    socket.on('data', (chunk: string) => {
      text += chunk;
    });
    socket.end(`{"command":"reload","token":"${token}"}\n{"command":"status","token":"${token}"}\n`);
    await once(socket, 'finish');
    // Whoever connects later is answered later.
    await askSupervisor({ host: '127.0.0.1', port: server.port, token }, { command: 'status', names: [] });
    finish();
    await once(socket, 'close');
    expect(text).toBe(`${JSON.stringify(fine)}\n`.repeat(2));
  });

  it('obeys programs that send the token', async () => {
    const socket = connect();
    socket.write(`{"command":"status","token":"${token}"}\n{"command":"reload","token":"${token}"}\n`);
    let text = '';
    while (text.split('\n').length < 3) text += String(await once(socket, 'data'));
    expect([text, asked]).toEqual([`${JSON.stringify(fine)}\n`.repeat(2), ['status', 'reload']]);
  });

  it('never sends the token to whoever listens at the port', async () => {
    let output = '';
    const impostor = createServer((socket) => {
      socket.on('error', () => {});
      socket.on('data', (bytes) => {
        output += bytes.toString();
        socket.write(
          output.split('\n').length === 2 ? `{"ok":true,"nonce":"${'0'.repeat(32)}"}\n` : `${JSON.stringify(fine)}\n`,
        );
      });
    });
    impostor.listen(0, '127.0.0.1');
    await once(impostor, 'listening');
    const { port } = impostor.address() as AddressInfo;
    const reply = await askSupervisor({ host: '127.0.0.1', port, token }, { command: 'status', names: [] });
    impostor.close();
    expect(reply).toEqual({ ok: false, error: expect.stringContaining('the token is wrong or missing') });
    expect(output).toContain('"status"');
    expect(output).not.toContain(token);
  });

  it('takes no order that was changed on its way, or said before', async () => {
    let before = '';
    const changing = await between((output) => output.replace('"status"', '"stop-all"'));
    const repeating = await between((output) => {
      const isHello = output.startsWith('{');
      const repeated = isHello || before === '' ? output : before;
      if (!isHello) before = output;
      return repeated;
    });
    const ask = (port: number) => askSupervisor({ host: '127.0.0.1', port, token }, { command: 'status', names: [] });
    expect(await ask(changing.port)).toMatchObject({ ok: false });
    expect(await ask(repeating.port)).toMatchObject({ ok: true });
    expect(await ask(repeating.port)).toMatchObject({ ok: false });
    changing.close();
    repeating.close();
    expect(asked).toEqual(['status']);
  });

  it('reads nothing after the first line without the token, be it 64 KiB of newlines', async () => {
    expect(await talk('\n'.repeat(64 * 1024))).toBe(wrong);
    expect(await talk(`{"command":"status"}\n{"command":"status","token":"${token}"}\n`)).toBe(wrong);
    expect(await talk(`{"command":"hello","nonce":"1"}\n`)).toContain('32 to 128 hex digits');
    expect(asked).toEqual([]);
  });

  it('waits ten seconds for the rest of what was begun', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    try {
      const served = connect();
      served.write(`{"command":"status","token":"${token}"}\n{"comm`);
      await once(served, 'data');
      const stranger = connect();
      stranger.write(`{"command":"hello","nonce":"${'0'.repeat(32)}"}\n{"comm`);
      await once(stranger, 'data');
      vi.advanceTimersByTime(9_999);
      expect(stranger.readableEnded).toBe(false);
      vi.advanceTimersByTime(1);
      await once(stranger, 'close');
      expect(served.closed).toBe(false);
    } finally {
      vi.useRealTimers();
    }
  });

  it('is there for the owner while others hold hundreds of silent connections', async () => {
    const silent = Array.from({ length: 300 }, () => connect());
    await Promise.all(silent.map((socket) => once(socket, 'connect')));
    const address = { host: '127.0.0.1', port: server.port, token };
    expect(await askSupervisor(address, { command: 'status', names: [] })).toEqual(fine);
  });
});

describe('the token', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'clusterctl-token-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('is another for each run, unless it is kept', () => {
    const file = join(folder, 'token');
    const first = renewToken(file);
    expect(readOrMakeToken(file)).toEqual(first);
    expect(renewToken(file)).not.toEqual(first);
    expect(readToken(file)).toEqual({ ok: true, value: readFileSync(file, 'utf8').trim() });
  });

  it.skipIf(process.getuid?.() !== 0)('of somebody else is refused, by root too (needs root)', () => {
    const file = join(folder, 'token');
    writeFileSync(file, 'known\n', { mode: 0o600 });
    chownSync(file, 12_345, 12_345);
    expect(readToken(file)).toEqual({ ok: false, error: expect.stringContaining(`${file} belongs to user 12345`) });
  });
});
