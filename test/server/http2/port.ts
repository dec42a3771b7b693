/** A client port for tests on a free port of the loopback interface. Its few methods each answer in their own way. */
import { afterEach } from 'vitest';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { type ClientPort, createClientPort } from '../../../src/server/grpc/client-port.ts';
import {
  GrpcServer,
  type GrpcServerChoices,
  type StreamCall,
  type UnaryCall,
  type UnaryHandler,
} from '../../../src/server/grpc/server.ts';
import type { ConnectionOptions } from '../../../src/server/http2/connection-host.ts';
import type { ConnectionError } from '../../../src/server/http2/frame.ts';

export interface TestPort {
  readonly client: ClientPort;
  readonly grpc: GrpcServer;
  readonly port: number;
  /** The unary calls of /t.T/Hold, which wait until the test answers them. */
  readonly held: UnaryCall[];
  /** The stream calls of /t.T/Stream. */
  readonly streams: StreamCall[];
  readonly failures: ConnectionError[];
}

const open: ClientPort[] = [];

afterEach(async () => {
  for (const client of open.splice(0)) await client.close(0);
});

export async function startPort(
  connection: Partial<ConnectionOptions> = {},
  options: GrpcServerChoices = {},
): Promise<TestPort> {
  const lenientPings = { minTimeMs: 0, permitWithoutStream: true };
  const grpc = new GrpcServer({
    // Tests expect everything before a ping to be handled when it is answered, however slow the machine is.
    connection: { pings: lenientPings, shareMs: Number.POSITIVE_INFINITY, ...connection },
    ...options,
  });
  const held: UnaryCall[] = [];
  const streams: StreamCall[] = [];
  const failures: ConnectionError[] = [];
  const addUnary = (path: string, handler: UnaryHandler): void =>
    grpc.addUnary(path, (request, call) => {
      call.admitted();
      handler(request, call);
    });
  addUnary('/t.T/Echo', (request, call) => call.respond(Buffer.from(request)));
  addUnary('/t.T/Length', (request, call) => call.respond(Buffer.from(String(request.length))));
  /** Answers with as many bytes as the text of the request says. */
  addUnary('/t.T/Bytes', (request, call) => call.respond(Buffer.alloc(Number(Buffer.from(request).toString()), 0x61)));
  addUnary('/t.T/Fail', (_request, call) => call.fail(rpcErrors.noSpace));
  addUnary('/t.T/Hold', (_request, call) => {
    held.push(call);
  });
  grpc.addStream('/t.T/Stream', (call) => {
    streams.push(call);
  });
  grpc.addStream('/t.T/EchoStream', (call) => {
    call.onMessage((message) => {
      call.write(Buffer.from(message));
    });
    call.onHalfClose(() => call.end());
  });
  const client = createClientPort({
    grpc,
    http1: {
      request: (request, response) => {
        response.setHeader('x-path', request.url ?? '');
        request.pipe(response);
      },
    },
    hooks: { connectionFailed: (_remote, error) => failures.push(error) },
  });
  open.push(client);
  const { port } = await client.listen('127.0.0.1', 0);
  return { client, grpc, port, held, streams, failures };
}
