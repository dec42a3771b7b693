/** Sends one request per connection. node:http or fetch would add an eighth to the supervisor's memory. */
import { createConnection, isIP, type Socket } from 'node:net';
import { Http1Error, type Http1Listener, Http1Parser } from './http1-parser.ts';

export interface RequestContent {
  readonly method: string;
  /** They replace default headers of the same name. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface HttpRequestOptions {
  /** Replaces the plain GET. It is repeated after a redirect, but only within its origin. */
  readonly request?: RequestContent | undefined;
  readonly signal: AbortSignal;
  /** The longest body. Without it, the body is not read, so it may be endless. */
  readonly bodyBytesMax?: number;
  /** As in fetch, credentials are sent on only within their origin. */
  readonly followsRedirects?: boolean;
  /** Returns a redirect to another origin instead of following it. */
  readonly staysOnOrigin?: boolean;
  /** Opens the connection. The default trusts the certificates that Node trusts. */
  readonly connect?: (url: URL) => Socket;
}

export interface HttpAnswer {
  readonly status: number;
  /** Empty without `bodyBytesMax`. */
  readonly body: string;
}

/** What has arrived of a response. */
interface PartialAnswer {
  readonly status: number;
  /** Null while the headers are incomplete. Empty if there is no such header. It has one character for each byte. */
  readonly location: string | null;
  /** Null while it is incomplete. A stream of events has no end, so it counts as empty. */
  readonly body: string | null;
}

/** As in browsers. */
export const redirectsMax = 20;
const redirectStatuses = [301, 302, 303, 307, 308];
/** The allowance for headers, and for bytes read after the response. */
const extraBytesMax = 256 * 1024;
const drainMs = 1_000;

/** Sends the URL's credentials. Rejects if there is no response, with the connection's error if it has one. */
export async function httpRequest(address: string, options: HttpRequestOptions): Promise<HttpAnswer> {
  const { bodyBytesMax, followsRedirects = false } = options;
  const isRedirect = ({ status, location }: PartialAnswer) =>
    followsRedirects && redirectStatuses.includes(status) && location !== '';
  const isEnough = (answer: PartialAnswer) =>
    isRedirect(answer) ? answer.location !== null : bodyBytesMax === undefined || answer.body !== null;
  let url = new URL(address);
  let { request } = options;
  for (let redirects = 0; redirects <= redirectsMax; redirects++) {
    const answer = await getOnce(url, { ...options, request }, isEnough);
    const { status, location, body } = answer;
    if (!isRedirect(answer)) return { status, body: bodyBytesMax === undefined ? '' : (body ?? '') };
    const next = new URL(Buffer.from(location ?? '', 'latin1').toString(), url);
    if (next.origin === url.origin) {
      next.username ||= url.username;
      next.password ||= url.password;
    } else if (options.staysOnOrigin) return { status, body: '' };
    else request = undefined;
    url = next;
  }
  throw new Error(`more than ${redirectsMax} redirects`);
}

/** Connects without verifying the certificate, because the processes of a run often have self-signed ones. */
export function connectUnverified(url: URL): Socket {
  return connectTo(url, { rejectUnauthorized: false });
}

function connectTo({ protocol, hostname, port }: URL, tls = {}): Socket {
  const host = hostname.replace(/^\[|\]$/g, '');
  if (protocol === 'http:') return createConnection({ host, port: Number(port || 80) });
  if (protocol !== 'https:') throw new Error(`unsupported protocol ${protocol} (expected http: or https:)`);
  const { connect } = process.getBuiltinModule('node:tls'); // plain connections do not pay for loading it
  return connect({ host, port: Number(port || 443), ...(isIP(host) === 0 && { servername: host }), ...tls });
}

function getOnce(
  url: URL,
  options: HttpRequestOptions,
  isEnough: (answer: PartialAnswer) => boolean,
): Promise<PartialAnswer> {
  const { signal, bodyBytesMax, connect = connectTo } = options;
  signal.throwIfAborted();
  const request = requestFor(url, options.request ?? { method: 'GET', headers: {}, body: '' });
  const socket = connect(url);
  const abort = () => socket.destroy(signal.reason);
  signal.addEventListener('abort', abort);
  return new Promise<PartialAnswer>((resolve, reject) => {
    let answer: PartialAnswer | null = null;
    const body: Buffer[] = [];
    let bodyBytes = 0;
    const learn = (news: PartialAnswer): void => {
      answer = news;
      if (!isEnough(news)) return;
      parser.close();
      resolve(news);
    };
    const end = (): void => {
      if (answer !== null) learn({ ...answer, body: Buffer.concat(body).toString() });
    };
    const listener: Http1Listener = {
      head({ status, headers }) {
        const isEndless = /^text\/event-stream\b/i.test(headers.get('content-type') ?? '');
        learn({ status, location: headers.get('location') ?? '', body: isEndless ? '' : null });
      },
      body(bytes, from, to) {
        bodyBytes += to - from;
        if (bodyBytes > (bodyBytesMax ?? 0)) throw new Error(`the response is longer than ${bodyBytesMax} bytes`);
        body.push(bytes.subarray(from, to));
      },
      end,
    };
    const parser = new Http1Parser('response', listener, extraBytesMax);
    socket.on('data', (chunk: Buffer) => {
      try {
        parser.push(chunk);
        if (parser.earlyStatus !== null) learn({ status: parser.earlyStatus, location: null, body: null });
      } catch (problem) {
        reject(
          problem instanceof Http1Error ? new Error(`no HTTP response from ${url.host}: ${problem.message}`) : problem,
        );
        socket.destroy();
      }
    });
    socket.on('end', () => {
      if (parser.mayEnd) end();
      else if (answer !== null) reject(new Error(`truncated response from ${url.host}`));
    });
    socket.on('error', reject);
    // Node's own client uses this code for a connection that closes without a response.
    socket.on('close', () =>
      reject(
        Object.assign(new Error(`no HTTP response from ${url.host}`), socket.bytesRead === 0 && { code: 'ECONNRESET' }),
      ),
    );
    socket.write(request);
  }).finally(() => {
    signal.removeEventListener('abort', abort);
    if (!socket.destroyed) drain(socket);
  });
}

function requestFor(
  { pathname, search, host, username, password }: URL,
  { method, headers, body }: RequestContent,
): string {
  const user = Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString('base64');
  const fields = Object.entries({
    Host: host,
    ...((username !== '' || password !== '') && { Authorization: `Basic ${user}` }),
    'User-Agent': 'clusterctl',
    Accept: '*/*',
    ...headers,
    ...((method !== 'GET' || body !== '') && { 'Content-Length': String(Buffer.byteLength(body)) }),
    Connection: 'close',
  });
  const lines = new Map(
    fields.map(([name, value]) => [name.toLowerCase(), `${name}: ${value.replace(/[\r\n]/g, ' ')}\r\n`]),
  );
  return `${method} ${pathname}${search} HTTP/1.1\r\n${[...lines.values()].join('')}\r\n${body}`;
}

/** Drains the response briefly in the background, because some servers log an error if they cannot send it. */
function drain(socket: Socket): void {
  const bytesMax = socket.bytesRead + extraBytesMax;
  const timer = setTimeout(() => socket.destroy(), drainMs).unref();
  socket.unref().once('close', () => clearTimeout(timer));
  socket.removeAllListeners('data').on('data', () => socket.bytesRead > bytesMax && socket.destroy());
}
