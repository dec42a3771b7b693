/** Signals reach programs that a shell has started. */
import { expect, it } from 'vitest';
import { project } from '../supervisor-project.ts';

const { write, run, processes } = project();
const program = `for (const signal of ['SIGUSR1', 'SIGUSR2']) process.on(signal, () => console.log('got', signal));
process.on('SIGTERM', () => process.stdout.write('clean\\n', () => process.exit()));
console.log('up');
setInterval(() => {}, 1000);`;

it('USR1 and USR2 reach the program of a line, and kill neither its shell nor the rest of its pipeline', async () => {
  const lines = ['node a.cjs $PORT', 'cd . && node a.cjs; true', 'node a.cjs | cat', '(node a.cjs; true) & wait'];
  write({ 'a.cjs': program, Procfile: lines.map((line, at) => `p${at}: ${line}\n`).join('') });
  const started = run('start');
  await started.seen(/(?:\| up[\s\S]*){4}/);
  for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) {
    started.child.kill(signal);
    await started.seen(new RegExp(`(?:got ${signal}[\\s\\S]*){4}`));
  }
  expect((await processes()).map(({ state }) => state)).toEqual(lines.map(() => 'running'));
});

it('exec passes signals on to the program of its line, and leaves nothing behind', async () => {
  write({ 'a.cjs': program });
  const started = run('exec', 'node a.cjs; echo rest');
  await started.seen(/up/);
  started.child.kill('SIGUSR1');
  await started.seen(/got SIGUSR1/);
  started.child.kill('SIGTERM');
  await started.seen(/clean/);
  expect((await started.ended).code).toBe(143);
});
