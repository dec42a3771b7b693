import { expect, it } from 'vitest';
import type { FaultFacts, FaultLink, Observation } from '../../../src/supervisor/observe/model.ts';
import { linksView } from '../../../src/ui/view-model/links.ts';
import { calm, links } from '../observations.ts';

it('shows how long an answer takes while a fault delays it', () => {
  const delay: FaultFacts = {
    id: 'f1',
    type: 'delay',
    delayMs: 2_000,
    command: 'delay 2s±100ms --member etcd3',
    text: 'all links of etcd3 are slow',
    targets: ['etcd3'],
    links: [],
    injectedMs: calm.atMs,
    effectiveMs: calm.atMs,
    healsMs: null,
  };
  const late = links((from, to) => (from === 'etcd3' || to === 'etcd3' ? { faults: ['f1'] } : {}));
  const { lines } = linksView({ ...calm, links: late, faults: [delay] }, { width: 80, height: 8 });
  const rows = lines.map((line) =>
    line
      .map((one) => one.text)
      .join('')
      .replace(/ +/g, ' ')
      .trim(),
  );
  expect(rows[1]).toBe('etcd1 · ● 0.5ms ● 4.0s ~f1');
  expect(rows[3]).toBe('etcd3 ● 4.0s ~f1 ● 4.0s ~f1 ·');
});

it('shows who calls whom through the relay, also without members, and says how many callers do not fit', () => {
  const calls = [
    { caller: 'web', server: 'db', connections: 2 },
    { caller: 'worker', server: 'db', connections: 1 },
    { caller: 'web', server: 'cache', connections: 0 },
    { caller: 'cron', server: 'db', connections: 1 },
  ];
  const cut: FaultFacts = {
    ...{ id: 'f1', type: 'partition', delayMs: null, command: '', text: 'cut', targets: [] },
    ...{ injectedMs: calm.atMs, effectiveMs: null, healsMs: null },
    links: [{ from: 'db', to: 'web', cut: true, loss: 0, delayMs: 0 }],
  };
  const { lines } = linksView({ ...calm, processes: [], calls, faults: [cut] }, { width: 80, height: 3 });
  expect(lines.map((line) => line.map((one) => one.text).join(''))).toEqual([
    'web →  db ×2 ≠f1  cache ×0',
    '2 callers not shown',
    expect.stringMatching(/^≠f1 cut/),
  ]);
});

it('shows on which member a client has its watch and its lock', () => {
  const calls = [
    { caller: 'web', server: 'etcd1', connections: 1 },
    { caller: 'web', server: 'etcd2', connections: 1, holds: ['lock', 'watch'] as const },
  ];
  const { lines } = linksView({ ...calm, calls }, { width: 80, height: 5 });
  expect(lines[4]?.map((one) => one.text).join('')).toBe('web →  etcd1 ×1  etcd2 ×1 (lock, watch)');
});

it.each<[string, Partial<FaultFacts>, Partial<FaultLink>, string, string]>([
  ['a cut', {}, {}, 'etcd1 · ≠ cut by f1 ● 0.6ms', 'etcd2 ● · ● 1.6ms'],
  ['a cut of votes', {}, { messages: ['MsgVote'] }, 'etcd1 · ● 0.5ms ≠f1 ● 0.6ms', 'etcd2 ● 1.4ms · ● 1.6ms'],
  ['a flapping cut', { isFlapping: true }, {}, 'etcd1 · ● 0.5ms ≠f1 ● 0.6ms', 'etcd2 ● 1.4ms · ● 1.6ms'],
])('shows a round trip across %s only if messages still pass', (_, ofFault, ofLink, ...expected) => {
  const cut: FaultFacts = {
    ...{ id: 'f1', type: 'partition', delayMs: null, command: '', text: 'cut', targets: [] },
    ...{ injectedMs: calm.atMs, effectiveMs: null, healsMs: null, ...ofFault },
    links: [{ from: 'etcd1', to: 'etcd2', cut: true, loss: 0, delayMs: 0, ...ofLink }],
  };
  const touched = links((from, to) => (from === 'etcd1' && to === 'etcd2' ? { faults: ['f1'] } : {}));
  expect(rowsOf({ ...calm, links: touched, faults: [cut] }).slice(1, 3)).toEqual(expected);
});

it('shows no healthy link to or from a paused member', () => {
  const processes = calm.processes.map((one) => (one.name === 'etcd1' ? { ...one, state: 'paused' as const } : one));
  expect(rowsOf({ ...calm, processes }).slice(1, 3)).toEqual(['etcd1 · paused paused', 'etcd2 paused · ● 1.6ms']);
});

function rowsOf(observation: Observation): readonly string[] {
  const { lines } = linksView(observation, { width: 80, height: 8 });
  return lines.map((line) =>
    line
      .map(({ text }) => text)
      .join('')
      .replace(/ +/g, ' ')
      .trim(),
  );
}
