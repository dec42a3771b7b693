/** What an HTTP probe takes for a good answer. */

import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { historyClock } from '../../../../src/chaos/clock.ts';
import { bindProbe, type ProbeContext } from '../../../../src/chaos/runner/probes/bound-probe.ts';
import { parseScenario } from '../../../../src/chaos/scenario/parse.ts';

/** Resolves to `good`, or to what is wrong with the answer or with these keys of the probe. */
async function verdictOn(answer: (response: ServerResponse) => void, keys = '', timeoutMs = 15_000): Promise<string> {
  const parsed = parseScenario('a.yaml', `probes: { a: { http: "http://a/", ${keys} } }\nsteps: [{ wait: 1s }]`);
  if (!parsed.ok) return parsed.error.map(({ message }) => message).join();
  const [probe] = parsed.value.probes;
  if (probe?.type !== 'polled') return expect.unreachable();
  const server = createServer((_, response) => answer(response));
  onTestFinished(() => server.close().closeAllConnections());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const context: ProbeContext = {
    clock: historyClock,
    variable: () => undefined,
    expand: () => url,
    startAppending: () => expect.unreachable(),
    end: async () => {},
  };
  const { result } = await bindProbe({ ...probe, timeoutMs }, context).attempt(new AbortController().signal);
  return result.type === 'passed' ? 'good' : result.message;
}

it.each([
  ['contains: grün', 'ist grün', 'good'],
  ['contains: 1.10', 'v1.1', 'answers without "1.10": "v1.1"'],
  ['json: { db.0.up: true, error: null }', '{"db":[{"up":true}],"error":null}', 'good'],
  ['json: { n: 1 }', '{"n":"1"}', 'answers with "1" at n, expected 1'],
  ['json: { a.b: null }', '{"a":null}', 'answers without a value at a.b'],
  ['json: { n: 1 }', '<html>', 'answers without JSON: "<html>"'],
  ['json: { a: { b: 1 } }', '', 'expected paths with plain values'],
  ['json: {}', '', 'expected paths with plain values'],
])('with %s, the page %s is: %s', async (keys, body, expected) => {
  expect(await verdictOn((response) => response.end(body), keys)).toContain(expected);
});

it('does not take the status for the whole answer', async () => {
  expect(await verdictOn((response) => response.write('half'), '', 200)).toBe('no answer within 0.2 s');
  expect(await verdictOn((response) => response.write('half', () => response.socket?.end()))).toMatch(
    /^truncated response/,
  );
});

it('reads a long page to its end, even if the connection stays open', async () => {
  const body = `${'x'.repeat(5_000_000)}end`;
  const answer = `HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  expect(await verdictOn((response) => response.socket?.write(answer), 'contains: end')).toBe('good');
});

it('does not wait for the end of a stream of events', async () => {
  const headers = { 'content-type': 'text/event-stream' };
  expect(await verdictOn((response) => response.writeHead(200, headers).write('data: 1\n\n'))).toBe('good');
});
