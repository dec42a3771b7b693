import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RevocableCaller } from '../../../src/base/async/caller.ts';
import { textOfBytes } from '../../../src/base/text/byte-text.ts';
import { hashLoggedPassword, hashPassword, isPasswordOf } from '../../../src/server/login/bcrypt.ts';
import { Passwords } from '../../../src/server/login/passwords.ts';
import { ManualClock } from '../../support/manual-clock.ts';

/** Made by etcd, with --bcrypt-cost=4. */
const ofEtcd = '$2a$04$ghTkT2Ojq85Luuid5jFfV.ACQ8Lz1LlJFjuKi0GjdLel.6YtUTega';

describe('a password', () => {
  const passwords = new Passwords(4, new ManualClock(), null);

  it('is right if its hash is', async () => {
    expect([isPasswordOf(ofEtcd, 'secret'), isPasswordOf(ofEtcd, 'Secret')]).toEqual([true, false]);
    const hash = await passwords.hash('pässwört');
    if (!hash.ok) throw new Error(hash.error.message);
    expect(hash.value).toMatch(/^\$2a\$04\$.{53}$/);
    const stored = Buffer.from(hash.value);
    expect(await passwords.isRight('pässwört', stored)).toEqual({ ok: true, value: true });
    expect(await passwords.isRight('pässwort', stored)).toEqual({ ok: true, value: false });
    expect(await passwords.hash('pässwört')).not.toEqual(hash);
  });

  it('that is not UTF-8 is told apart from others, but an old hash is still that of all of them', () => {
    const [right, similar] = ['p\xe4ss', 'p\xfcss'].map((text) => textOfBytes(Buffer.from(text, 'latin1')));
    const [hash, old] = [right, 'p\ufffdss'].map((text) => hashPassword(text ?? '', 4, Buffer.alloc(16)));
    const accepted = (stored = '') => [right, similar, 'pass'].map((text = '') => isPasswordOf(stored, text));
    expect(accepted(hash)).toEqual([true, false, false]);
    expect(accepted(old)).toEqual([true, true, false]);
  });

  it('that is not UTF-8 has the hash that Go makes', () => {
    const hashes = [
      [Buffer.from('p\xe4ss', 'latin1'), '$2a$04$VlOvDgy8KQijxfEkaFP/R.IYzR8oNBOyFLfCHC.r5pJOvfaoFcn1S'],
      [Buffer.alloc(72, 0xe4), '$2a$04$36R1YFsDMziZn.8zQ/om6OQMDsMKjZrKQPnQAcofA4EVBqH5xD8Ee'],
    ] as const;
    for (const [bytes, hash] of hashes) {
      expect(isPasswordOf(hash, textOfBytes(bytes))).toBe(true);
      expect(isPasswordOf(hash, textOfBytes(bytes.fill(0xfc, 1, 2)))).toBe(false);
    }
  });

  it('is never right for a user without a hash', async () => {
    for (const hash of ['', 'x', ofEtcd.slice(1), `${ofEtcd}x`]) expect(isPasswordOf(hash, '')).toBe(false);
  });

  it('may have 72 bytes, as in etcd', async () => {
    expect((await passwords.hash('x'.repeat(72))).ok).toBe(true);
    expect((await passwords.hash(textOfBytes(Buffer.alloc(72, 0xe4)))).ok).toBe(true);
    expect(await passwords.hash('ö'.repeat(37))).toMatchObject({
      ok: false,
      error: { message: 'bcrypt: password length exceeds 72 bytes' },
    });
  });

  it('that came through the log has the same hash on all members', () => {
    const hash = Buffer.from(hashLoggedPassword('ann', 'secret'));
    expect(hash.equals(hashLoggedPassword('ann', 'secret'))).toBe(true);
    expect(hash.equals(hashLoggedPassword('bob', 'secret'))).toBe(false);
    expect(isPasswordOf(hash.toString(), 'secret')).toBe(true);
  });

  it('is hashed with the cost that the member has', () => {
    expect(hashPassword('x', 5, Buffer.alloc(16))).toMatch(/^\$2a\$05\$/);
  });
});

describe('the threads for passwords', () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-passwords-'));
  const script = join(folder, 'worker.cjs');
  beforeAll(() =>
    writeFileSync(
      script,
      `const { parentPort, threadId } = require('node:worker_threads');
      parentPort.on('message', ({ password }) => {
        if (password === 'fail') process.exit(1);
        if (password !== 'never') parentPort.postMessage(password + ' ' + threadId);
      });`,
    ),
  );
  afterAll(() => rmSync(folder, { recursive: true }));

  /** Resolves to the number of the thread that has handled a password. */
  async function threadFor(passwords: Passwords, password: string): Promise<number> {
    const hash = await passwords.hash(password);
    return hash.ok ? Number(hash.value.split(' ')[1]) : 0;
  }

  it('are few, however many passwords there are, and end when they rest', async () => {
    const clock = new ManualClock();
    const passwords = new Passwords(4, clock, script);
    const threads = new Set(await Promise.all(Array.from({ length: 50 }, (_, i) => threadFor(passwords, `${i}`))));
    expect(threads.size).toBeLessThanOrEqual(4);
    expect(threads).toContain(await threadFor(passwords, 'again'));
    await clock.advance(10_000);
    expect(threads).not.toContain(await threadFor(passwords, 'later'));
    await passwords.close();
  });

  it('skip the passwords of clients that have given up', async () => {
    const passwords = new Passwords(4, new ManualClock(), script);
    const caller = new RevocableCaller();
    const before = Array.from({ length: 4 }, () => passwords.isRight('x', Buffer.alloc(0)));
    const abandoned = passwords.isRight('fail', Buffer.alloc(0), caller);
    caller.giveUp();
    expect(await abandoned).toMatchObject({ error: { message: 'etcdserver: request canceled' } });
    expect((await Promise.all(before)).every(({ ok }) => ok)).toBe(true);
    await passwords.close();
  });

  it('rest undisturbed if a client had given up before it was its turn', async () => {
    const clock = new ManualClock();
    const passwords = new Passwords(4, clock, script);
    const caller = new RevocableCaller();
    caller.giveUp();
    const thread = await threadFor(passwords, 'first');
    expect((await passwords.isRight('x', Buffer.alloc(0), caller)).ok).toBe(false);
    await clock.advance(9_000);
    expect(await threadFor(passwords, 'second')).toBe(thread);
    await clock.advance(9_000);
    expect(await threadFor(passwords, 'third')).toBe(thread);
    await passwords.close();
  });

  it('are replaced if they fail', { tags: 'slow' }, async () => {
    const passwords = new Passwords(4, new ManualClock(), script);
    const failing = Array.from({ length: 5 }, () => passwords.hash('fail'));
    const after = threadFor(passwords, 'after');
    expect((await Promise.all(failing)).every(({ ok }) => !ok)).toBe(true);
    expect(await after).toBeGreaterThan(0);
    await passwords.close();
  });

  it('end with the member, also for those who wait', async () => {
    const passwords = new Passwords(4, new ManualClock(), script);
    const asked = Array.from({ length: 1_010 }, () => passwords.hash('never'));
    expect(await asked.at(-1)).toMatchObject({ error: { message: 'etcdserver: too many requests' } });
    await passwords.close();
    const outcomes = await Promise.all([...asked, passwords.hash('late')]);
    expect(outcomes.every(({ ok }) => !ok)).toBe(true);
  });
});
