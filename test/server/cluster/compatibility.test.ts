import { describe, expect, it } from 'vitest';
import { isCompatible, othersAreQuorum, type VersionQuestions } from '../../../src/server/cluster/compatibility.ts';
import type { MemberRecord } from '../../../src/server/cluster/member.ts';

const members: readonly MemberRecord[] = [1n, 2n].map((id) => ({
  id,
  name: `m${id}`,
  peerUrls: [`http://m${id}`],
  clientUrls: [],
  isLearner: false,
}));

/** Lets a member join others that report these cluster versions. Null stands for a member that does not answer. */
async function joins(versions: readonly (string | null)[], isDowngrading = false, canAgree = true) {
  const warnings: string[] = [];
  const versionOf = (member: MemberRecord) => versions[members.indexOf(member)] ?? null;
  const ask: VersionQuestions = {
    clusterVersion: async (member) => versionOf(member),
    isDowngrading: async (member) => (versionOf(member) === null ? null : isDowngrading),
  };
  const fits = await isCompatible('3.6.5', members, canAgree, ask, (message) => warnings.push(message));
  return { fits, warnings };
}

describe('a member of 3.6', () => {
  it('joins clusters of its own version and below', async () => {
    expect(await joins(['3.6.0', '3.6.0'])).toEqual({ fits: true, warnings: [] });
    expect(await joins(['3.0.0', '3.0.0'])).toEqual({ fits: true, warnings: [] });
    expect((await joins(['not_decided', '3.6.0'])).fits).toBe(true);
    expect(await joins([null, '3.4.0'])).toEqual({ fits: true, warnings: [] });
  });

  it('joins no cluster of a higher version, and none whose members do not tell theirs', async () => {
    expect(await joins(['3.6.0', '3.7.0'])).toEqual({
      fits: false,
      warnings: ['cluster version of remote member is not compatible; too high'],
    });
    expect((await joins([null, null])).fits).toBe(false);
    expect(await joins(['not_decided', null])).toEqual({
      fits: false,
      warnings: ['failed to parse cluster version of remote member'],
    });
  });

  it('does not ask about a downgrade where nobody can say: the only member of a cluster waits for the second', async () => {
    const member = (id: bigint, isLearner = false): MemberRecord => ({
      id,
      name: '',
      peerUrls: [],
      clientUrls: [],
      isLearner,
    });
    expect(othersAreQuorum([member(1n), member(2n)], 2n)).toBe(false);
    expect(othersAreQuorum([member(1n), member(2n, true)], 2n)).toBe(true);
    expect(othersAreQuorum([member(1n), member(2n), member(3n)], 3n)).toBe(true);
    expect((await joins(['3.6.0', '3.6.0'], true, false)).fits).toBe(true);
  });

  it('joins only a cluster of 3.7 that is being downgraded', async () => {
    expect((await joins(['3.7.0', '3.8.0'], true)).fits).toBe(false);
    expect((await joins(['3.7.0', '3.7.0'], true)).fits).toBe(true);
    expect(await joins(['3.6.0', '3.6.0'], true)).toEqual({
      fits: false,
      warnings: ['cluster version of remote member is not compatible; too low'],
    });
  });
});
