import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { DashboardStream } from '../../../src/supervisor/control/dashboard-stream.ts';
import { parseDashboardInput } from '../../../src/supervisor/control/protocol.ts';
import { applyDelta, type ObservationDelta } from '../../../src/supervisor/observe/delta.ts';
import type { Observation, RunEvent } from '../../../src/supervisor/observe/model.ts';
import { calm } from '../../ui/observations.ts';

const events = Array.from({ length: 8 }, (_, pid): RunEvent => ({ type: 'member-started', atMs: pid, name: 'a', pid }));

function openStream() {
  const state = { observation: calm, isFull: false };
  const deltas: ObservationDelta[] = [];
  const unsubscribe = vi.fn();
  const unwatch = vi.fn();
  const stream = new DashboardStream(
    {
      observer: { observation: () => state.observation, watchRaftLogs: () => () => {}, subscribe: () => unsubscribe },
      terminals: { type: () => true, resize: () => {}, watchScreen: () => unwatch },
    },
    { send: (update) => deltas.push(JSON.parse(JSON.stringify(update)).delta), isFull: () => state.isFull },
  );
  const publish = (newEvents: readonly RunEvent[], isFull = false) => {
    Object.assign(state, { observation: { ...calm, events: newEvents }, isFull });
    stream.flush();
  };
  return { stream, deltas, publish, unsubscribe, unwatch };
}

it('gives the client the same observation, however its lists change and whatever it has missed', async () => {
  const changes = fc.array(fc.tuple(fc.subarray(events), fc.boolean()));
  await fc.assert(
    fc.property(changes, fc.subarray(events), (earlier, last) => {
      const { deltas, publish } = openStream();
      for (const [list, isFull] of earlier) publish(list, isFull);
      publish(last);
      expect(deltas.reduce<Observation | null>(applyDelta, null)).toEqual({ ...calm, events: last });
      expect(deltas).toHaveLength(2 + earlier.filter(([, isFull]) => !isFull).length);
    }),
  );
});

it('sends each event once, also when old events are dropped', () => {
  const { deltas, publish } = openStream();
  publish(events.slice(0, 7));
  publish(events.slice(1));
  expect(deltas.at(-1)?.events).toEqual({ start: 1, end: 7, added: events.slice(7) });
});

it('stops observing when it is closed', () => {
  const { stream, unsubscribe, unwatch } = openStream();
  stream.take({ type: 'watch', name: 'web' });
  stream.close();
  expect(unsubscribe).toHaveBeenCalledOnce();
  expect(unwatch).toHaveBeenCalledOnce();
});

it.each([
  ['text', 'name'],
  ['{"type":"input","name":null,"text":"a"}', 'input with a name'],
  ['{"type":"resize","name":null,"columns":0,"rows":5}', 'columns'],
])('refuses the input %s', (line, error) => {
  expect(parseDashboardInput(line)).toEqual({ ok: false, error: expect.stringContaining(error) });
});
