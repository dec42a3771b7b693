/** A plain etcd v3 client for tests, made of grpc-js and the schemas. It shares no code with the member. */
import { readFileSync } from 'node:fs';
import {
  type ChannelCredentials,
  type ChannelOptions,
  type Client,
  type ClientDuplexStream,
  type ClientUnaryCall,
  credentials,
  loadPackageDefinition,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import { fromJSON } from '@grpc/proto-loader';
import { schema } from '../../etcd/proto/schema.ts';

const definition = fromJSON(schema, {
  keepCase: true,
  longs: String,
  enums: String,
  bytes: Buffer,
  defaults: true,
});
const loaded = loadPackageDefinition(definition);

type Answer = Readonly<Record<string, unknown>>;

/** The result of a call: the answer, or the code and the text of the error. */
export type Outcome =
  | { readonly ok: true; readonly answer: Answer }
  | { readonly ok: false; readonly code: number; readonly message: string };

/** Members come and go in tests, so clients share no connection state and try to reconnect quickly. */
const channelOptions: ChannelOptions = {
  'grpc.use_local_subchannel_pool': 1,
  'grpc.initial_reconnect_backoff_ms': 20,
  'grpc.max_reconnect_backoff_ms': 100,
};

interface ServiceConstructor {
  new (address: string, security: ChannelCredentials, options: ChannelOptions): Client;
}

function serviceOf(name: string): ServiceConstructor {
  let at: unknown = loaded;
  for (const part of name.split('.')) at = (at as Record<string, unknown>)[part];
  if (typeof at !== 'function') throw new Error(`no service ${name}`);
  return at as unknown as ServiceConstructor;
}

function metadataOf(fields: Readonly<Record<string, string>> = {}, waitForReady = false): Metadata {
  const metadata = new Metadata({ waitForReady });
  for (const [key, value] of Object.entries(fields)) metadata.set(key, value);
  return metadata;
}

/** The paths of PEM files, as in the library's Certificates. */
interface Certificates {
  readonly cacert: string;
  readonly cert: string;
  readonly key: string;
}

export class TestClient {
  readonly #address: string;
  readonly #security: ChannelCredentials;
  readonly #options: ChannelOptions;
  readonly #services = new Map<string, Client>();

  /** `url` is a client URL, http://host:port. With certificates, the connection uses TLS. */
  constructor(url: string, tls: Certificates | null = null) {
    this.#address = new URL(url).host;
    // Node warns of server names that are addresses.
    this.#options = tls === null ? channelOptions : { ...channelOptions, 'grpc.ssl_target_name_override': 'localhost' };
    this.#security =
      tls === null
        ? credentials.createInsecure()
        : credentials.createSsl(readFileSync(tls.cacert), readFileSync(tls.key), readFileSync(tls.cert));
  }

  /** Calls "package.Service/Method". Never rejects. The default deadline is 10 s; `signal` cancels the call. */
  call(
    method: string,
    request: object,
    options: {
      deadlineMs?: number;
      metadata?: Record<string, string>;
      waitForReady?: boolean;
      signal?: AbortSignal;
    } = {},
  ): Promise<Outcome> {
    const { client, rpc } = this.#prepare(method);
    const metadata = metadataOf(options.metadata, options.waitForReady);
    return new Promise((done) => {
      const finish = (error: ServiceError | null, answer: Answer) =>
        done(error === null ? { ok: true, answer } : { ok: false, code: error.code, message: error.details });
      const call: ClientUnaryCall = Reflect.apply(rpc, client, [
        request,
        metadata,
        { deadline: Date.now() + (options.deadlineMs ?? 10_000) },
        finish,
      ]);
      options.signal?.addEventListener('abort', () => call.cancel());
    });
  }

  /** Sends one request over a method that streams both ways, returns the first answer, and ends the call. Never rejects. */
  exchange(
    method: string,
    request: object,
    options: { deadlineMs?: number; metadata?: Record<string, string> } = {},
  ): Promise<Outcome> {
    const { client, rpc } = this.#prepare(method);
    const deadline = Date.now() + (options.deadlineMs ?? 10_000);
    const stream = Reflect.apply(rpc, client, [metadataOf(options.metadata), { deadline }]);
    return new Promise((done) => {
      stream.on('error', ({ code, details: message }: ServiceError) => done({ ok: false, code, message }));
      stream.on('data', (answer: Answer) => {
        done({ ok: true, answer });
        stream.end();
      });
      stream.write(request);
    });
  }

  /** Opens a call that streams both ways. */
  stream(method: string, metadata: Readonly<Record<string, string>> = {}): ClientDuplexStream<object, Answer> {
    const { client, rpc } = this.#prepare(method);
    const headers = new Metadata();
    for (const [key, value] of Object.entries(metadata)) headers.set(key, value);
    return Reflect.apply(rpc, client, [headers]); // proto-loader makes this kind of method if both sides are streams
  }

  /** Resolves to a snapshot of the member's database, as `etcdctl snapshot save` writes it. */
  snapshot(): Promise<Buffer> {
    const { client, rpc } = this.#prepare('etcdserverpb.Maintenance/Snapshot');
    const stream = Reflect.apply(rpc, client, [{}, { deadline: Date.now() + 10_000 }]);
    const blobs: Buffer[] = [];
    return new Promise((done, fail) => {
      stream.on('data', ({ blob }: { blob: Buffer }) => blobs.push(blob));
      stream.on('error', fail);
      stream.on('end', () => done(Buffer.concat(blobs)));
    });
  }

  #prepare(method: string) {
    const [serviceName = '', methodName = ''] = method.split('/');
    let client = this.#services.get(serviceName);
    if (client === undefined) {
      client = new (serviceOf(serviceName))(this.#address, this.#security, this.#options);
      this.#services.set(serviceName, client);
    }
    const rpc: unknown = Reflect.get(client, methodName);
    if (typeof rpc !== 'function') throw new Error(`no method ${method}`);
    return { client, rpc };
  }

  put(key: string, value: string, deadlineMs?: number): Promise<Outcome> {
    const request = { key: Buffer.from(key), value: Buffer.from(value) };
    return this.call('etcdserverpb.KV/Put', request, deadlineMs === undefined ? {} : { deadlineMs });
  }

  get(key: string, serializable = false): Promise<Outcome> {
    return this.call('etcdserverpb.KV/Range', { key: Buffer.from(key), serializable }, { waitForReady: true });
  }

  close(): void {
    for (const client of this.#services.values()) client.close();
    this.#services.clear();
  }
}
