/** Which links of the relay the words of a fault mean, and what the relay refuses. */
import { expect, it } from 'vitest';
import type { LiveParticipant } from '../../../src/faults/model/live-state.ts';
import { parseFault } from '../../../src/faults/planning/parse.ts';
import { planFault } from '../../../src/faults/planning/plan.ts';
import { isInjection } from '../../../src/faults/table.ts';
import { liveMember, liveProcess } from '../../support/faults/participants.ts';

const members = ['etcd1', 'etcd2'];
const view = (name: string, servers: string[], more: Partial<LiveParticipant> = {}) =>
  liveProcess(name, { relay: { servers, used: [] }, ...more });
const member = (name: string) => liveMember(name, { role: name === 'etcd1' ? 'leader' : 'follower' });
const { process: _, ...client } = view('client', members);
const views = [
  ...members.map((name) => view(name, [], member(name))),
  view('web.1', [], { entry: 'web', relay: { servers: [...members, 'db'], used: ['db', 'etcd2', 'etcd1'] } }),
  view('web.2', [...members, 'db'], { entry: 'web' }),
  view('db', members),
  client,
];

function planned(words: string): string {
  const command = parseFault(words.split(' '));
  if (!command.ok) return command.error;
  if (!isInjection(command.value)) throw new Error(`${words} is no fault`);
  const plan = planFault(command.value, views, { below: () => 0 });
  if (!plan.ok) return plan.error;
  const { targets, links = [] } = plan.value;
  return `${targets}: ${links.map(({ from, to }) => `${from}>${to}`).join(' ')}`;
}

it.each([
  ['partition --link web.1=etcd', 'web.1: web.1>etcd1 etcd1>web.1 web.1>etcd2 etcd2>web.1'],
  ['delay 1s --link db>web', 'db,web.1,web.2: db>web.1 db>web.2'],
  ['rate 1K --link db>leader', 'db: db>etcd1'],
  ['partition --link client>leader', 'client: client>etcd1'],
  ['partition --isolate web.2', 'web.2: web.2>etcd1 web.2>etcd2 web.2>db etcd1>web.2 etcd2>web.2 db>web.2'],
  ['partition --isolate etcd1', 'etcd1: etcd1>etcd2 etcd2>etcd1'],
  ['pause used-by:web.1', 'etcd2: '],
  ['stale-primary --member web.2', 'web.2,db: web.2>db db>web.2'],
])('%s hits %s', (words, expected) => {
  expect(planned(words)).toBe(expected);
});

it.each([
  ['loss 5% --member db', /^loss needs Raft messages/],
  ['delay 1s --member db --messages MsgApp', /^--messages needs Raft messages/],
  ['partition --isolate etcd1 --mode refuse', /use partition --mode reset$/],
  ['partition --link client=db', /^client and db have no link/],
  ['partition --isolate etcd', /^etcd means several members/],
  ['rate 1K', /works only on links through the relay/],
  ['stale-primary --link web.1=etcd', /only on PostgreSQL, MySQL and Redis, not on etcd/],
  ['stale-primary db', /name the links, as in --link web=db or --member db/],
  ['cut-after 0 --member etcd1', /works only on links through the relay/],
  ['rate 0 --member db', /invalid rate 0/],
  ['kill client', /^there is no process client/],
  ['pause used-by:db', /^db has no open connection to a member/],
])('%s is refused', (words, reason) => {
  expect(planned(words)).toMatch(reason);
});

function planOf(words: string, among: readonly LiveParticipant[] = views) {
  const command = parseFault(words.split(' '));
  if (!command.ok || !isInjection(command.value)) throw new Error(`${words} is no fault`);
  return planFault(command.value, among, { below: () => 0 });
}

it.each([
  ['', ['hold', 'drop']],
  [' --mode hold', ['hold', 'hold']],
  [' --mode drop', ['drop', 'drop']],
])('partition%s treats Raft messages and packets as %s', (flag, modes) => {
  expect(planOf(`partition --link etcd1>etcd2,db>etcd1${flag}`)).toMatchObject({
    value: { links: modes.map((mode) => ({ mode })) },
  });
});

it('reports when used-by: has to choose among several members', () => {
  const doubt = expect.stringContaining('web.1 uses several members (etcd2, etcd1)');
  expect(planOf('pause used-by:web.1')).toMatchObject({ value: { text: doubt, doubt } });
  const loyal = view('app', [], { relay: { servers: members, used: ['db', 'etcd1'] } });
  expect(planOf('pause used-by:app', [...views, loyal])).toMatchObject({
    value: { text: 'etcd1 is paused (SIGSTOP)' },
  });
});

const tapped = (name: string, more: Partial<LiveParticipant> = {}) =>
  view(name, [], { ...more, relay: { servers: ['etcd1', 'etcd2', 'web', 'db'], used: [], isTapped: true } });
const realMembers = members.map((name) => tapped(name, member(name)));
const bundledMembers = views.slice(0, 2);

/** Shows a link of the relay as `a~b`, and any other as `a>b`. */
function routes(words: string, among: readonly LiveParticipant[]): string {
  const plan = planOf(words, among);
  if (!plan.ok) return plan.error;
  return (plan.value.links ?? []).map(({ from, to, isRelayed }) => `${from}${isRelayed ? '~' : '>'}${to}`).join(' ');
}

it.each([
  ['partition --isolate leader', [...realMembers, tapped('web')], 'etcd1~etcd2 etcd2~etcd1'],
  ['partition --isolate leader', [...realMembers.slice(0, 1), ...bundledMembers.slice(1)], 'etcd1>etcd2 etcd2>etcd1'],
  ['partition --halves web,etcd1', [...bundledMembers, tapped('web')], 'etcd1>etcd2 etcd2>etcd1 web~etcd2 etcd2~web'],
  ['delay 1s', [tapped('web'), tapped('db')], 'web~db db~web'],
  ['delay 1s', [view('web', []), view('db', [])], expect.stringContaining('no link through the relay')],
])('assigns %s to the relay if no other backend supports the link (%#)', (words, among, expected) => {
  expect(routes(words, among)).toEqual(expected);
});
