import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/prng.ts';
import { candidatesOf } from '../../../src/chaos/explore/candidates.ts';
import { planOf } from '../../../src/chaos/explore/plan.ts';
import { trialWords } from '../../../src/chaos/explore/trial.ts';
import { faultProblem, tracedBy } from '../../../src/faults/dry-run.ts';
import { parseFault } from '../../../src/faults/parse.ts';
import { type Injection, isInjection } from '../../../src/faults/table.ts';
import type { Participant } from '../../../src/supervisor/participant.ts';
import { scenarioOf } from '../../chaos/explore/shop.ts';
import { liveProcess } from '../../support/participants.ts';

function store(name: string, path = `/state/${name}`, runtime: NodeJS.Platform = 'linux'): Participant {
  const data = { path, realPath: path, isInStateDir: path.startsWith('/state/') };
  return liveProcess(name, { process: { runtime, dependsOn: [], data } });
}

function fault(words: string): Injection {
  const parsed = parseFault(words.split(' '));
  if (!parsed.ok || !isInjection(parsed.value)) throw new Error(parsed.ok ? words : parsed.error);
  return parsed.value;
}

const [db, web, outside] = [store('db'), liveProcess('web'), store('outside', '/home/data')];
const cluster = ['a', 'b', 'c'].map((name) => ({ ...store(name), cluster: 'store' }));

describe('a disk fault', () => {
  it.each([
    ['kill web --lose-unsynced', [web], 'needs the data folder of web'],
    ['disk db --slow 1s', [store('db', '/state/db', 'darwin')], 'needs Linux'],
    ['kill db --lose-unsynced --force', [db, store('backup', '/state/db/wal')], 'shares its data folder with backup'],
    ['kill all --lose-unsynced', [db, outside], 'add --force'],
    ['kill all --lose-unsynced', [...cluster, { ...web, cluster: 'store' }], 'needs the data folder of web'],
    ['disk outside --full', [outside], 'add --force'],
  ])('%s is refused with the reason', (words, participants, reason) => {
    expect(faultProblem(fault(words), participants)).toContain(reason);
  });

  it.each([
    ['kill db', []],
    ['kill db --lose-unsynced', ['db']],
    ['disk outside --slow 1s', ['outside']],
    ['kill all --lose-unsynced --force', ['db', 'db2', 'outside']],
  ])('%s traces only %j', (words, names) => {
    const participants = [db, store('db2'), web, outside];
    expect(faultProblem(fault(words), participants)).toBeNull();
    expect(tracedBy(fault(words), participants).map(({ name }) => name)).toEqual(names);
  });

  it('rejects --strict without --lose-unsynced', () => {
    expect(() => fault('kill db --strict')).toThrow('--strict needs --lose-unsynced');
  });
});

describe('the search', () => {
  const diskTrials = (participants: readonly Participant[]) => {
    const candidates = candidatesOf({ participants, tasks: [], calls: [] });
    const { singles, pairs } = planOf(
      scenarioOf('load: false'),
      candidates,
      { dependencies: [], etcds: [], probed: [] },
      seededRandom(1),
    );
    const trials = [...singles, ...pairs].map((trial) => trialWords(trial).replaceAll(/ --for \w+/g, ''));
    return new Set(trials.filter((words) => /disk|unsynced/.test(words)));
  };

  it('tries each disk fault, but only in the state folder', () => {
    expect([...diskTrials([db, web, outside])].sort()).toEqual([
      'disk db --fail EIO',
      'disk db --fail EIO, meanwhile kill db --lose-unsynced',
      'disk db --full',
      'disk db --slow 500ms',
      'kill db --lose-unsynced',
    ]);
  });

  it('lets a whole cluster lose power while its syncs fail', () => {
    const pairs = [...diskTrials(cluster)].filter((words) => /disk.*unsynced/.test(words));
    expect(pairs).toEqual(['disk all --fail EIO, meanwhile kill all --lose-unsynced']);
  });
});
