import { expect, it } from 'vitest';
import { parseFault } from '../../../src/faults/planning/parse.ts';
import type { Observation } from '../../../src/supervisor/observe/model.ts';
import { headerLine } from '../../../src/ui/view-model/chrome.ts';
import type { Line } from '../../../src/ui/view-model/line.ts';
import { membersView } from '../../../src/ui/view-model/members.ts';
import { queryProblem } from '../../../src/ui/view-model/palette.ts';
import { allRelayChoices, relayIntent } from '../../../src/ui/view-model/relay-actions.ts';
import { calm, facts } from '../observations.ts';

const withoutRelay: Observation = {
  ...calm,
  links: [],
  processes: [{ ...facts(3), listening: [3000, 3001, 9229].map((port) => ({ host: 'localhost', port })) }],
  services: [
    { name: 'db', address: 'localhost:5432', isUp: true, error: null },
    { name: 'cache', address: 'localhost:6379', isUp: false, error: 'connection refused' },
  ],
};
const stack: Observation = {
  ...withoutRelay,
  calls: [{ caller: 'web', server: 'db', connections: 1, protocol: 'postgres' }],
};
const textOf = (line: Line) => line.map(({ text }) => text).join('');

it('lists observed ports, and services with their state', () => {
  expect(membersView(stack, 'db', 80, 10).rows.map(textOf)).toEqual([
    expect.stringMatching(/web .* :3000 :3001 \+1/),
    expect.stringMatching(/▸ db +● service, up .* localhost:5432/),
    expect.stringMatching(/cache +✗ service, down .* localhost:6379/),
  ]);
  expect(textOf(headerLine('Procfile', stack, 'overview', 80))).toContain('1 service down');
});

it('keeps a service that is down in view on a short screen', () => {
  expect(membersView(stack, 'web', 80, 3).shown).toEqual([0, 2]);
});

it('offers every link fault of the relay, as a command that parses to the same fault', () => {
  const actions = allRelayChoices(stack).map(({ action }) => action);
  expect(new Set(actions.map(({ fault }) => fault?.type))).toEqual(
    new Set(['partition', 'delay', 'rate', 'cut-after', 'silence', 'stale-primary', 'call']),
  );
  for (const { words, fault } of actions) expect(parseFault(words.slice(1))).toEqual({ ok: true, value: fault });
});

it('offers no stale primary on a link with another protocol', () => {
  const calls = [{ caller: 'web', server: 'db', connections: 1, protocol: 'mysql' } as const];
  expect(allRelayChoices({ ...stack, calls }).map(({ action }) => action.fault?.type)).not.toContain('stale-primary');
});

it('says why a key does not work on a service', () => {
  expect(relayIntent('kill', 'db', stack)).toMatchObject({ reason: expect.stringContaining('only link faults') });
  expect(relayIntent('delay', 'db', withoutRelay)).toMatchObject({ reason: expect.stringContaining('--links') });
});

it('explains what a fault typed into the palette lacks', () => {
  expect(queryProblem('call --link "web>db" --match "insert into"')).toContain('--lose-response');
  expect(queryProblem('xyzzy')).toBe('No matching command.');
});
