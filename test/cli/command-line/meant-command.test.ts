import { expect, it } from 'vitest';
import { namesIn } from '../../../src/cli/command-line/command.ts';
import { durationMs } from '../../../src/cli/command-line/flags.ts';
import { meantCommand } from '../../../src/cli/command-line/meant-command.ts';
import { commands } from '../../../src/cli/command-table.ts';

it.each([
  ['up', 'start'],
  ['up -d', 'start --detach'],
  ['down', 'stop'],
  ['ps', 'status'],
  ['heal', 'fault heal --all'],
  ['heal f1', 'fault heal f1'],
  ['kill', 'stop'],
  ['kill leader', 'fault kill leader'],
  ['partition --isolate leader', 'fault partition --isolate leader'],
  ['restart-all', 'run restart-all'],
  ['put foo bar', 'etcdctl put foo bar'],
  ['strat', 'start'],
  ['constructor', null],
])('somebody who types %s means %s', (typed, meant) => {
  expect(meantCommand(typed.split(' '), namesIn(commands))).toBe(meant);
});

it('takes days and weeks in a duration', () => {
  const hours = ['2d', '1d12h', '1.5d', '1w', '30m'].map((text) => (durationMs(text) ?? 0) / 3_600_000);
  expect(hours).toEqual([48, 36, 36, 168, 0.5]);
  expect(['d', '2days', '1.2.3d'].map(durationMs)).toEqual([null, null, null]);
});
