import { expect, it, onTestFinished } from 'vitest';
import type { RolePatterns } from '../../../src/supervisor/config/clusters.ts';
import type { RoleSample } from '../../../src/supervisor/observe/claims.ts';
import { DeclaredMember } from '../../../src/supervisor/observe/declared-member.ts';
import type { ProcessSpec } from '../../../src/supervisor/process/spec.ts';

const patterns: RolePatterns = {
  leader: 'leads(?: (?<term>\\d+))?(?: at (?<commit>\\d+))?',
  candidate: 'runs in (?<term>\\d+)',
  follower: null,
};

function logged(lines: string, changes: Partial<RolePatterns> = {}) {
  const samples: RoleSample[] = [];
  const listener = { onFacts() {}, onSilent() {}, onSample: (sample: RoleSample) => void samples.push(sample) };
  const member = new DeclaredMember(
    'a',
    { cluster: 'kv', question: null, patterns: { ...patterns, ...changes } },
    listener,
  );
  member.started({} as ProcessSpec);
  onTestFinished(() => member.exited());
  member.readLog(Buffer.from(`${lines.replaceAll(', ', '\n')}\n`));
  return { member, sample: samples.at(-1) };
}

it.each([
  ['runs in 3, leads', 3, true],
  ['runs in 3, leads 4', 4, undefined],
  ['leads', null, undefined],
])('after "%s", the leader has the term %s, unconfirmed: %s', (lines, term, isTermUnconfirmed) => {
  const { sample } = logged(lines);
  expect([sample?.leads, sample?.term, sample?.isTermUnconfirmed]).toEqual([true, term, isTermUnconfirmed]);
});

it.each([
  ['leads 2', 'leads 3', null, 'follower'],
  ['leads 3', 'leads 3', null, 'leader'],
  ['runs in 3', 'leads 3', null, 'follower'],
  ['runs in 4', 'leads 3', null, 'candidate'],
  ['leads 2', 'leads 3', 'follows', 'leader'],
])('a member that %s, beside one that %s, with the pattern %s for followers, is %s', (own, other, follower, role) => {
  const { member } = logged(own, { follower });
  member.yieldTo(logged(other).member.facts);
  expect(member.facts.role).toBe(role);
});

it('keeps the commit index that a pattern has captured', () => {
  expect(logged('leads 2 at 17, runs in 3').member.facts).toMatchObject({ hasCommit: true, raftIndex: 17 });
});
