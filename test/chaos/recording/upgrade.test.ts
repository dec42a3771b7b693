import { expect, it } from 'vitest';
import { exitIn, upgradeFault } from '../../../src/chaos/recording/upgrade.ts';

it.each([
  ['partition --isolate a', { cut: true, loss: 0, delayMs: 0 }],
  ['loss 100% --messages MsgApp,MsgSnap --for 1s', { cut: false, loss: 1, messages: ['MsgApp', 'MsgSnap'] }],
  ['delay 1.5s±20ms', { cut: false, loss: 0, delayMs: 1_500 }],
])('shows what %s does to the links of an early recording', (command, rule) => {
  const fault = { id: 'f1', command, links: [{ from: 'a', to: 'b' }], bitMs: 7 };
  // No other field is read.
  expect(upgradeFault(fault as unknown as Parameters<typeof upgradeFault>[0])).toMatchObject({
    links: [rule],
    effectiveMs: 7,
  });
});

it('reads how a process has ended from its text', () => {
  expect(['exited with code 3', 'terminated by SIGKILL', null].map(exitIn)).toEqual([
    { code: 3, signal: null },
    { code: null, signal: 'SIGKILL' },
    null,
  ]);
});
