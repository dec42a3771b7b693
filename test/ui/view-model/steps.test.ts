import { expect, it } from 'vitest';
import type { FaultFacts, MessageFacts, Observation, RunEvent } from '../../../src/supervisor/observe/model.ts';
import { stepLines, stepsAround, stepsOf } from '../../../src/ui/view-model/steps.ts';
import { freeze, initialState } from '../../../src/ui/view-model/ui-state.ts';
import { calm } from '../observations.ts';

const [from, to] = calm.processes.map(({ member }) => member?.memberId ?? '');
const message = (fields: Partial<MessageFacts>): MessageFacts => ({
  ...{
    atMs: 0,
    seen: 'sent',
    fate: null,
    type: 'MsgVoteResp',
    from: from ?? '',
    to: to ?? '',
    term: 4,
    logTerm: 0,
    index: 0,
  },
  ...{ commit: 0, reject: false, entries: 0, contextBytes: 0, silentMs: null, ...fields },
});

function textOf(...messages: MessageFacts[]): string {
  const lines = stepLines(stepsOf({ messages, events: [] }), 0, { width: 120, height: 5 }, calm, 0, () => []);
  return lines
    .flat()
    .map(({ text }) => text)
    .join('');
}

it('marks a message as held only until it has arrived', () => {
  expect(textOf(message({ fate: 'held' }))).toContain('held by a fault');
  expect(textOf(message({ fate: 'held' }), message({ seen: 'received', atMs: 80 }))).toContain(
    'my vote.  arrived after 80ms',
  );
});

it('tells the response to a deposed leader from an acknowledgement', () => {
  expect(textOf(message({ type: 'MsgAppResp' }))).toContain('I am in term 4 already.');
  expect(textOf(message({ type: 'MsgAppResp', index: 7 }))).toContain('I have everything up to entry 7.');
});

it('says that a message did not arrive only if its receiver would have reported it', () => {
  expect(textOf(message({}))).toContain('did not arrive');
  expect(textOf(message({ type: 'MsgHeartbeat' }))).not.toContain('did not arrive');
  expect(textOf(message({ atMs: calm.atMs - 10 }))).not.toContain('did not arrive');
});

it('replays the last election alone, from its fault to the first appends of its winner', () => {
  const fault = (atMs: number, type: string, target: string): RunEvent => ({
    type: 'fault-injected',
    atMs,
    fault: { id: type, type, targets: [target], links: [], injectedMs: atMs } as unknown as FaultFacts,
  });
  const cluster = 'c';
  const events: readonly RunEvent[] = [
    { type: 'leader-changed', atMs: 100, cluster, from: null, to: 'etcd3', term: 3, downtimeMs: null },
    fault(1_000, 'partition', 'etcd2'),
    { type: 'leader-lost', atMs: 9_000, cluster, from: 'etcd3', term: 3 },
    fault(9_000, 'pause', 'etcd3'),
    { type: 'leader-changed', atMs: 10_010, cluster, from: 'etcd3', to: 'etcd1', term: 4, downtimeMs: 1_010 },
    fault(12_000, 'delay', 'etcd2'),
  ];
  const messages = [
    message({ type: 'MsgPreVote', atMs: 2_000, from: to ?? '', to: from ?? '' }),
    message({ type: 'MsgVote', atMs: 10_000 }),
    message({ type: 'MsgApp', atMs: 10_012 }),
    message({ type: 'MsgApp', atMs: 10_020, index: 1 }),
    message({ type: 'MsgHeartbeat', atMs: 10_100 }),
  ];
  const newest: Observation = { ...calm, events, messages };

  const { frozen } = freeze(initialState('dark'), { newest });
  const steps = stepsAround(frozen ?? {}, newest).map((step) =>
    step.type === 'event' ? step.event.type : step.message.type,
  );
  expect(frozen).toMatchObject({ step: 0, atMs: 9_000 });
  expect(steps).toEqual(['fault-injected', 'leader-lost', 'MsgVote', 'leader-changed', 'MsgApp']);
});
