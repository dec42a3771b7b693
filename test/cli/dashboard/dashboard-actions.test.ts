import { describe, expect, it } from 'vitest';
import { ok } from '../../../src/base/result.ts';
import { actOn } from '../../../src/cli/dashboard/dashboard-actions.ts';
import type { FaultCommand } from '../../../src/faults/table.ts';
import type { ControlRequest, ScaleRequest } from '../../../src/supervisor/control/protocol.ts';

/** Returns what the words become: a request to the supervisor, or a fault. */
async function orders(line: string, fault?: FaultCommand) {
  const requests: (ControlRequest | ScaleRequest)[] = [];
  const commands: FaultCommand[] = [];
  const supervisor = {
    execute: async (request: ControlRequest) => {
      requests.push(request);
      return ok(null);
    },
    scale: async (counts: Readonly<Record<string, number>>) => {
      requests.push({ command: 'scale', counts });
      return ok(null);
    },
  };
  const faults = {
    execute: async (command: FaultCommand) => {
      commands.push(command);
      return ok({ text: 'f1: done', faults: [] });
    },
  };
  const result = await actOn({ supervisor, faults }, { words: line.split(' '), ...(fault && { fault }) });
  return { requests, faults: commands, result };
}

describe('an action of the dashboard', () => {
  it.each([
    ['stop web', { command: 'stop', names: ['web'], keepRun: true }],
    ['run restart --tty web', { command: 'restart', names: ['web'], tty: true }],
    ['run start web', { command: 'start', names: ['web'] }],
    ['run restart etcd1', { command: 'restart', names: ['etcd1'] }],
    ['run restart-all', { command: 'restart-all', names: [] }],
    ['run restart-all --rolling', { command: 'rolling-restart', names: [] }],
    ['run stop-all', { command: 'stop-all', names: [] }],
    ['run reload', { command: 'reload', names: [] }],
  ])('%s is what the remote control would order', async (line, request) => {
    expect(await orders(line)).toEqual({ requests: [request], faults: [], result: ok('done') });
  });

  it('about faults goes to whom faults are ordered from', async () => {
    expect(await orders('fault pause leader', { type: 'pause', target: 'leader' })).toEqual({
      requests: [],
      faults: [{ type: 'pause', target: 'leader' }],
      result: ok('f1: done'),
    });
  });

  it.each(['exec ls', 'run nonsense', 'status'])('%s is refused', async (line) => {
    const { requests, faults, result } = await orders(line);
    expect([...requests, ...faults]).toEqual([]);
    expect(result).toEqual({ ok: false, error: `unknown command ${line}` });
  });
});

it('scales an entry', async () => {
  expect((await orders('scale etcd=4')).requests).toEqual([{ command: 'scale', counts: { etcd: 4 } }]);
});
