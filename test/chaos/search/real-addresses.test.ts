/** What a search does with a declared cluster in a run without the tap. */
import { expect, it } from 'vitest';
import { choicesOf } from '../../../src/chaos/phases/faults/choices.ts';
import { gapsOf, reachBlockers } from '../../../src/chaos/search/reach.ts';
import { scenarioOf } from '../phases/faults/shop.ts';
import { membersOf } from '../runner/clusters/fake-cluster.ts';
import { simulateRaftSearch } from '../verdict/simulated-raft-search.ts';

const participants = membersOf('kv', ['a', 'b', 'c']).map((member) => ({ ...member, hasRealAddresses: true as const }));
const topology = { participants, tasks: [], calls: [], processes: [] };
const exploreOf = (text: string) => scenarioOf(`load: { workload: register, client: x }\n${text}`).explore;

it('members with real addresses get kills, pauses and restarts, but no cuts', () => {
  const verbs = choicesOf(topology).flatMap(({ verb, whyUnavailable }) => (whyUnavailable === undefined ? verb : []));
  expect(verbs).toEqual(expect.arrayContaining(['kill', 'pause', 'restart']));
  expect(verbs).not.toContain('partition');
});

it('the printed except line keeps the existing patterns, and allows a pass', () => {
  const line = gapsOf(topology, exploreOf('explore: { except: [pause] }')).join('\n').split('\n').at(-1) ?? '';
  expect(line).toBe('explore: { except: ["pause", "partition kv"] }');
  expect(reachBlockers(topology, exploreOf(line))).toEqual([]);
});

it.each([
  ['{}', false],
  ['{ except: [sequence] }', false],
  ['{ only: [kill, comeback] }', false],
  ['{ except: [partition] }', true],
  ['{ only: [kill] }', true],
])('with real addresses and explore: %s, a search can pass: %s', (explore, canPass) => {
  expect(reachBlockers(topology, exploreOf(`explore: ${explore}`)).length === 0).toBe(canPass);
});

it('one run without progress under an unverified cut makes the search inconclusive', async () => {
  const report = { kind: 'progress', outcome: 'inconclusive', code: 'unverified-cut', detail: 'wrong links' } as const;
  const { outcome, summary } = await simulateRaftSearch((_, { number }) => (number === 1 ? [report] : []));
  expect(outcome).toBe('inconclusive');
  expect(summary).toContain('Incomplete: wrong links');
});
