/** Everything that sees a client's bytes, behind a connection in memory. The handlers do a member's work on a request, but have no log. */
import { Duplex } from 'node:stream';
import { finish } from '../../../src/base/async/work.ts';
import { ProtoError } from '../../../src/etcd/proto/codec.ts';
import { memberAddRequest } from '../../../src/etcd/proto/etcdserverpb-cluster.ts';
import { encodeTxnResponse } from '../../../src/etcd/proto/etcdserverpb-kv-responses.ts';
import { methods } from '../../../src/etcd/proto/methods.ts';
import { decodeTxnRequest } from '../../../src/etcd/proto/txn-request.ts';
import { checkTxn } from '../../../src/server/apply/check-request.ts';
import { applyTxn } from '../../../src/server/apply/kv.ts';
import { parsePeerUrls } from '../../../src/server/cluster/peer-urls.ts';
import type { Exchange } from '../../../src/server/gateway/exchange.ts';
import { answerClient } from '../../../src/server/gateway/http.ts';
import { http1Pages } from '../../../src/server/gateway/http1-exchange.ts';
import { createClientPort } from '../../../src/server/grpc/client-port.ts';
import { GrpcServer } from '../../../src/server/grpc/server.ts';
import { memoryStore } from '../../support/member/memory-store.ts';
import { options } from '../gateway/page-options.ts';

const nothing = new Uint8Array(0);

/** Serves one connection, on which all chunks arrive in the same turn. Returns a function that closes it. */
export function receive(chunks: readonly Buffer[]): () => Promise<void> {
  const grpc = new GrpcServer();
  for (const [path, { request }] of Object.entries(methods)) {
    if (path.endsWith('/Watch')) grpc.addStream(path, (call) => call.onMessage(request.decode));
    else grpc.addUnary(path, (bytes, call) => call.respond(answer(path, bytes, request.decode)));
  }
  const pages = options('healthy', { gateway: { server: grpc, hasAuth: () => false } });
  const port = createClientPort({ grpc, http1: http1Pages((exchange: Exchange) => answerClient(pages, exchange)) });
  const connection = new Duplex({ read: () => {}, write: (_chunk, _encoding, done) => done() });
  port.accept(Object.assign(connection, { destroySoon: () => connection.destroy() }));
  for (const chunk of chunks) connection.push(chunk);
  return () => port.close(0);
}

function answer(path: string, bytes: Uint8Array, decode: (bytes: Uint8Array) => unknown): Uint8Array {
  try {
    if (path.endsWith('/Txn')) return transact(bytes);
    if (path.endsWith('/MemberAdd')) parsePeerUrls(memberAddRequest.decode(bytes).peerUrls);
    else decode(bytes);
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
  }
  return nothing;
}

function transact(bytes: Uint8Array): Uint8Array {
  const request = decodeTxnRequest(bytes);
  if (checkTxn(request, 1000) !== null) return nothing;
  const applied = finish(applyTxn(memoryStore().store, request, () => true));
  return applied.ok ? encodeTxnResponse(applied.value) : nothing;
}
