/** Decides what an HTTP request changes, by its method, its path and the status of its response. Pure. */

import type { Write } from '../../model/write.ts';
import { httpLabel } from '../labels.ts';
import type { WriteContext } from '../write-context.ts';
import { type CallLog, expectRemedy, inspectedBytesMax } from '../write-reader.ts';
import { etcdExchange } from './etcd.ts';
import { Body, type Exchange, type Headers } from './exchange.ts';

const safeMethods = ['GET', 'HEAD', 'OPTIONS', 'TRACE', 'QUERY', 'SEARCH', 'PROPFIND', 'REPORT', 'CONNECT'];
/** The POST requests of Elasticsearch, OAuth and OpenTelemetry that change no data of the application. */
const readPath = /\/(?:_m?search|_count|_mget|oauth2?\/token|v1\/(?:traces|metrics|logs))$/;
/** Reads, and etcd's leases, locks and elections. A compound name, such as GetOrCreate, may write. */
const readGrpcMethod =
  /^\/(?:v3(?:lock|election)pb|etcdserverpb\.(?:KV|Lease|Maintenance)|opentelemetry|grpc\.(?:health|reflection|channelz|lb))\b|\/(?:(?:Batch)?Get|List|Search|Watch|MemberList|Authenticate|AuthStatus)(?![a-z]|\w{0,64}(?:Or|And)[A-Z])\w*$/;
const readGatewayPath =
  /^\/v3(?:alpha|beta)?\/(?:kv\/(?:range|compaction|lease\/\w+)|watch|(?:lease|lock|election|maintenance)\/\w+|cluster\/member\/list|auth\/(?:authenticate|status))$/;
const graphqlQuery = /"query"\s*:\s*"(?:\s|\\n)*(?:query\b|\{)/;
/** A form redirects with these after it has done the work. */
const redirectsAfterWork = [302, 303];
const refusals = [501, 503];

/** Returns null if the request changes nothing, or has been added to the unchecked ones. */
export function openExchange(headers: Headers, call: CallLog, context: WriteContext): Exchange | null {
  const [method = '', url = ''] = [headers.get(':method'), headers.get(':path')];
  const [path = ''] = url.split('?', 1);
  if (safeMethods.includes(method)) return null;
  const etcd = etcdExchange(path, call, context);
  if (etcd !== null) return etcd;
  if (headers.get('content-type')?.startsWith('application/grpc')) {
    const what = `the gRPC method ${context.name(/\w{0,64}\/\w{0,64}$/.exec(path)?.[0] ?? '')}`;
    if (!readGrpcMethod.test(path)) call.add({ unchecked: [{ reason: 'protocol', what, remedy: expectRemedy }] });
    return null;
  }
  if (method === 'POST' && (readPath.test(path) || readGatewayPath.test(path))) return null;

  const operation = method === 'POST' ? operationIn(headers) : undefined;
  const target = context.name(httpLabel(method, url) + (operation === undefined ? '' : ` ${operation}`));
  const idempotencyKey = headers.get('idempotency-key') || headers.get('x-idempotency-key');
  const key = context.digest(idempotencyKey ? [method, url, idempotencyKey] : [url]);
  const [body, settle] = [new Body(inspectedBytesMax), call.awaitOutcome()];

  function respond(status: number, text: string): void {
    if (path.includes('graphql') && graphqlQuery.test(text) && !text.includes('mutation')) return;
    if (status >= 500 && !refusals.includes(status))
      call.add({ unchecked: [{ reason: 'outcome', what: `${target} with the status ${status}` }] });
    if (status >= 300 && !redirectsAfterWork.includes(status)) return;
    if (idempotencyKey && !context.claimIdempotencyKey(key)) return;
    const value = context.digest([text, String(body.length)]);
    const ids = context.actionIdsIn([url, text, idempotencyKey ?? '']);
    const write: Write = { store: 'http', target, verb: verbOf(method), count: 1, key, value, ...ids };
    const writes: readonly Write[] = [operation === undefined ? write : { ...write, ambiguity: 'operation' }];
    call.add({ executed: writes, committed: writes });
  }

  return {
    requestData: (bytes) => body.push(bytes),
    responseHeaders(response) {
      const status = response.get(':status');
      if (status === undefined) return;
      respond(Number(status), body.bytes().toString('latin1'));
      settle();
    },
    responseData() {},
    responseEnd() {},
  };
}

/** The JSON protocols of AWS, and SOAP, send reads and writes to one URL, and name the operation in a header. */
function operationIn(headers: Headers): string | undefined {
  const name = headers.get('x-amz-target') ?? headers.get('soapaction') ?? '';
  return /(?:^|[."/#:])([a-z]\w{0,63})"?$/i.exec(name.slice(-200))?.[1];
}

function verbOf(method: string): Write['verb'] {
  if (method === 'PUT') return 'put';
  return method === 'DELETE' ? 'delete' : 'send';
}
