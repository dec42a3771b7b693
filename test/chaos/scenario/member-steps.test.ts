import { describe, expect, it } from 'vitest';
import { formatProblem } from '../../../src/base/files/problem.ts';
import { stepReferences } from '../../../src/chaos/scenario/member-references.ts';
import { type CampaignSigns, parseMemberState, unmetState } from '../../../src/chaos/scenario/member-state.ts';
import { assignNames, withNames } from '../../../src/chaos/scenario/names.ts';
import { parseScenario } from '../../../src/chaos/scenario/parse.ts';
import { allSteps } from '../../../src/chaos/scenario/references.ts';
import { scheduleOf } from '../../../src/chaos/scenario/schedule.ts';
import type { MemberReport } from '../../../src/faults/elections/contest.ts';
import { formatFault } from '../../../src/faults/planning/parse.ts';
import type { Participant } from '../../../src/supervisor/participant.ts';
import { faultOf } from '../../support/faults/fault-words.ts';
import { liveMember } from '../../support/faults/participants.ts';
import { membersOf } from '../runner/clusters/fake-cluster.ts';

const etcd = ['e1', 'e2', 'e3'].map((name) => liveMember(name));

function problemsOf(steps: string, participants: readonly Participant[] = etcd): string {
  const parsed = parseScenario('s.yaml', `steps: [${steps}]`);
  if (!parsed.ok) return parsed.error.map(formatProblem).join('\n');
  const complaints = stepReferences(allSteps(parsed.value.steps), participants, parsed.value.load);
  return [...complaints].map(({ message }) => message).join('\n');
}

describe('steps on single members', () => {
  it.each([
    ['{ wait: 2 timeouts }', 'only a sequence measures the election timeout'],
    ['{ sequence: [{ wait: 2..1 timeouts }] }', 'a duration such as 2s'],
    ['{ sequence: [{ sequence: [{ wait: 1s }] }] }', 'a sequence cannot be part of a sequence'],
    ['{ parallel: [{ sequence: [{ wait: 1s }] }] }', 'a sequence cannot be part of'],
    ['{ wait: 1s, tries: 2 }', 'tries belongs to sequence'],
    ['{ writes: 2, within: 1s }', 'within requires a step that waits'],
    ['{ writes: 2, until: failover }', 'acknowledged or appended with writes'],
    ['{ fault: kill leader, until: elected }', 'until: elected requires a plain elect'],
    ['{ wait: e1 is boss }', 'a state such as etcd1 is leader'],
    ['{ names: { a: candidate } }', 'the roles are leader, follower, voters'],
    ['{ names: { a: follower, b: follower, c: voters } }', 'no follower is left for c in a cluster of 3'],
    ['{ wait: a is leader }, { names: { a: leader } }', 'there is no member a'],
    ['{ writes: past-snapshot }', 'past-snapshot requires a step that waits'],
    ['{ writes: 5, for: 1s }', 'for requires a step that waits'],
    ['{ writes: 5 }, { writes: 5, overwrite: true }', 'overwrite requires a workload'],
    ['{ writes: 5, padding: random }', 'padding requires load.padding'],
    ['{ writes: 5, padding: 100 }', 'expected random'],
    ['{ sequence: [{ wait: 1s }], needs: stepdown }', 'needs: expected step-down'],
    ['{ sequence: [{ wait: 1s }], needs: step-down }', 'needs has no effect without elect and until: elected'],
    ['{ reads: all, within: 1s }', 'within requires a step that waits'],
    ['{ reads: last, until: acknowledged }', 'served with reads'],
    ['{ reads: last, to: nobody }', 'there is no member nobody'],
    ['{ names: { a: leader } }, { fault: kill b }', 'there is no process b'],
    ['{ names: { a: leader } }, { fault: elect a --voters a }', 'cannot be a majority of 3'],
  ])('refuses %s', (steps, problem) => expect(problemsOf(steps)).toContain(problem));

  it('requires a single Raft, and a load that can write to the Raft', () => {
    const kv = membersOf('kv', ['x', 'y', 'z']);
    expect(problemsOf('{ wait: etcd2 is leader }', etcd.slice(1))).toContain('requires a Raft');
    expect(problemsOf('{ names: { a: leader } }', [])).toContain('requires etcd or a declared cluster');
    expect(problemsOf('{ sequence: [{ wait: 1s }] }', [...kv, ...membersOf('db', ['p'])])).toContain(
      'a single declared',
    );
    expect(problemsOf('{ writes: 1, to: x }', kv)).toContain('requires etcd without a load command, or a workload');
    expect(problemsOf('{ names: { a: leader } }, { fault: pause a }, { wait: a is in the term of y }', kv)).toBe('');
  });

  it('scales times to the election timeout, and names the times as they are written', () => {
    const text =
      'steps: [{ sequence: [{ wait: 0.5 timeouts }, { fault: kill e1, for: 2 timeouts }, { wait: e1 is up }] }]';
    const parsed = parseScenario('s.yaml', text);
    const [{ task } = expect.unreachable()] = parsed.ok ? scheduleOf(parsed.value, 1, []) : [];
    expect(task.type === 'sequence' && task.stepsAt(400)).toMatchObject([
      { text: 'wait 200ms', name: 'wait 0.5 timeouts' },
      { task: { command: { forMs: 800 } } },
      { task: { withinMs: 4_800 } },
    ]);
  });
});

describe('names', () => {
  const roles = new Map(Object.entries({ a: 'leader', b: 'follower', c: 'voters' } as const));
  const assigned = assignNames(roles, 5, 'n1', ['n2', 'n3', 'n4', 'n5']);

  it.each([
    ['partition --only a=c,b>a', ["partition --only 'n1=n3,n1=n4,n2>n1,n3=n4'"]],
    ['partition --only a=b', ['partition --only n1=n2']],
    ['elect c --voters b', ['elect n3 --voters n2,n4']],
    ['partition --halves a,c', ['partition --halves n1,n3,n4']],
    ['elect b --voters c', ['elect n2 --voters n3,n4']],
    ['kill c', ['kill n3', 'kill n4']],
    ['resume n5', ['resume n5']],
  ])('stand for a majority of five in %s', (words, commands) => {
    expect(assigned.ok && withNames(faultOf(words), assigned.value).map(formatFault)).toEqual(commands);
  });
});

describe('a state', () => {
  const standings = new Map<string, MemberReport>([
    ['old', { role: 'leader', term: 2 }],
    ['new', { role: 'leader', term: 4 }],
    ['twin', { role: 'leader', term: 4 }],
    ['idle', { role: 'follower', term: 4 }],
    ['asker', { role: 'pre-candidate', term: 3 }],
    ['hidden', { role: 'candidate', term: 3 }],
    ['down', { role: null, term: null }],
  ]);
  const check = (text: string, signs: CampaignSigns = {}) => {
    const state = parseMemberState(text);
    const unmet =
      state?.type === 'hears' || state?.type === 'installed' || state === null
        ? expect.unreachable()
        : unmetState(state, standings, (name) => [name], signs);
    return unmet === null ? 'met' : unmet.isFinal ? 'missed' : 'open';
  };

  it.each([
    ['old is leader', 'open'],
    ['old or new is leader', 'met'],
    ['twin is leader', 'met'],
    ['idle campaigns in the term of new', 'open'],
    ['asker is candidate', 'met'],
    ['down is up', 'open'],
    ['asker is not leader', 'met'],
    ['new is not leader', 'open'],
    ['old is not leader', 'open'],
    ['down is not leader', 'open'],
    ['asker is one term behind new', 'met'],
    ['asker is in the term of new', 'open'],
    ['asker campaigns in the term of new', 'met'],
    ['hidden campaigns in the term of new', 'open'],
    ['new is in the term of old', 'missed'],
    ['down is in the term of down', 'open'],
  ])('%s is %s', (text, outcome) => expect(check(text)).toBe(outcome));

  it('takes a candidate whose term has stalled for a candidate that asks for pre-votes', () => {
    expect(check('hidden campaigns in the term of new', { isStalled: true })).toBe('met');
  });

  it('takes a rising term for a campaign if candidates look like followers', () => {
    expect(check('idle campaigns in the term of new', { unseenCandidates: ['idle'] })).toBe('met');
  });
});
