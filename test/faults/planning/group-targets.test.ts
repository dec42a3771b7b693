import { expect, it } from 'vitest';
import type { LiveParticipant } from '../../../src/faults/model/live-state.ts';
import { planFaults } from '../../../src/faults/planning/all-target.ts';
import { healthyRun } from '../../../src/faults/planning/dry-run.ts';
import { parseFault } from '../../../src/faults/planning/parse.ts';
import { isInjection } from '../../../src/faults/table.ts';
import { membersOf } from '../../chaos/runner/clusters/fake-cluster.ts';
import { liveMember, liveProcess } from '../../support/faults/participants.ts';

/** The last member of each cluster leads. */
const run = healthyRun(
  [
    ...[1, 2, 3, 4, 5].map((at) => liveMember(`etcd${at}`)),
    ...[1, 2].map((at) => ({ ...liveProcess(`pg.${at}`), entry: 'pg', cluster: 'db' })),
    ...[1, 2, 3].map((at) => ({ ...liveProcess(`web.${at}`), entry: 'web' })),
  ],
  () => [],
  9,
);

function planned(words: string, participants: readonly LiveParticipant[] = run) {
  const parsed = parseFault(words.split(' '));
  if (!parsed.ok) return parsed;
  return isInjection(parsed.value) ? planFaults(parsed.value, participants, { below: () => 0 }) : expect.unreachable();
}

function targetsOf(words: string, participants = run): string {
  const plans = planned(words, participants);
  return plans.ok ? plans.value.flatMap(({ targets }) => targets).join(' ') : plans.error;
}

it.each([
  ['kill all', 'pg.1 pg.2'],
  ['kill all:etcd', 'etcd1 etcd2 etcd3 etcd4 etcd5'],
  ['pause all:web', 'web.1 web.2 web.3'],
  ['kill minority:etcd', 'etcd3 etcd4'],
  ['kill majority:etcd', 'etcd1 etcd2 etcd5'],
  ['stop majority', 'pg.1 pg.2'],
  ['kill minority', 'a cluster of 2 has no minority, because it needs every member: use 3 or more, or name a member'],
  ['kill all:nosuch', 'there is no cluster or entry nosuch (there are: db, etcd, '],
  ['replace majority:etcd', 'replace does not accept the target majority:etcd: name one member'],
  ['rolling-restart', 'pg.1 pg.2'],
  ['rolling-restart etcd --etcd-version 3.7', 'etcd1 etcd2 etcd3 etcd4 etcd5'],
  ['rolling-restart web', 'web.1 web.2 web.3'],
  ['rolling-restart minority:web', 'web.3'],
  ['restart web.1 --env 2', 'fault restart: --env: expected KEY=VALUE'],
  ['replace etcd1 --promote-after 5s', 'fault replace: --promote-after needs --learner'],
])('%s: %s', (words, expected) => {
  expect(targetsOf(words).slice(0, expected.length + Number(!expected.includes(':')))).toBe(expected);
});

it('a minority includes the members that are down, so that the quorum stays', () => {
  const wounded = run.map((one) => (one.name === 'etcd1' ? { ...one, state: 'stopped' as const } : one));
  expect(targetsOf('pause minority:etcd', wounded)).toBe('etcd4');
});

it.each([
  ['kill leader', 'a'],
  ['kill follower', 'b'],
  ['kill minority', 'witness'],
  ['kill majority', 'a b'],
  ['kill all', 'learner1 witness a b learner2'],
  ['elect follower', 'witness a b'],
  ['elect witness', 'witness is a witness, which never leads: name another member'],
  ['elect b --voters learner1', 'learner1 is not a voter of this cluster: name another member'],
])('with learners and a witness, %s: %s', (words, expected) => {
  const members = membersOf('kv', ['learner1', 'witness', 'a', 'b', 'learner2']);
  expect(
    targetsOf(
      words,
      healthyRun(members, () => []),
    ),
  ).toBe(expected);
});

it('a process keeps a name such as majority', () => {
  expect(targetsOf('kill majority', [...run, liveProcess('majority')])).toBe('majority');
});

it('a group is one end of a link', () => {
  const plans = planned('partition --link web.1>minority:etcd');
  expect(plans.ok && plans.value.flatMap(({ links = [] }) => links.map(({ to }) => to))).toEqual(['etcd3', 'etcd4']);
});

it('the text of a restart masks the secrets among its variables', () => {
  const plans = planned('restart web.1 --env VERSION=2 --env API_TOKEN=abc --env URL=postgres://u:pw@db/x');
  expect(plans.ok && plans.value[0]?.text).toBe(
    'web.1 is restarted, with VERSION=2 API_TOKEN=*** URL=postgres://u:***@db/x',
  );
});
