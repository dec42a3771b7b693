import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { shellWords } from '../../../src/base/shell/shell-word.ts';
import { formatMs } from '../../../src/faults/model/words.ts';
import { checkFaultCommand } from '../../../src/faults/planning/check-command.ts';
import { flagsOf, formatFault, parseFault } from '../../../src/faults/planning/parse.ts';
import { verbs } from '../../../src/faults/table.ts';
import { faultOf } from '../../support/faults/fault-words.ts';

const words = (line: string) => line.split(' ').filter((word) => word !== '');
const refused = (line: string) => {
  const command = parseFault(words(line));
  return command.ok ? 'accepted' : command.error;
};

const kill = { type: 'kill', losesUnsynced: false, tearsWal: false };
const partition = { type: 'partition', mode: null, messages: null };

describe('the arguments of a fault', () => {
  it.each([
    ['kill leader', { ...kill, target: 'leader' }],
    ['kill leader --for 5s', { ...kill, target: 'leader', forMs: 5_000 }],
    ['partition --halves --for=1m', { ...partition, partition: { type: 'halves', group: null }, forMs: 60_000 }],
    ['resume etcd1', { type: 'resume', target: 'etcd1' }],
    ['move-leader', { type: 'move-leader', to: null }],
    ['move-leader etcd2', { type: 'move-leader', to: 'etcd2' }],
    ['partition --isolate=leader', { ...partition, partition: { type: 'isolate', target: 'leader' } }],
    ['partition -isolate leader', { ...partition, partition: { type: 'isolate', target: 'leader' } }],
    ['partition --halves', { ...partition, partition: { type: 'halves', group: null } }],
    ['partition --halves a,b', { ...partition, partition: { type: 'halves', group: ['a', 'b'] } }],
    ['partition --ring --mode drop', { ...partition, mode: 'drop', partition: { type: 'ring' } }],
    ['partition --halves --mode reset', { ...partition, mode: 'reset', partition: { type: 'halves', group: null } }],
    ['partition --ring', { ...partition, partition: { type: 'ring' } }],
    [
      'partition --link a>b,c=d --link e<f',
      {
        ...partition,
        partition: {
          type: 'links',
          links: [
            { from: 'a', to: 'b', bothWays: false },
            { from: 'c', to: 'd', bothWays: true },
            { from: 'f', to: 'e', bothWays: false },
          ],
        },
      },
    ],
    [
      'partition --bridge b --messages MsgApp,MsgSnap',
      { ...partition, partition: { type: 'bridge', target: 'b' }, messages: ['MsgApp', 'MsgSnap'] },
    ],
    ['delay 50ms', { type: 'delay', links: { type: 'all' }, delayMs: 50, jitterMs: 0, messages: null }],
    [
      'delay --member a 1.5s±200ms',
      { type: 'delay', links: { type: 'member', target: 'a' }, delayMs: 1_500, jitterMs: 200, messages: null },
    ],
    ['delay 50ms+-20ms', { type: 'delay', links: { type: 'all' }, delayMs: 50, jitterMs: 20, messages: null }],
    ['loss 5%', { type: 'loss', links: { type: 'all' }, share: 0.05, messages: null }],
    ['disk leader --slow 200ms', { type: 'disk', target: 'leader', rule: { slowMs: 200, error: null, isFull: false } }],
    ['disk --fail EIO a', { type: 'disk', target: 'a', rule: { slowMs: 0, error: 'EIO', isFull: false } }],
    ['disk --full a', { type: 'disk', target: 'a', rule: { slowMs: 0, error: null, isFull: true } }],
    ['kill a --lose-unsynced --tear-wal', { ...kill, target: 'a', losesUnsynced: true, tearsWal: true }],
    ['clock --jump -1h a', { type: 'clock', target: 'a', rule: { jumpMs: -3_600_000, strobeMs: 0, rate: 1 } }],
    ['clock --strobe 1m a', { type: 'clock', target: 'a', rule: { jumpMs: 0, strobeMs: 60_000, rate: 1 } }],
    ['clock --drift -10% a', { type: 'clock', target: 'a', rule: { jumpMs: 0, strobeMs: 0, rate: 0.9 } }],
    ['damage --wal a', { type: 'damage', target: 'a', what: 'wal', isForced: false }],
    ['damage a --wipe --force', { type: 'damage', target: 'a', what: 'wipe', isForced: true }],
    ['replace a', { type: 'replace', target: 'a', isLearnerFirst: false, isForced: false }],
    ['replace leader --learner', { type: 'replace', target: 'leader', isLearnerFirst: true, isForced: false }],
    ['remove a --force', { type: 'remove', target: 'a', isForced: true }],
    ['alarm a --corrupt', { type: 'alarm', target: 'a', alarm: 'corrupt' }],
    ['compact', { type: 'compact' }],
    ['defrag a', { type: 'defrag', target: 'a' }],
    ['rolling-restart', { type: 'rolling-restart' }],
    ['rolling-restart --etcd-version 3.7', { type: 'rolling-restart', etcdVersion: '3.7' }],
    ['restart etcd1 --etcd-version 3.6', { type: 'restart', target: 'etcd1', etcdVersion: '3.6' }],
    ['elections', { type: 'elections', everyMs: 1_000 }],
    ['elections --every 2s', { type: 'elections', everyMs: 2_000 }],
    ['throttle a 20%', { type: 'throttle', target: 'a', share: 0.2 }],
    ['throttle 20% a', { type: 'throttle', target: 'a', share: 0.2 }],
    ['limit a --files', { type: 'limit', target: 'a', limit: { resource: 'files', more: 0 } }],
    ['limit a --files=5', { type: 'limit', target: 'a', limit: { resource: 'files', more: 5 } }],
    ['limit a --memory 2M', { type: 'limit', target: 'a', limit: { resource: 'memory', more: 2_097_152 } }],
    ['rotate-certificates', { type: 'rotate-certificates' }],
    [
      'replace a --new-address',
      { type: 'replace', target: 'a', isLearnerFirst: false, isForced: false, hasNewAddress: true },
    ],
    ['snapshot', { type: 'snapshot' }],
    ['restore --bump-revision 1000', { type: 'restore', bump: 1000, isForced: false }],
    ['outdate follower', { type: 'outdate', target: 'follower' }],
    ['partition --ring --flap 2s', { ...partition, partition: { type: 'ring' }, flapMs: 2_000 }],
    ['heal f1 f2 f1', { type: 'heal', ids: ['f1', 'f2'] }],
    ['heal --all', { type: 'heal', ids: 'all' }],
    ['heal all', { type: 'heal', ids: 'all' }],
    ['list', { type: 'list' }],
  ])('%s', (line, command) => expect(faultOf(line)).toEqual(command));

  it.each([
    ['', /^fault: missing command; expected one of kill, stop, restart, .*, heal, list$/],
    ['explode', /^fault: unknown command explode; expected one of kill, /],
    ['kill', /^fault kill: missing target: a process name, or leader, follower or random$/],
    ['kill a b', /^fault kill: unexpected argument b after a: expected only one$/],
    [
      'kill a --hard',
      /^fault kill: unknown flag --hard; the flags are --lose-unsynced, --tear-wal, --strict, --keep, --before, --file, --nth, --during, --force, --for$/,
    ],
    ['kill a --for soon', /^fault kill: --for soon: expected a time such as 5s or 500ms, of 24h0m0s at most$/],
    ['kill a --for 5', /^fault kill: --for 5: expected/],
    ['kill a --for -5s', /^fault kill: --for -5s: expected/],
    ['kill a --for 0s', /^fault kill: --for 0s: expected/],
    ['kill a --for 25h', /^fault kill: --for 25h: expected/],
    ['restart a --for 5s', /^fault restart: unknown flag --for; the flags are --env, --etcd-version$/],
    [
      'partition',
      /^fault partition: missing partition type; the flags are --isolate, --halves, .*--messages, --flap, --for$/,
    ],
    ['partition leader', /^fault partition: unexpected argument leader: use a flag, as in --isolate leader$/],
    ['partition --isolate', /^fault partition: --isolate needs a value$/],
    ['partition --ring=yes', /^fault partition: --ring takes no value$/],
    ['partition --ring --majority', /^fault partition: --ring and --majority are two partitions: /],
    ['partition --isolate a --isolate b', /^fault partition: --isolate is given twice$/],
    ['partition --ring --mode lose', /^fault partition: invalid --mode lose: expected hold, drop, reset or refuse$/],
    [
      'partition --link a-b',
      /^fault partition: a-b is not a link: write 'etcd1>etcd2' for one direction, etcd1=etcd2 for/,
    ],
    ['partition --link a>a', /^fault partition: a>a: a link needs two different ends$/],
    ['partition --ring --messages app', /^fault partition: --messages takes types of Raft messages such as MsgApp/],
    ['delay', /^fault delay: missing duration, as in 50ms or 50ms±20ms$/],
    ['delay soon', /^fault delay: invalid delay soon: expected a duration such as 50ms or 50ms±20ms, of 1m0s at most$/],
    ['delay 2m', /^fault delay: invalid delay 2m: expected a duration such as/],
    ['delay 0s', /^fault delay: invalid delay 0s: expected a duration such as/],
    ['delay 10ms±20ms', /^fault delay: 10ms±20ms: the jitter must not exceed the delay$/],
    ['delay 10ms --member a --link a=b', /^fault delay: --link and --member cannot be used together$/],
    ['loss 0%', /^fault loss: invalid loss rate 0%: expected a percentage such as 5%$/],
    ['loss 101%', /^fault loss: invalid loss rate 101%/],
    ['disk a', /^fault disk: missing flag: expected --slow 200ms, --fail EIO or --full$/],
    ['disk a --slow never', /^fault disk: --slow never: expected a time such as 200ms/],
    ['disk a --fail EPERM', /^fault disk: --fail EPERM: expected one of EIO, ENOSPC, EDQUOT, EROFS$/],
    ['disk --slow 1s', /^fault disk: missing process name/],
    ['partition --ring --flap 1ms', /^fault partition: --flap 1ms: expected a time/],
    ['clock a', /^fault clock: missing flag: expected --jump 1h, --strobe 1h or --drift 10%$/],
    ['clock a --jump 0s', /^fault clock: --jump 0s: expected an offset such as 1h or -1h/],
    ['clock a --drift 95%', /^fault clock: --drift 95%: expected a percentage/],
    ['clock a --jump 1h --drift 1%', /^fault clock: --jump and --drift are two faults/],
    [
      'damage a',
      /^fault damage: missing damage type; the flags are --wal, --database, --snapshot, --wipe, --force, --for$/,
    ],
    ['damage a --wal --wipe', /^fault damage: --wal and --wipe are two faults/],
    [
      'throttle a',
      /^fault throttle: expected a process name and a percentage of CPU time below 100%, as in throttle leader 20%$/,
    ],
    ['throttle a 100%', /^fault throttle: expected a process name/],
    ['limit a', /^fault limit: missing flag: expected --files, or --memory 100M$/],
    ['limit a --memory 5', /^fault limit: --memory 5: expected a size such as 100M$/],
    ['limit a --files=many', /^fault limit: --files many: expected a number of additional files/],
    ['alarm a', /^fault alarm: missing alarm type; the flags are --nospace, --corrupt, --for$/],
    ['compact a', /^fault compact: expected no arguments$/],
    ['elections --every 1ms', /^fault elections: --every 1ms: expected a time such as 2s, of 100 ms at least$/],
    ['call --lose-request', /^fault call: name the caller and the server/],
    ['call --link a=b', /^fault call: missing effect: expected --lose-request, /],
    ['call --link a=b --status 200', /^fault call: invalid --status 200: expected an integer from 400 to 599$/],
    ['call --link a=b --late 1s --retry-after 1', /^fault call: --retry-after needs --status$/],
    ['call --link a=b --late 1s --share 0.5', /^fault call: invalid --share 0.5: expected a percentage/],
    ['call --link a=b --before kill', /^fault kill: missing target/],
    ['call --link a=b --before restore', /^fault call cannot trigger restore/],
    ['heal', /^fault heal: missing fault id: use heal f1, or heal --all$/],
    ['heal --all f1', /^fault heal: --all cannot be used with fault ids/],
    ['list all', /^fault list: expected no arguments$/],
  ])('%s is refused with a message', (line, error) => expect(refused(line)).toMatch(error));

  it('formats durations in input syntax', () => {
    expect([50, 1_500, 60_000, 0.5].map(formatMs)).toEqual(['50ms', '1.5s', '1m0s', '500µs']);
  });
});

/** Words for operands and for the values of flags. A flag that accepts none of them needs one more here. */
const values = [
  ...['a', 'leader', "it's", 'a,b', 'a>b', 'a=b,c<d', 'MsgApp,MsgVote', '0', '7', '2048K', '3G', '503', 'kill a'],
  ...['1.5ms', '250us', '100ms', '59.999s', '-1h', '5ms±1us', '0.0001%', '12.3457%', '-10%', '100%'],
];

it.each(verbs.map((verb) => [verb.type, verb] as const))(
  'every %s survives a round trip through arguments and JSON',
  async (type, verb) => {
    const flags = Object.entries(flagsOf(verb)).map(([name, { takes, values: known }]) => {
      const texts = takes === undefined ? [] : [...values, ...(Array.isArray(known) ? known : [])];
      return [`--${name}`, ...texts.map((text) => `--${name}=${text}`)];
    });
    // Most argument lists are invalid, so each grows from a valid one: operands and one flag at first, then more flags.
    const operands = [[], ...values.flatMap((value) => [[value], ['a', value]])];
    const required = type === 'call' ? [['--link=a>b'], ['--link=a=b', '--status=429']] : operands;
    const starts = required.flatMap((some) => [[type, ...some], ...flags.flat().map((flag) => [type, ...some, flag])]);
    const valid = starts.filter((start) => parseFault(start).ok);
    const more = fc.array(fc.constantFrom('', ...flags.flat()), { maxLength: 30, size: 'max' });
    const unused = new Set(Object.keys(flagsOf(verb)));
    // Random choices alone can miss a flag that excludes the others.
    const examples = valid
      .filter((start) => start.length === (type === 'call' ? 3 : 2))
      .map((start): [string[], string[]] => [start, []]);
    await fc.assert(
      fc.property(fc.constantFrom(...valid), more, (start, added) => {
        const grow = (all: string[], flag: string) =>
          flag !== '' && parseFault([...all, flag]).ok ? [...all, flag] : all;
        const given = added.reduce(grow, start);
        const parsed = parseFault(given);
        if (!parsed.ok) throw new Error(parsed.error);
        for (const name of unused) if (given.some((word) => word.startsWith(`--${name}`))) unused.delete(name);
        expect(parseFault(shellWords(formatFault(parsed.value)) ?? [])).toEqual(parsed);
        expect(checkFaultCommand(JSON.parse(JSON.stringify(parsed.value)))).toEqual(parsed);
      }),
      { numRuns: examples.length + 150, examples },
    );
    expect([...unused]).toEqual([]);
  },
);
