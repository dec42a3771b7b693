import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { checkFaultCommand } from '../../../src/faults/planning/check-command.ts';
import { faultVerbs } from '../../../src/faults/table.ts';
import { faultOf } from '../../support/faults/fault-words.ts';

const extremes = [
  'pause a --for 1ms',
  'partition --isolate leader --flap 20ms --for 24h',
  'delay 1m±1m --member a',
  'loss 0.0001% --link a=b',
  'disk a --slow 1m --fail EIO --full',
  'clock a --drift 90%',
  'clock a --drift -90%',
  'elections --every 100ms',
  'throttle a 99.9999%',
  'limit a --files=999999',
  'limit a --memory=999999G',
];

const refusal = (command: object) => {
  const checked = checkFaultCommand(command);
  return checked.ok ? 'accepted' : checked.error;
};

describe('a fault as JSON', () => {
  it.each(extremes)('can go as far as its words: %s', (line) => expect(refusal(faultOf(line))).toBe('accepted'));

  it('is documented', () => {
    const document = readFileSync(new URL('../../../docs/spec/control-protocol.md', import.meta.url), 'utf8');
    const table = document.slice(document.indexOf('| `type` |'), document.indexOf('### What comes back'));
    const documented = [...table.matchAll(/^\| ([^|]+) \|/gm)].flatMap(([, cell = '']) =>
      cell.split(', ').map((one) => one.slice(1, -1)),
    );
    expect(new Set(documented.slice(1))).toEqual(new Set(faultVerbs));
  });

  it('is refused with the field that is wrong', () => {
    const links = { type: 'all' };
    for (const [command, error] of [
      [{}, 'fault.type: expected one of kill, stop, '],
      [{ type: 'fly' }, 'fault.type: expected one of'],
      [{ type: 'pause' }, 'fault.target: expected the name of a process, or leader, follower or random'],
      [{ type: 'pause', target: 'a', until: 5 }, 'fault.until is not known here'],
      [{ type: 'pause', target: 'a', flapMs: 50 }, 'fault.flapMs is not known here'],
      [{ type: 'pause', target: 'a', forMs: 0 }, 'fault.forMs: expected a number from 1 to 86400000'],
      [
        { type: 'kill', target: 'a', losesUnsynced: 'no', tearsWal: false },
        'fault.losesUnsynced: expected true or false',
      ],
      [{ type: 'delay', links, delayMs: 60_001, jitterMs: 0, messages: null }, 'fault.delayMs: expected a number from'],
      [
        { type: 'delay', links, delayMs: 5, jitterMs: 6, messages: null },
        'fault.jitterMs: expected no more than delayMs',
      ],
      [{ type: 'loss', links: [], share: 1, messages: null }, 'fault.links.type: expected one of all, member, links'],
      [{ type: 'loss', links, share: 1, messages: [] }, 'fault.messages: expected a list that is not empty'],
      [{ type: 'disk', target: 'a', rule: null }, 'fault.rule: expected an object'],
      [
        { type: 'disk', target: 'a', rule: { slowMs: 0, error: null, isFull: false } },
        'fault.rule: expected at least one of slowMs, error and isFull to be set',
      ],
      [
        { type: 'clock', target: 'a', rule: { jumpMs: 5, strobeMs: 5, rate: 1 } },
        'fault.rule: expected exactly one of jumpMs, strobeMs and rate to be changed',
      ],
    ] as const) {
      expect(refusal(command)).toContain(error);
    }
  });
});
