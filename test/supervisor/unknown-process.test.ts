import { expect, it } from 'vitest';
import { unknownProcessText } from '../../src/supervisor/unknown-process.ts';

it.each([
  ['wbe', ': did you mean web?'],
  ['all', ': without names, the command means all'],
  ['nosuch', ''],
])('the error for %s names the processes, and what may be meant', (name, advice) => {
  const processes = [
    { name: 'web.1', entry: 'web' },
    { name: 'worker', entry: 'worker' },
  ];
  expect(unknownProcessText(name, processes)).toMatch(`unknown proc: ${name} (processes: web.1, worker)${advice}`);
});
