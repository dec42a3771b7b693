import { describe, expect, it } from 'vitest';
import type { CutMode } from '../../../src/etcd/admin-protocol.ts';
import type { LinkRule } from '../../../src/faults/model/link-backend.ts';
import { directions } from '../../../src/faults/model/link-backend.ts';
import {
  admissionOfPeer,
  type ConnectionKind,
  isCut,
  isReset,
  wholeLink,
} from '../../../src/faults/proxy/link-policy.ts';

function rule(cut: CutMode | null): LinkRule {
  return { ...wholeLink('a', 'b'), ...(cut !== null && { cut: true, mode: cut }) };
}

/** Returns which lanes of a connection from a to b are held, or `reset`. */
function effect(kind: ConnectionKind, up: CutMode | null, down: CutMode | null): string {
  const rules = { up: rule(up), down: rule(down) };
  if (isReset(kind, rules)) return 'reset';
  const held = directions.filter((direction) => isCut(kind, direction, rules));
  return held.length === 0 ? 'whole' : held.join('+');
}

describe('the rules of a link', () => {
  it.each<[ConnectionKind, string, string, string]>([
    // On a stream, messages come in the response. The dialer's own messages travel on another connection, where they are cut.
    ['stream', 'whole', 'down', 'up+down'],
    ['post', 'up', 'whole', 'up+down'],
    ['other', 'whole', 'whole', 'up+down'],
    ['unknown', 'whole', 'whole', 'up+down'],
    ['opaque', 'up', 'down', 'up+down'],
  ])('hold on a connection of kind %s: from the dialer %s, to it %s, both %s', (kind, up, down, both) => {
    expect(effect(kind, null, null)).toBe('whole');
    expect(effect(kind, 'hold', null)).toBe(up);
    expect(effect(kind, null, 'hold')).toBe(down);
    expect(effect(kind, 'hold', 'hold')).toBe(both);
  });

  it.each<[ConnectionKind, string, string]>([
    ['stream', 'whole', 'reset'],
    ['post', 'reset', 'whole'],
    ['other', 'whole', 'whole'],
    ['unknown', 'whole', 'whole'],
    ['opaque', 'reset', 'reset'],
  ])('reset a connection of kind %s: from the dialer %s, to it %s', (kind, up, down) => {
    expect(effect(kind, 'reset', null)).toBe(up);
    expect(effect(kind, null, 'reset')).toBe(down);
    expect(effect(kind, 'reset', 'reset')).toBe('reset');
    expect(effect(kind, 'hold', 'reset')).toBe('reset');
  });

  it('stop new connections only when nothing at all may pass', () => {
    const admissions = (['hold', 'reset', null] as const).flatMap((up) =>
      (['hold', 'reset', null] as const).map(
        (down) => `${up} ${down} ${admissionOfPeer({ up: rule(up), down: rule(down) })}`,
      ),
    );
    expect(admissions.filter((one) => !one.endsWith('connect'))).toEqual([
      'hold hold wait',
      'hold reset refuse',
      'reset hold refuse',
      'reset reset refuse',
    ]);
  });
});
