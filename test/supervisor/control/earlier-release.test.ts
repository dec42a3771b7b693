/** A client of this release, and a supervisor that answers as 0.1.0 does. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { askTarget, type ControlTarget } from '../../../src/cli/control-target.ts';
import { askSupervisor, followSupervisor } from '../../../src/supervisor/control/client.ts';
import type { RunEvent } from '../../../src/supervisor/observe/model.ts';
import { scratchFolder } from '../../support/clusters.ts';

it.each([
  ['partition --isolate a', { cut: true, loss: 0, delayMs: 0 }],
  ['loss 100% --messages MsgApp,MsgSnap --for 1s', { cut: false, loss: 1, messages: ['MsgApp', 'MsgSnap'] }],
  ['delay 1.5s±20ms', { cut: false, loss: 0, delayMs: 1_500 }],
])('shows what %s does to the links of an earlier supervisor, and how its processes ended', async (command, rule) => {
  const fault = { id: 'f1', command, links: [{ from: 'a', to: 'b' }], bitMs: 7 };
  const [faults, event] = [[fault], { type: 'fault-injected', fault }];
  const processes = [{ ended: 'exited with code 3' }, { ended: 'terminated by SIGKILL' }, { ended: null }];
  const reply = {
    ok: true,
    status: { faults },
    fault: { faults },
    observation: { processes, faults, events: [event] },
  };
  const path = join(scratchFolder(), 'old.sock');
  const lines = `${JSON.stringify(reply)}\n${JSON.stringify({ event })}\n`;
  const server = createServer((socket) => socket.resume().end(lines)).listen(path);
  await once(server, 'listening');
  const heard: RunEvent[] = [];
  await followSupervisor(path, null, (one) => heard.push(one));
  const answer = await askSupervisor(path, { command: 'observation' });
  server.close();

  const upgraded = { links: [rule], effectiveMs: 7, bitMs: 7 };
  const exits = [{ code: 3, signal: null }, { code: null, signal: 'SIGKILL' }, null].map((exit) => ({ exit }));
  expect(heard).toMatchObject([{ fault: upgraded }]);
  expect(answer).toMatchObject({
    status: { faults: [upgraded] },
    fault: { faults: [upgraded] },
    observation: { processes: exits, faults: [upgraded], events: [{ fault: upgraded }] },
  });
});

it.each([
  ['unknown command ports', 'unknown-command'],
  ['unknown proc: web', 'unknown-process'],
  ['fault: unknown command explode', undefined],
])('gives the error "%s" of an earlier supervisor the code %s', async (error, code) => {
  const path = join(scratchFolder(), 'old.sock');
  const server = createServer((socket) => socket.resume().end(`${JSON.stringify({ ok: false, error })}\n`));
  await once(server.listen(path), 'listening');
  const reply = await askSupervisor(path, { command: 'ports' });
  server.close();
  expect(reply).toEqual({ ok: false, error, code });
});

it.each([
  ['a valid fault', { type: 'list' }, 'fault.type: expected one of kill', /^the supervisor \(process 7\) runs another/],
  ['an invalid fault', { type: 'explode' }, 'fault.type: expected one of kill', /^fault\.type: /],
  ['a fault without a target', { type: 'list' }, 'no member leads', /^no member leads$/],
])('blames the version only if the supervisor cannot parse a valid fault: %s', async (_, fault, error, expected) => {
  const address = join(scratchFolder(), 'old.sock');
  const server = createServer((socket) => socket.resume().end(`${JSON.stringify({ ok: false, error })}\n`));
  await once(server.listen(address), 'listening');
  const reply = await askTarget({ address, status: { pid: 7 } } as ControlTarget, { command: 'fault', fault });
  server.close();
  expect(reply).toMatchObject({ ok: false, error: expect.stringMatching(expected) });
});
