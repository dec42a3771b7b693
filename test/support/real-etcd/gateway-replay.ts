/**
 * Replays recorded requests to the JSON gateway, which curl made against etcd 3.6.5 (testdata/etcd/gateway-s36.json), one after another, and
 * lists every answer that differs. What a member chooses itself is translated: its ids, leases, tokens and the keys of locks. Sizes and the
 * log's indexes only have to be there. A request that is not replayed carries the reason.
 */
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { isDeepStrictEqual } from 'node:util';

interface GoldenRequest {
  /** The request's place in the recording. */
  readonly n: number;
  readonly path: string;
  /** Default: POST. */
  readonly method?: string;
  readonly skip?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly status?: number;
  readonly responseHeaders?: Readonly<Record<string, string>>;
  readonly lines?: readonly Plain[];
  readonly text?: string;
  /** Set if the stream does not end by itself. */
  readonly open?: true;
}

type Plain = { readonly [name: string]: unknown };

export interface Difference {
  readonly n: number;
  readonly path: string;
  readonly expected: unknown;
  readonly seen: unknown;
}

const goldenRequests: readonly GoldenRequest[] = JSON.parse(
  readFileSync(new URL('../../testdata/etcd/gateway-s36.json', import.meta.url), 'utf8'),
);

/** What a member chooses, by the path that first returns it. */
const chosen: Readonly<Record<string, readonly string[]>> = {
  '/v3/kv/put': ['header.cluster_id', 'header.member_id'],
  '/v3/lease/grant': ['ID'],
  '/v3/auth/authenticate': ['token'],
  '/v3/lock/lock': ['key'],
  '/v3/election/campaign': ['leader.key'],
};

/** Fields whose values depend on the time or on the files. */
const varying = new Set(['dbSize', 'dbSizeInUse', 'raftIndex', 'raftAppliedIndex', 'TTL']);

/** Replays against a member with an empty store. Returns no differences if it answers like etcd. */
export async function replayGateway(clientUrl: string): Promise<Difference[]> {
  const texts = new Map<string, string>();
  const translate = (text: string): string => {
    let translated = text;
    for (const [recorded, here] of texts) translated = translated.replaceAll(recorded, here);
    return translated;
  };
  const differences: Difference[] = [];
  for (const golden of goldenRequests) {
    if (golden.skip !== undefined) continue;
    const answer = await ask(clientUrl, golden, translate);
    // Which kind of space follows "proto:" depends on how etcd was built.
    const lines = answer.body
      .replaceAll('proto:\u00a0', 'proto: ')
      .split('\n')
      .filter((line) => line !== '');
    const seenLines = golden.lines === undefined ? [] : lines.map((line): Plain => JSON.parse(line));
    for (const name of chosen[golden.path] ?? []) {
      const [recorded, here] = [golden.lines?.[0], seenLines[0]].map((line) => valueAt(line, name));
      if (typeof recorded === 'string' && typeof here === 'string') texts.set(recorded, here);
    }
    const expected = {
      status: golden.status,
      headers: golden.responseHeaders,
      lines: comparable(golden, JSON.parse(translate(JSON.stringify(golden.lines ?? [])))),
      text: golden.text,
    };
    const seen = {
      status: answer.status,
      headers: answer.headers,
      lines: comparable(golden, seenLines),
      text: golden.text === undefined ? undefined : answer.body,
    };
    if (!isDeepStrictEqual(seen, expected)) differences.push({ n: golden.n, path: golden.path, expected, seen });
  }
  return differences;
}

function valueAt(line: unknown, name: string): unknown {
  return name.split('.').reduce((at, part) => (at as Plain | undefined)?.[part], line);
}

/** The answers of a watch and to its requests may come in any order. */
function comparable({ path, open }: GoldenRequest, lines: readonly Plain[]): readonly string[] {
  const hidden = path === '/v3/maintenance/hash' ? new Set(['hash']) : varying;
  const texts = lines.map((line) =>
    JSON.stringify(line, (name, value) => (hidden.has(name) && value !== '-1' ? 'varies' : value)),
  );
  return open === true ? texts.sort() : texts;
}

interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

/** Sends a request. Hangs up on an open stream after as many lines as were recorded. */
function ask(clientUrl: string, golden: GoldenRequest, translate: (text: string) => string): Promise<Answer> {
  const { method = 'POST', path, headers = {}, body = '', open, lines = [] } = golden;
  return new Promise((done, fail) => {
    const translated = Object.entries(headers).map(([name, value]) => [name, translate(value)]);
    const sent = { ...Object.fromEntries(translated), 'Content-Length': Buffer.byteLength(translate(body)) };
    const call = request(`${clientUrl}${path}`, { method, headers: sent, agent: false }, (response) => {
      let text = '';
      const finish = (): void => {
        const { date, connection, 'content-length': length, ...rest } = response.headers;
        const own = Object.entries(rest).filter(([name]) => !name.startsWith('access-control-'));
        done({ status: response.statusCode ?? 0, headers: Object.fromEntries(own), body: text });
        call.destroy();
      };
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        text += chunk;
        if (open === true && text.split('\n').length > lines.length) finish();
      });
      response.on('end', finish);
      response.on('error', fail);
    });
    call.on('error', fail);
    call.end(translate(body));
  });
}
