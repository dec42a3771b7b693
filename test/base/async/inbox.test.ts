import { describe, expect, it } from 'vitest';
import { Inbox } from '../../../src/base/async/inbox.ts';

describe('an inbox', () => {
  it('pauses the stream while its reader is slow, and loses nothing', async () => {
    const heard: string[] = [];
    const inbox = new Inbox<number>(() => heard.push('left'));
    inbox.follow({ pause: () => heard.push('pause'), resume: () => heard.push('resume') });
    for (let i = 0; i < 100; i++) inbox.put(i);
    expect(heard).toEqual(['pause']);
    const read: number[] = [];
    while (read.length < 90) read.push((await inbox.next()).value ?? -1);
    expect(read).toEqual(Array.from({ length: 90 }, (_, i) => i));
    expect(heard).toEqual(['pause', 'resume']);
    for await (const _ of inbox) break;
    expect(heard).toEqual(['pause', 'resume', 'left']);
    expect((await inbox.next()).done).toBe(true);
  });

  it('gives what still waits before the end', async () => {
    const inbox = new Inbox<string>(() => {});
    const waiting = inbox.next();
    inbox.put('a');
    inbox.put('b');
    inbox.end();
    expect(await waiting).toEqual({ done: false, value: 'a' });
    expect(await Promise.all([inbox.next(), inbox.next()])).toMatchObject([{ value: 'b' }, { done: true }]);
  });
});
