import { EventEmitter, once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, createConnection, createServer, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { statusCode } from '../../../src/etcd/grpc/status.ts';
import { createAuthority } from '../../support/certificates/certificates.ts';
import { answerWith, grpcServer } from '../../support/clients/grpc-answers.ts';

const emptyMessage = Buffer.alloc(5);

it('ends a stream over TLS if a write is the first to notice a reset', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-client-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const authority = createAuthority(folder);
  const { certFile, keyFile } = authority.issue('server', ['127.0.0.1']);
  let sendResponse: (() => void) | null = null;
  const server = await grpcServer(
    (stream) => {
      stream.respond({ 'content-type': 'application/grpc' });
      sendResponse = () => stream.write(emptyMessage);
      sendResponse();
    },
    { cert: readFileSync(certFile), key: readFileSync(keyFile) },
  );
  onTestFinished(server.close);
  // Delivers three TLS records at once, with the reset right behind them.
  const proxy = createServer({ noDelay: true }, (caller) => {
    const upstream = createConnection(Number(new URL(server.url).port), '127.0.0.1');
    const held: Buffer[] = [];
    caller.pipe(upstream).on('data', (chunk: Buffer) => {
      if (sendResponse === null) caller.write(chunk);
      else if (held.push(chunk) < 3) sendResponse();
      else {
        caller.write(Buffer.concat(held));
        caller.resetAndDestroy();
        upstream.destroy();
      }
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  const client = new EtcdClient({
    endpoints: [`https://127.0.0.1:${(proxy.address() as AddressInfo).port}`],
    tls: { cacert: authority.caFile, cert: null, key: null, isVerified: true, serverName: null },
  });
  onTestFinished(() => client.close());

  const call = new EventEmitter();
  const sendRequest = (): void => {
    if (stream.ok) stream.value.send({ progressRequest: {} });
  };
  const stream = await client.stream('/etcdserverpb.Watch/Watch', {
    message: sendRequest,
    end: (failure) => call.emit('end', failure),
  });
  sendRequest();
  expect(await once(call, 'end')).toMatchObject([{ code: statusCode.unavailable }]);
});

it('prints no warning of Node if 30 calls begin on a socket that has just been destroyed', async () => {
  const emitWarning = vi.spyOn(process, 'emitWarning');
  const unref = vi.spyOn(Socket.prototype, 'unref');
  onTestFinished(() => void vi.restoreAllMocks());
  const server = await grpcServer((stream) => answerWith(stream, '/etcdserverpb.KV/Put', {}));
  onTestFinished(server.close);
  const client = new EtcdClient({ endpoints: [server.url] });
  onTestFinished(() => client.close());
  const put = () => client.call('/etcdserverpb.KV/Put', {});
  await put();

  const port = Number(new URL(server.url).port);
  const sockets = unref.mock.contexts.filter((one) => one instanceof Socket && one.remotePort === port);
  expect(sockets).not.toEqual([]);
  for (const socket of sockets) if (socket instanceof Socket) socket.destroy();
  await Promise.all(Array.from({ length: 30 }, put));
  expect(emitWarning).not.toHaveBeenCalled();
});
