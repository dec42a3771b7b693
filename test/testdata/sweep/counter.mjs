// Increments a counter in etcd through grpc-js, and retries. With APP=fixed, the value also names the last request.
import { createServer } from 'node:http';
import grpc from '@grpc/grpc-js';
import protobuf from 'protobufjs';

const { root } = protobuf.parse(`syntax = "proto2";
  message KeyValue { optional int32 revision = 3; optional string value = 5; }
  message Range { optional string key = 1; }
  message RangeResponse { repeated KeyValue kvs = 2; }
  message Put { optional string key = 1; optional string value = 2; }
  message Operation { optional Put put = 2; }
  message Compare { optional int32 target = 2; optional string key = 3; optional int32 revision = 6; }
  message Txn { repeated Compare compare = 1; repeated Operation success = 2; }
  message TxnResponse { optional bool succeeded = 2; }`);
const hosts = process.env.CLUSTERCTL_ENDPOINTS.split(',').map((url) => `127.0.0.1:${new URL(url).port}`);
const client = new grpc.Client(`ipv4:${hosts}`, grpc.credentials.createInsecure());
const key = 'counter';

function call(method, request) {
  const encode = (message) => root.lookupType(method).encode(message).finish();
  const decode = (bytes) => root.lookupType(`${method}Response`).decode(bytes);
  const options = { deadline: Date.now() + 2000 };
  return new Promise((resolve, reject) =>
    client.makeUnaryRequest(`/etcdserverpb.KV/${method}`, encode, decode, request, options, (error, response) =>
      error ? reject(error) : resolve(response),
    ),
  );
}

async function read() {
  const { revision = 0, value = '{"count":0}' } = (await call('Range', { key })).kvs[0] ?? {};
  return { revision, ...JSON.parse(value) };
}

async function increment(id) {
  const { revision, count, lastId } = await read();
  if (process.env.APP === 'fixed' && lastId === id) return true;
  const put = { key, value: JSON.stringify({ count: count + 1, lastId: id }) };
  return (await call('Txn', { compare: [{ target: 2, key, revision }], success: [{ put }] })).succeeded;
}

createServer(async (request, response) => {
  const numbers = request.url.split('/').slice(2).map(Number);
  if (request.method === 'GET') {
    const [successes, failures] = numbers;
    const { count } = await read().catch(() => ({}));
    return response.end(count >= successes && count <= successes + failures ? 'correct' : `${count} after ${successes}`);
  }
  for (let attempt = 1; attempt <= 3; attempt++) if (await increment(numbers[0]).catch(() => false)) return response.end();
  response.writeHead(503).end();
}).listen(process.env.PORT, '127.0.0.1');
