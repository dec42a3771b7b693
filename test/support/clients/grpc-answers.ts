/** gRPC servers whose answers a test writes itself. They are made of Node's own HTTP/2 and share no code with the member. */
import {
  createSecureServer,
  createServer,
  type IncomingHttpHeaders,
  type SecureServerOptions,
  type ServerHttp2Stream,
} from 'node:http2';
import type { AddressInfo } from 'node:net';
import { type MethodPath, messagesOf, type ResponseOf } from '../../../src/etcd/proto/methods.ts';

export interface AnsweringServer {
  readonly url: string;
  /** host:port */
  readonly address: string;
  /** Stops listening, and breaks all connections. */
  close(): void;
}

/** Starts a server that gives each call to `answer`. With `tls`, it uses these certificates. */
export async function grpcServer(
  answer: (stream: ServerHttp2Stream, path: string, headers: IncomingHttpHeaders) => void,
  tls: SecureServerOptions | null = null,
): Promise<AnsweringServer> {
  const server = tls === null ? createServer() : createSecureServer(tls);
  const breaks: (() => void)[] = [];
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {});
    answer(stream, headers[':path'] ?? '', headers);
  });
  server.on('session', (session) => breaks.push(() => session.destroy()));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const close = () => {
    server.close();
    for (const end of breaks) end();
  };
  return { url: `${tls === null ? 'http' : 'https'}://${address}`, address, close };
}

/** Answers with one message, and success. */
export function succeed(stream: ServerHttp2Stream, message: Uint8Array): void {
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  stream.end(framed(message));
}

/** Answers a method with the given fields, and success. */
export function answerWith<Path extends MethodPath>(
  stream: ServerHttp2Stream,
  path: Path,
  fields: Partial<ResponseOf<Path>>,
): void {
  const { response } = messagesOf(path);
  succeed(stream, response.encode(response.create(fields)));
}

export function fail(stream: ServerHttp2Stream, code: number, message: string): void {
  const headers = { 'content-type': 'application/grpc', 'grpc-status': String(code), 'grpc-message': message };
  stream.respond(headers, { endStream: true });
}

/** Returns a message with gRPC's prefix. */
export function framed(message: Uint8Array): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}
