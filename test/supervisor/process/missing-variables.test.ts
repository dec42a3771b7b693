import { expect, it } from 'vitest';
import type { ProcessStatus } from '../../../src/base/system/api.ts';
import { missingIn } from '../../../src/supervisor/process/missing-variables.ts';

/** The first environment is that of process 10, and the others are those of its children. */
it.each<[string, readonly (string | null)[], readonly string[], string?]>([
  ['a program that has it', ['A=1\0V=2\0'], []],
  ['an empty environment', [''], ['V']],
  ['a program in the middle of an exec', [''], [], ''],
  ['a similar name', ['ENV=2\0A=V=2\0'], ['V']],
  ['a wrapper that withholds it', ['V=2\0', 'PWD=/\0'], ['V']],
  ['one of two programs that has it', ['V=2\0', '', 'V=2\0'], []],
  ['a title in place of the environment', ['*:6379\0\0\0\0'], []],
  ['an erased environment', ['\0\0\0'], []],
  ['an environment that cannot be read', ['V=2\0', null], []],
  ['a process that has exited', [], []],
])('finds the missing variables of %s', (_, environments, expected, command = 'web') => {
  const table = {
    ids: () => environments.map((_environment, at) => 10 + at),
    status: (pid: number) => ({ parentId: pid === 10 ? 1 : 10 }) as ProcessStatus,
    environment: (pid: number) => environments[pid - 10] ?? null,
  };
  expect(missingIn(table, 10, ['V'], () => ({ command }))).toEqual(expected);
});
