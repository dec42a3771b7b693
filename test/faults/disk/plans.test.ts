import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { choicesOf } from '../../../src/chaos/phases/faults/choices.ts';
import { planOf } from '../../../src/chaos/phases/faults/plan.ts';
import { trialWords } from '../../../src/chaos/phases/faults/trial.ts';
import { checkFaultCommand } from '../../../src/faults/planning/check-command.ts';
import { faultProblem, tracedBy } from '../../../src/faults/planning/dry-run.ts';
import { faultWords, parseFault } from '../../../src/faults/planning/parse.ts';
import { type Injection, isInjection } from '../../../src/faults/table.ts';
import type { Participant } from '../../../src/supervisor/participant.ts';
import { scenarioOf } from '../../chaos/phases/faults/shop.ts';
import { liveProcess } from '../../support/faults/participants.ts';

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
    ['kill db --before fsync', 'expected write, sync, rename, truncate, delete or any'],
    ['kill db --nth 2', '--nth needs --before'],
    ['kill db --before sync --nth 0', 'invalid --nth 0'],
    ['kill db --before sync --file /data/wal', 'relative to the data folder'],
    ['kill db --keep first', '--keep needs --lose-unsynced'],
    ['disk db --short', '--short needs --full'],
  ])('%s is invalid', (words, reason) => {
    expect(() => fault(words)).toThrow(reason);
  });

  it.each([
    'kill db --lose-unsynced --keep later --before any --file *.log --nth 2 --during stop --for 1s',
    'disk --full --short db',
  ])('%s survives being written as words and as JSON', (words) => {
    expect(faultWords(fault(words)).join(' ')).toBe(words);
    expect(checkFaultCommand(fault(words))).toEqual({ ok: true, value: fault(words) });
  });

  it.each([
    ['kill web --lose-unsynced', [web], 'needs the data folder of web'],
    ['disk db --slow 1s', [store('db', '/state/db', 'darwin')], 'needs Linux'],
    ['kill db --lose-unsynced --force', [db, store('backup', '/state/db/wal')], 'shares its data folder with backup'],
    ['kill all --lose-unsynced', [db, outside], 'add --force'],
    ['kill all --lose-unsynced', [...cluster, { ...web, cluster: 'store' }], 'needs the data folder of web'],
    ['disk outside --full', [outside], 'add --force'],
    ['kill outside --lose-unsynced --before sync', [outside], 'add --force'],
    ['kill web --before sync', [web], '--before works only on traced processes'],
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
    const choices = choicesOf({ participants, tasks: [], calls: [] });
    const { singles, pairs } = planOf(
      scenarioOf('load: false'),
      choices,
      { dependencies: [], etcds: [], probed: [] },
      seededRandom(1),
    );
    const trials = [...singles, ...pairs].map((trial) => trialWords(trial).replaceAll(/ --for \w+/g, ''));
    return new Set(trials.filter((words) => /disk|unsynced/.test(words)));
  };

  it('tries each disk fault, but only in the state folder', () => {
    expect([...diskTrials([db, web, outside])].sort()).toEqual([
      'disk db --fail EIO, meanwhile kill db --lose-unsynced',
      'disk db --fail EIO, then restart db',
      'disk db --full --short, then restart db',
      'disk db --full, then restart db',
      'disk db --slow 500ms, then restart db',
      'kill db --lose-unsynced',
    ]);
  });

  it('lets a whole cluster lose power while its syncs fail', () => {
    const pairs = [...diskTrials(cluster)].filter((words) => /disk.*unsynced/.test(words));
    expect(pairs).toEqual(['disk all --fail EIO, meanwhile kill all --lose-unsynced']);
  });
});
