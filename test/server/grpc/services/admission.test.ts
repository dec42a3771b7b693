import { describe, expect, it } from 'vitest';
import type { CallContext } from '../../../../src/server/grpc/call.ts';
import { Metadata } from '../../../../src/server/grpc/metadata.ts';
import { Admission } from '../../../../src/server/grpc/services/admission.ts';
import { childrenMax } from '../../../../src/server/metrics/registry.ts';
import { FakeMember } from '../../../support/member/fake-member.ts';

function callWith(...fields: readonly string[]): CallContext {
  return {
    metadata: new Metadata(fields),
    method: '',
    deadlineMs: null,
    commonName: null,
    cancelled: false,
    admitted: () => {},
    onCancel: () => {},
  };
}

describe('admission', () => {
  it('asks for a counter once per connection, not per call', () => {
    const asked: string[] = [];
    let counted = 0;
    const admission = new Admission(new FakeMember(), (type, version) => {
      asked.push(`${type} ${version}`);
      return { inc: () => counted++ };
    });
    const call = callWith('client-api-version', '3.6.5');
    for (let i = 0; i < 3; i++) expect(admission.refuse('unary', call, false)).toBeNull();
    expect(admission.refuse('unary', callWith(), false)).toBeNull();
    expect(asked).toEqual(['unary 3.6.5', 'unary unknown']);
    expect(counted).toBe(4);
  });

  it('keeps few counters, however many versions clients claim to have', () => {
    const labels = new Set<string>();
    const admission = new Admission(new FakeMember(), (type, version) => {
      labels.add(`${type} ${version}`);
      return { inc: () => {} };
    });
    for (let i = 0; i <= childrenMax; i++)
      expect(admission.refuse('unary', callWith('client-api-version', `3.6.${i}`), false)).toBeNull();
    expect(labels).toContain('unary 3.6.0');
    expect(2 * labels.size).toBeLessThan(childrenMax);
  });

  it('keeps no long version, because /metrics would print it for ever', () => {
    const versions: string[] = [];
    const admission = new Admission(new FakeMember(), (_type, version) => {
      versions.push(version);
      return { inc: () => {} };
    });
    for (const length of [128, 129])
      admission.refuse('unary', callWith('client-api-version', '3'.repeat(length)), false);
    expect(versions).toEqual(['3'.repeat(128), 'other']);
  });

  it('refuses a client version that is no text', () => {
    const admission = new Admission(new FakeMember());
    expect(admission.refuse('unary', callWith('client-api-version', '\xff'), false)).toEqual({
      code: 3,
      message: 'etcdserver: invalid client api version',
    });
  });

  it('refuses clients that require a leader, but lets their streams wait for the next one', () => {
    const member = new FakeMember();
    const admission = new Admission(member);
    const refused = () =>
      (['unary', 'stream'] as const).map(
        (type) => admission.refuse(type, callWith('hasleader', 'true'), false)?.message,
      );
    expect(refused()).toEqual([undefined, undefined]);
    member.leader = 0n;
    member.hasJustLostLeader = true;
    expect(refused()).toEqual(['etcdserver: no leader', undefined]);
    member.hasJustLostLeader = false;
    expect(refused()).toEqual(['etcdserver: no leader', 'etcdserver: no leader']);
  });

  it('does not count what a learner refuses, as etcd does not', () => {
    const member = new FakeMember();
    member.learner = true;
    let counted = 0;
    const admission = new Admission(member, () => ({ inc: () => counted++ }));
    expect(admission.refuse('unary', callWith(), false)).toMatchObject({ code: 9 });
    expect(admission.refuse('unary', callWith(), true)).toBeNull();
    expect(counted).toBe(1);
  });
});
