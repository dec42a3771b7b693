/** The two ends of the benchmark of links: a server that echoes, and a client that puts a load on it when it is told to. */
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';

const host = '127.0.0.1';

interface Load {
  readonly clients: number;
  /** How many messages each client sends in a round. */
  readonly messages: number;
  /** The size of a message. Each client waits for its echo before it sends the next. */
  readonly bytes: number;
  /** Each message has a connection of its own. */
  readonly reconnects?: true;
}

export const loads: Readonly<Record<string, Load>> = {
  'a connection with one round trip': { clients: 1, messages: 400, bytes: 64, reconnects: true },
  'a round trip': { clients: 1, messages: 3_000, bytes: 64 },
  'a round trip, 50 clients': { clients: 50, messages: 100, bytes: 64 },
  '1 MiB there and back': { clients: 1, messages: 40, bytes: 1024 * 1024 },
};

export function serveEchoes(port: number): void {
  createServer({ noDelay: true }, (socket) => socket.on('error', () => {}).pipe(socket)).listen(port, host);
}

/** Answers `GET /?load=NAME&port=PORT` with the microseconds that each message has taken. Without a port, it uses `echoPort`. */
export function serveOrders(port: number, echoPort: number): void {
  createHttpServer((request, response) => {
    const order = new URL(request.url ?? '', 'http://client').searchParams;
    const load = loads[order.get('load') ?? ''];
    if (load === undefined) throw new Error(`there is no load for ${request.url}`);
    const clients = Array.from({ length: load.clients }, () => send(load, Number(order.get('port') ?? echoPort)));
    void Promise.all(clients).then((times) => response.end(JSON.stringify(times.flat())));
  }).listen(port, host);
}

async function send({ messages, bytes, reconnects }: Load, port: number): Promise<number[]> {
  const message = Buffer.alloc(bytes);
  const micros: number[] = [];
  const open = async () => {
    const socket = connect({ host, port, noDelay: true });
    await once(socket, 'connect');
    return socket;
  };
  const kept = reconnects ? null : await open();
  while (micros.length < messages) {
    const startMs = performance.now();
    const socket = kept ?? (await open());
    await echoed(socket, message);
    micros.push(Math.round((performance.now() - startMs) * 1_000));
    if (kept === null) socket.end();
  }
  kept?.end();
  return micros;
}

function echoed(socket: Socket, message: Buffer): Promise<void> {
  return new Promise((resolve) => {
    let missing = message.length;
    const onMessage = (chunk: Buffer) => {
      missing -= chunk.length;
      if (missing > 0) return;
      socket.off('data', onMessage);
      resolve();
    };
    socket.on('data', onMessage).write(message);
  });
}
