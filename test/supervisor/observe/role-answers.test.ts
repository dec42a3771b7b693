import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { RolePatterns, RoleQuery } from '../../../src/supervisor/config/clusters.ts';
import { answerBytesMax, askRole } from '../../../src/supervisor/observe/ask-role.ts';
import { answerReader, lineReader } from '../../../src/supervisor/observe/role-answers.ts';

const patterns: RolePatterns = { leader: 'leader(?: (?<term>\\d+))?|true', candidate: null, follower: null };

function read(answer: string, changes: Partial<RolePatterns & RoleQuery> = {}) {
  const output = answerReader({ path: null, termPath: null, ...changes }, { ...patterns, ...changes })(answer);
  return output.ok ? [output.value.role, output.value.term, output.value.problem] : output.error;
}

describe('a role response', () => {
  it.each([
    ['x\r\nleader 7\r\n', {}, ['leader', 7, null]],
    ['no leader', {}, ['follower', null, null]],
    ['\n', {}, [null, null, 'the answer is empty']],
    ['loading', { follower: 'replica' }, [null, null, 'no pattern matches "loading"']],
    ['{"a":[{"is":true}],"t":"3"}', { path: 'a.0.is', termPath: 't' }, ['leader', 3, null]],
    ['{"a":{}}', { path: 'a.constructor' }, [null, null, 'the response has no value at a.constructor']],
    [
      '{"a":true,"t":9007199254740993}',
      { path: 'a', termPath: 't' },
      ['leader', null, 'the response has no term at t'],
    ],
    ['{"a":true}', { path: 'a', commitPath: 'c' }, ['leader', null, 'the response has no commit index at c']],
    ['<html>', { path: 'a' }, 'the response is not JSON: "<html>"'],
  ])('%j with %j', (answer, changes, expected) => expect(read(answer, changes)).toEqual(expected));

  it('is unusable if a pattern times out', () => {
    expect(read(`${'a'.repeat(50)}b`, { leader: '(a+)+' })).toMatch('takes too long');
  });
});

it('finds the roles in a log, in order', () => {
  const found = lineReader({ ...patterns, follower: 'steps down' })(['I am leader 2 now', 'hello', 'it steps down']);
  expect(found).toMatchObject([{ value: { role: 'leader', term: 2 } }, { value: { role: 'follower' } }]);
});

describe('a role request', () => {
  async function ask(
    type: RoleQuery['type'],
    text: string,
    changes: Partial<Pick<RoleQuery, 'path' | 'timeoutMs'>> = {},
  ) {
    const check = type === 'exec' ? { type, command: text } : { type, url: text, status: 200 };
    const question = { ...check, path: null, termPath: null, intervalMs: 0, timeoutMs: 15_000, ...changes };
    const answer = await askRole(question, { cwd: '/', env: process.env }, new AbortController().signal);
    return answer.ok ? answer.value : `failed: ${answer.error}`;
  }

  it('by a command fails with its reason', async () => {
    expect(await ask('exec', 'echo leader; echo refused >&2; exit 3')).toBe(
      'failed: the command exited with code 3: "refused"',
    );
    expect(await ask('exec', 'sleep 100', { timeoutMs: 20 })).toBe('failed: not done within 20 ms');
    expect(await ask('exec', `head -c ${answerBytesMax} /dev/zero`)).toHaveLength(answerBytesMax);
    expect(await ask('exec', `head -c ${answerBytesMax + 1} /dev/zero`)).toMatch('failed: the output is longer');
  });

  it('over HTTP follows a redirect, but not to another member', async () => {
    const server = createServer(({ url, socket }, response) => {
      const location = url === '/own' ? '/role' : `http://localhost:${socket.localPort}/role`;
      response.writeHead(url === '/role' ? 200 : 307, { location }).end('leader');
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const url = `http://127.0.0.1:${Object(server.address()).port}`;
    expect(await ask('http', `${url}/own`)).toBe('leader');
    expect(await ask('http', `${url}/other`)).toBe(`failed: ${url}/other answers 307`);
  });

  it('over HTTP accepts a 503 only if the response is JSON and a path is configured', async () => {
    const server = createServer(({ url = '' }, response) => response.writeHead(Number(url.slice(1))).end('{}'));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const url = `http://127.0.0.1:${Object(server.address()).port}`;
    expect(await ask('http', `${url}/200`)).toBe('{}');
    expect(await ask('http', `${url}/503`, { path: 'role' })).toBe('{}');
    expect(await ask('http', `${url}/503`)).toBe(`failed: ${url}/503 answers 503`);
    expect(await ask('http', `${url}/404`, { path: 'role' })).toBe(`failed: ${url}/404 answers 404`);
  });
});

it.each([
  ['Version: 3.9\nMode: leader\nNodes: 5', 'Mode: leader'],
  ['master', 'master'],
  ['leader', undefined],
])('of the response %j, the unmatched part is %j', (response, unmatched) => {
  const reading = answerReader({ path: null, termPath: null }, patterns)(response);
  expect(reading.ok && reading.value.unmatched).toBe(unmatched);
});
