/** Bits that flip in a member's database. The member reports where, changes nothing, and never serves the damaged page. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { keyOf } from '../../../src/etcd/proto/mvccpb.ts';
import type { Page } from '../../../src/server/storage/bolt/page.ts';
import { clientOf } from '../../support/clusters/clusters.ts';
import { databasePath } from '../../support/member/database.ts';
import { TestMember } from '../../support/member/member.ts';
import { exitOf, fatals, flip, pagesOf } from '../../support/member/page-damage.ts';
import { sweep } from '../../support/sweep.ts';

const pageSize = 4096;
const bodyOf = (i: number) => `value-${i}-`.padEnd(i === 100 ? 20_000 : 700, 'v');

/** Returns a member that has some hundred pages of keys and was stopped cleanly. */
async function stoppedMember(): Promise<TestMember> {
  const member = await TestMember.create();
  onTestFinished(() => member.close());
  await member.start().ready;
  const client = clientOf(member);
  const puts = await Promise.all(Array.from({ length: 400 }, (_, i) => client.put(`key-${i}`, bodyOf(i))));
  expect(puts.every(({ ok }) => ok)).toBe(true);
  await member.kill('SIGTERM');
  return member;
}

/** Returns all files of the member as one text. */
function contentOf(member: TestMember): string {
  const { dataDir } = member;
  const lines = readdirSync(dataDir, { recursive: true, encoding: 'utf8' }).sort();
  return lines
    .map((name) => join(dataDir, name))
    .filter((path) => statSync(path).isFile())
    .map((path) => `${createHash('sha256').update(readFileSync(path)).digest('hex')} ${path}`)
    .join('\n');
}

const tail = 'Remove the member from the cluster and add it again with an empty data directory, or restore a snapshot';

describe('a flipped bit in the database', () => {
  it('makes the start fail with the place and what to do, and changes nothing', async () => {
    const member = await stoppedMember();
    const { leaves, branches } = await pagesOf(member);
    const leaf = leaves.find(({ span, count }) => span === 1 && count > 2);
    const large = leaves.find(({ span }) => span > 2);
    const [branch] = branches;
    if (leaf === undefined || large === undefined || branch === undefined) throw new Error('no such pages');
    const last = leaf.count - 1;
    const offsetIn = (page: Page, part: Uint8Array) => page.id * pageSize + (part.byteOffset - page.bytes.byteOffset);
    const places: [what: string, page: number, kind: string, at: number][] = [
      ['a value', leaf.id, 'leaf', offsetIn(leaf, leaf.value(1)) + 300],
      ['a key', leaf.id, 'leaf', offsetIn(leaf, leaf.key(last)) + 12],
      ['padding', leaf.id, 'leaf', (leaf.id + 1) * pageSize - 1],
      ['a value of many pages', large.id + 2, 'leaf', (large.id + 2) * pageSize + 77],
      ['the key of a branch', branch.id, 'branch', offsetIn(branch, branch.key(branch.count - 1)) + 7],
    ];
    for (const [what, page, kind, at] of places.slice(0, sweep(places.length))) {
      flip(member, at);
      const before = contentOf(member);
      const from = member.log.length;
      member.start();
      expect(await exitOf(member), what).toBe(1);
      const [fatal, ...others] = fatals(member, from);
      expect(others, what).toEqual([]);
      expect(fatal?.error, what).toContain(
        `database ${databasePath(member)} is corrupt: page ${page}: the ${kind} at byte`,
      );
      expect(fatal?.error, what).toContain(`at byte ${page * pageSize}`);
      expect(fatal?.error, what).toContain('of bucket "key"');
      expect(fatal?.error, what).toContain(tail);
      expect(member.log.slice(from), what).not.toContain('ready to serve client requests');
      expect(contentOf(member), what).toBe(before);
      flip(member, at);
    }
    await member.start().ready;
    const answer = await clientOf(member).call('etcdserverpb.KV/Range', { key: Buffer.from('key-100') });
    const kvs = answer.ok ? (answer.answer['kvs'] as { value: Uint8Array }[]) : [];
    expect(Buffer.from(kvs[0]?.value ?? []).toString()).toBe(bodyOf(100));
  });

  it('ends a running member at the read that meets it', async () => {
    const member = await stoppedMember();
    const { leaves } = await pagesOf(member);
    // The page is in the middle, where nothing has been read since the start.
    const leaf = leaves.filter(({ span }) => span === 1)[Math.floor(leaves.length / 2)];
    if (leaf === undefined) throw new Error('no such page');
    const key = keyOf(leaf.value(0));
    await member.start().ready;
    const from = member.log.length;
    flip(member, leaf.id * pageSize + 2000);
    const exit = exitOf(member);
    const answer = await clientOf(member).call('etcdserverpb.KV/Range', { key: Buffer.from(key) });
    expect(answer.ok).toBe(false);
    expect(await exit).toBe(1);
    const [fatal, ...others] = fatals(member, from);
    expect(others).toEqual([]);
    expect(fatal?.msg).toBe('the data directory is corrupt; the member must not serve it');
    expect(fatal?.error).toContain(
      `is corrupt: page ${leaf.id}: the leaf at byte ${leaf.id * pageSize}, of bucket "key"`,
    );
    expect(fatal?.error).toContain(tail);
  });
});
