import { describe, expect, it } from 'vitest';
import { checkFaultCommand } from '../../src/faults/planning/check-command.ts';
import { parseFault } from '../../src/faults/planning/parse.ts';
import {
  changeFault,
  clockFault,
  damageFault,
  delayFault,
  diskFault,
  killFault,
  lossFault,
  partitionFault,
  processFault,
  starveFault,
} from '../../src/library/fault-commands.ts';

describe('the typed calls of a cluster', () => {
  it.each([
    ['kill leader --tear-wal --for 2s', killFault('leader', { tearWal: true, for: '2s' })],
    ['pause a --for 5ms', processFault('pause', 'a', { for: 5 })],
    ['partition --isolate a --mode drop', partitionFault({ isolate: 'a' }, { mode: 'drop' })],
    ['partition --halves', partitionFault({ halves: true }, {})],
    ['partition --halves=a,b', partitionFault({ halves: ['a', 'b'] }, {})],
    ['partition --bridge a --messages MsgApp', partitionFault({ bridge: 'a' }, { messages: ['MsgApp'] })],
    ['partition --ring', partitionFault({ ring: true }, {})],
    ['partition --link a>b,c=d', partitionFault({ links: ['a>b', 'c=d'] }, {})],
    ['partition --leader-inbound', partitionFault({ leader: 'inbound' }, {})],
    ['partition --minority', partitionFault({ leader: 'minority' }, {})],
    ['delay 5ms --flap 1s', delayFault(5, { flap: '1s' })],
    ['delay 50ms±20ms --member a', delayFault('50ms', { jitter: 20, member: 'a' })],
    ['loss 7% --link a=b', lossFault(0.07, { links: ['a=b'] })],
    ['disk a --slow 1s', diskFault('a', { slow: '1s' }, {})],
    ['disk a --fail EIO', diskFault('a', { fail: 'EIO' }, {})],
    ['disk a --full', diskFault('a', { full: true }, {})],
    ['clock a --jump=-1h', clockFault('a', { jump: '-1h' }, {})],
    ['clock a --strobe=500ms', clockFault('a', { strobe: 500 }, {})],
    ['clock a --drift=-25%', clockFault('a', { drift: -0.25 }, {})],
    ['throttle a 25%', starveFault('a', { cpu: 0.25 }, {})],
    ['limit a --files=3', starveFault('a', { files: 3 }, {})],
    ['limit a --memory=5M', starveFault('a', { memory: '5M' }, {})],
    ['damage a --wal --force', damageFault('a', 'wal', { force: true })],
    ['replace a --learner', changeFault({ replace: 'a', learner: true }, {})],
    ['remove a --for 5ms', changeFault({ remove: 'a' }, { for: 5 })],
    ['rotate-certificates', changeFault('rotate-certificates', {})],
    ['replace a --new-address', changeFault({ replace: 'a', newAddress: true }, {})],
    ['snapshot', changeFault('snapshot', {})],
    ['restore', changeFault('restore', {})],
    ['restore --bump-revision 5 --force', changeFault({ restore: { bumpRevision: 5, force: true } }, {})],
    ['outdate a', changeFault({ outdate: 'a' }, {})],
    ['alarm a --nospace', changeFault({ alarm: 'nospace', of: 'a' }, {})],
    ['elections --every 2s', changeFault({ elections: '2s' }, {})],
    ['defrag a', changeFault({ defrag: 'a' }, {})],
    ['compact', changeFault('compact', {})],
    ['rolling-restart', changeFault('rolling-restart', {})],
  ])('%s is the same on the command line', (line, command) => {
    expect(parseFault(line.split(' '))).toEqual({ ok: true, value: command });
    expect(checkFaultCommand(command)).toEqual({ ok: true, value: command });
  });

  it('say which of their options is wrong', () => {
    expect(() => delayFault('soon', {})).toThrow(
      "delay: expected milliseconds or a time such as '500ms' or '5s', not soon",
    );
    expect(() => clockFault('a', { jump: 'far' }, {})).toThrow('jump: expected');
    expect(() => partitionFault({ links: ['a-b'] }, {})).toThrow('a-b is not a link');
    const text = 'a>b' as unknown as string[]; // JavaScript lets it through
    expect(() => partitionFault({ links: text }, {})).toThrow(
      "links: expected a list such as ['etcd1>etcd2'], not a>b",
    );
    expect(() => lossFault(1, { member: 'a', links: ['a=b'] })).toThrow('member and links cannot be used together');
    expect(() => starveFault('a', { memory: '5' }, {})).toThrow('5: expected a size such as 100M');
  });
});
