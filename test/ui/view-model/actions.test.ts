import { describe, expect, it } from 'vitest';
import { remoteWords } from '../../../src/cli/commands/run.ts';
import { parseFault } from '../../../src/faults/planning/parse.ts';
import type { ProcessFacts } from '../../../src/supervisor/observe/model.ts';
import {
  type ActionBinding,
  allChoices,
  type Choice,
  intentOf,
  leaderOf,
  leadersOf,
} from '../../../src/ui/view-model/actions.ts';
import { calm, facts, leaderCutOff, leaderKilled, member, nothingRuns } from '../observations.ts';

const moments = [calm, leaderKilled, leaderCutOff];
const bindings: readonly ActionBinding[] = [
  'kill',
  'kill-leader',
  'pause',
  'partition',
  'delay',
  'loss',
  'disk',
  'move-leader',
  'heal',
  'heal-all',
  'undo',
  'stop',
  'restart',
];

/** Yields every choice that the keys and the palette can lead to. */
function* everything(): Generator<Choice> {
  for (const observation of moments) {
    yield* allChoices(observation);
    for (const process of observation.processes) {
      for (const binding of bindings) {
        const intent = intentOf(binding, process, observation);
        if (intent.type === 'do') yield intent.choice;
        if (intent.type === 'choose') yield* intent.choices;
      }
    }
  }
}

describe('whatever can be done', () => {
  it('is a command line that the command understands', () => {
    for (const { action } of everything()) {
      const [verb, ...rest] = action.words;
      if (verb === 'fault') expect(parseFault(rest)).toEqual({ ok: true, value: action.fault });
      else if (verb === 'stop') expect(rest).toHaveLength(1);
      else {
        expect(verb).toBe('run');
        expect(remoteWords).toContain(rest[0]);
      }
    }
  });

  it('asks first if it concerns all processes at once, or cannot be undone', () => {
    const asking = [...everything()].filter((one) => one.question !== null).map((one) => one.action.words.join(' '));
    expect([...new Set(asking)].sort()).toEqual([
      'fault compact',
      'fault kill web',
      ...['remove', 'replace'].flatMap((verb) => [1, 2, 3].map((member) => `fault ${verb} etcd${member}`)),
      'run restart-all',
      'run stop-all',
    ]);
  });

  it('has each command once in the palette', () => {
    for (const observation of moments) {
      const lines = allChoices(observation).map((one) => one.action.words.join(' '));
      expect(lines).toEqual([...new Set(lines)]);
    }
  });

  it('is little where nothing runs', () => {
    expect(allChoices(nothingRuns).map((one) => one.label)).not.toContain('Kill the leader');
  });
});

describe('the leader', () => {
  it('is the one of the highest term, if an old one has not heard yet', () => {
    const old = facts(0, { member: member(0, { role: 'leader', term: 3 }) });
    const fresh = facts(1, { member: member(1, { role: 'leader', term: 4 }) });
    expect(leaderOf({ processes: [old, fresh] })).toBe('etcd2');
    expect(leaderOf({ processes: [fresh, old] })).toBe('etcd2');
  });

  it('is one of each cluster', () => {
    const other = facts(1, { name: 'other', member: member(1, { role: 'leader', term: 9, clusterId: 'c2' }) });
    const first = facts(0, { member: member(0, { role: 'leader' }) });
    expect(leadersOf({ processes: [first, other] })).toEqual(['etcd1', 'other']);
  });

  it('is nobody who is down or paused', () => {
    const gone = facts(0, { state: 'paused', member: member(0, { role: 'leader' }) });
    expect(leaderOf({ processes: [gone, facts(1)] })).toBeNull();
  });
});

describe('the menu of partitions', () => {
  const labels = (observation: typeof calm, at: number) => {
    const intent = intentOf('partition', observation.processes[at] ?? null, observation);
    return intent.type === 'choose' ? intent.choices.map(({ label }) => label.replace(/etcd\d/g, 'NAME')) : [];
  };

  it('has the same numbers whoever is selected', () => {
    expect(labels(calm, 0).slice(0, 2)).toEqual(['Isolate NAME', 'Isolate the leader']);
    for (const at of [1, 2]) expect(labels(calm, at)).toEqual(labels(calm, 0));
  });

  it('offers a ring only to more than three members, as does the palette', () => {
    const more = calm.processes.slice(1, 2).map((one) => ({ ...one, name: 'etcd4' }));
    const four = { ...calm, processes: [...calm.processes, ...more] };
    const rings = (one: typeof calm) =>
      [...labels(one, 0), ...allChoices(one).map(({ label }) => label)].filter((label) => label.startsWith('A ring'));
    expect([rings(calm).length, rings(four).length]).toEqual([0, 2]);
  });
});

it('offers only the faults that have commands if the cluster runs elsewhere', () => {
  const processes = calm.processes.map((one) => ({ ...one, pid: null, remote: { faults: ['kill', 'stop'] } }));
  const now = { ...calm, processes };
  expect(new Set(allChoices(now).map(({ action }) => action.words.slice(0, 2).join(' ')))).toEqual(
    new Set(['fault kill', 'fault stop']),
  );
  const [first = null] = processes;
  expect(intentOf('stop', first, now)).toMatchObject({ choice: { action: { words: ['fault', 'stop', first?.name] } } });
  expect(intentOf('pause', first, now)).toMatchObject({ type: 'nothing' });
});

it('offers disk faults and a power failure for a process with a data folder', () => {
  const intent = intentOf('disk', facts(3, { name: 'db', hasData: true }), calm);
  const commands = intent.type === 'choose' ? intent.choices.map(({ action }) => action.words.join(' ')) : [];
  expect(commands).toEqual(expect.arrayContaining(['fault disk --full db', 'fault kill db --lose-unsynced']));
});

it('offers the changes of a declared cluster only if it has commands for them', () => {
  const offered = (commands: Pick<ProcessFacts, 'changesMembers' | 'movesLeader'>) => {
    const processes = [0, 1, 2].map((at) =>
      facts(at, {
        name: `n${at}`,
        member: member(at, { source: 'http', clusterId: 'kv', role: at === 0 ? 'leader' : 'follower' }),
        ...commands,
      }),
    );
    const clusters = [{ name: 'kv', leader: 'n0', rivals: [] }];
    const lines = allChoices({ ...calm, processes, clusters }).map(({ action }) => action.words.join(' '));
    return lines.filter((line) => /^fault (?:remove|replace|move-leader) n1$/.test(line));
  };
  expect(offered({})).toEqual([]);
  expect(offered({ movesLeader: true })).toEqual(['fault move-leader n1']);
  expect(offered({ changesMembers: true })).toEqual(['fault remove n1', 'fault replace n1']);
});
