import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { messageOf, reasonOf } from '../../src/base/thrown.ts';

const refusal = (code: string, errno: number, more: object) =>
  Object.assign(new Error(`${code}: as Node says it`), { code, errno, ...more });

it('says what the system has refused without the codes of Node', () => {
  const { error } = spawnSync('/no/such/program');
  expect(messageOf(error)).toBe('/no/such/program: no such file or directory');
  expect(reasonOf(error)).toBe('no such file or directory');
  expect(messageOf(refusal('EACCES', -13, { address: '127.0.0.1', port: 80 }))).toBe('127.0.0.1:80: permission denied');
  expect(messageOf(refusal('EMFILE', -24, { address: '/a.sock', port: -1 }))).toBe(
    '/a.sock: too many open files (raise the limit with ulimit -n)',
  );
});

it('leaves all other messages as they are', () => {
  expect([new Error('no quorum'), 'text'].map(messageOf)).toEqual(['no quorum', 'text']);
});
