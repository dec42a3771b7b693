import { expect, it } from 'vitest';
import type { MessageFacts } from '../../../src/supervisor/observe/model.ts';
import { stepLines, stepsOf } from '../../../src/ui/view-model/steps.ts';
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
