/** Executes the operations of a workload as HTTP requests. */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { errnoCode } from '../../../base/go/errno.ts';
import type { Result } from '../../../base/result.ts';
import { reasonOf } from '../../../base/thrown.ts';
import type { Request, Workload } from '../../history/workloads/history.ts';
import {
  filled,
  type HttpRequest,
  type HttpResponse,
  isAmbiguousRedirect,
  lacksHost,
  redirected,
  replyAfter,
  replyOf,
} from './http-messages.ts';
import { answerBytesMax, type Connection, type HttpPlan, type Reply } from './plan.ts';

export interface HttpTarget extends Pick<HttpPlan, 'requests'> {
  readonly workload: Workload;
  /** The values of all variables but those of an operation. */
  readonly variables: Readonly<Record<string, string>>;
  /** Returns the port at which this client reaches the server with that port, or why it cannot. */
  route(port: number): Result<number, string>;
}

/** Nodes that disagree about the leader may send a client in circles. */
const redirectsMax = 20;
const loopback = /^(?:localhost|127(?:\.\d+){3}|0\.0\.0\.0|\[::1\])$/;

export class HttpConnection implements Connection {
  readonly #target: HttpTarget;
  readonly #plain = new http.Agent({ keepAlive: true });
  /** The certificates of a run's processes are often made for the test. */
  readonly #secure = new https.Agent({ keepAlive: true, rejectUnauthorized: false });

  constructor(target: HttpTarget) {
    this.#target = target;
  }

  async ask(operation: Request): Promise<Reply> {
    const { workload, requests, variables, route } = this.#target;
    const first = filled(requests, operation, variables);
    if (!first.ok) return { type: 'malformed', reason: first.error };
    let request = first.value;
    let redirectStatus: number | undefined;
    for (let hops = 0; hops <= redirectsMax; hops++) {
      const { url } = request;
      if (url.hostname !== first.value.url.hostname && !loopback.test(url.hostname))
        return {
          type: 'malformed',
          reason: `a redirect leads to another machine, ${url.host}: make the nodes advertise localhost`,
        };
      const port = route(Number(url.port || (url.protocol === 'https:' ? 443 : 80)));
      if (!port.ok) return { type: 'malformed', reason: port.error };
      try {
        const response = await this.#send(request, port.value);
        const next = redirected(request, response);
        if (next === null) {
          const redirect = redirectStatus !== undefined && { redirect: { status: redirectStatus, url } };
          const exchange = { method: first.value.method, url: first.value.url, ...redirect, ...response };
          const reply = replyOf(workload, operation.type, request, response);
          return { ...replyAfter(reply, first.value, request, exchange), exchange };
        }
        if (lacksHost(response)) {
          const reason = `status ${response.status} redirects to a URL without a host: respond with 503 while no leader is known`;
          return { type: 'malformed', reason, mayFollowFault: true };
        }
        redirectStatus ??= response.status;
        if (isAmbiguousRedirect(request, response, next)) {
          const reason = `status ${response.status} turns the POST into a GET at ${next.url.host}: respond with 307`;
          return { type: 'error', reason };
        }
        request = next;
      } catch (error) {
        const isUnsent = hops === 0 && errnoCode(error) === 'ECONNREFUSED';
        return { type: isUnsent ? 'unsent' : 'disconnected', reason: `${url.host}: ${reasonOf(error)}` };
      }
    }
    return { type: 'error', reason: `more than ${redirectsMax} redirects` };
  }

  async close(): Promise<void> {
    this.#plain.destroy();
    this.#secure.destroy();
  }

  /** Never repeats a request, because the store would then see an operation twice. */
  async #send({ method, url, headers, body }: HttpRequest, port: number): Promise<HttpResponse> {
    const length = method === 'GET' && body === '' ? {} : { 'Content-Length': Buffer.byteLength(body) };
    const options = { method, port, headers: { Host: url.host, ...headers, ...length } };
    const request =
      url.protocol === 'https:'
        ? https.request(url, { ...options, agent: this.#secure })
        : http.request(url, { ...options, agent: this.#plain });
    request.on('error', () => {}).end(body); // after the headers, the response reports the error too
    const response: http.IncomingMessage = (await once(request, 'response'))[0];
    let text = '';
    for await (const chunk of response.setEncoding('utf8')) {
      text += chunk;
      if (text.length > answerBytesMax) throw new Error(`the response is longer than ${answerBytesMax} bytes`);
    }
    return { status: response.statusCode ?? 0, location: response.headers.location, body: text };
  }
}
