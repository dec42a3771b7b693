/** Sends one request per connection. node:http or fetch would add an eighth to the supervisor's memory. */
import { createConnection, isIP, type Socket } from 'node:net';
import { type PartialAnswer, readAnswer } from './http-answer.ts';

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

/** As in browsers. */
export const redirectsMax = 20;
const redirectStatuses = [301, 302, 303, 307, 308];
/** The allowance for headers, chunk sizes, and bytes read after the response. */
const extraBytesMax = 256 * 1024;
const drainMs = 1_000;
/** To avoid quadratic time, a long response is parsed only when it has doubled, or has paused for this long. */
const quietMs = 20;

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
    if (!isRedirect(answer)) return { status, body: bodyBytesMax === undefined ? '' : utf8(body) };
    const next = new URL(utf8(location), url);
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
  let text = '';
  let parsedBytes = 0;
  let quiet: NodeJS.Timeout | undefined;
  return new Promise<PartialAnswer>((resolve, reject) => {
    const read = (isClosed: boolean) => {
      parsedBytes = text.length;
      const answer = readAnswer(text, isClosed);
      const bytes = Math.max(text.length - extraBytesMax, answer?.body?.length ?? 0);
      if (bodyBytesMax === undefined ? answer === null && text.length > extraBytesMax : bytes > bodyBytesMax)
        socket.destroy(new Error(`the response is longer than ${bodyBytesMax ?? extraBytesMax} bytes`));
      else if (answer !== null && isEnough(answer)) resolve(answer);
      else if (answer !== null && isClosed) reject(new Error(`truncated response from ${url.host}`));
    };
    socket.on('data', (chunk: Buffer) => {
      text += chunk.toString('latin1');
      clearTimeout(quiet);
      if (parsedBytes <= extraBytesMax || text.length >= 2 * parsedBytes) read(false);
      else quiet = setTimeout(read, quietMs, false);
    });
    socket.on('end', () => read(true));
    socket.on('error', reject);
    // Node's own client uses this code for a connection that closes without a response.
    socket.on('close', () =>
      reject(Object.assign(new Error(`no HTTP response from ${url.host}`), text === '' && { code: 'ECONNRESET' })),
    );
    socket.write(request);
  }).finally(() => {
    clearTimeout(quiet);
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

function utf8(bytes: string | null): string {
  return Buffer.from(bytes ?? '', 'latin1').toString();
}
