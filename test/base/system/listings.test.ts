import { expect, it } from 'vitest';
import { parseLsof, parseLsofFiles, parsePs } from '../../../src/base/system/listings.ts';

it("reads the columns of Apple's ps, and leaves out zombies", () => {
  const text = [
    '    7     1     7    0   2048 Ss   125:03.50 Sun Nov  2 12:04:01 2026     sh -c x A=b',
    '   12     7     7   12     16 T+     0:00.01 Sun Nov 22 02:04:01 2026    ',
    '   13     7     7    0      0 Z      0:00.00 Sun Nov 22 02:04:01 2026     <defunct>',
  ].join('\n');
  const listed = parsePs(text);
  expect([...listed.keys()]).toEqual([7, 12]);
  expect(listed.get(7)).toEqual({
    parentId: 1,
    groupId: 7,
    foregroundGroupId: 0,
    isSuspended: false,
    startedAt: 'Sun-Nov-2-12:04:01-2026',
    cpuSeconds: 7503.5,
    residentBytes: 2 * 1024 * 1024,
    command: 'sh -c x A=b',
  });
  expect(listed.get(12)).toMatchObject({ isSuspended: true, foregroundGroupId: 12, command: '' });
});

it('reads connections from lsof', () => {
  expect(parseLsof('p4\nf20\nn127.0.0.1:80->127.0.0.1:50000\np5\nf3\nn[::1]:1->[::1]:2\nn*:9\n')).toEqual([
    { pid: 4, localPort: 80, remoteHost: '127.0.0.1', remotePort: 50000 },
    { pid: 5, localPort: 1, remoteHost: '::1', remotePort: 2 },
  ]);
});

it('parseLsofFiles gives both ends of a pipe the same name', () => {
  const writer = 'p1 f1 tPIPE d0xb n->0xa f2 tPIPE d0xc n->0xd f255 tREG i7 n/caf\\xc3\\xa9.sh';
  const { target: fileOf } = parseLsofFiles(`${writer} p2 f0 tPIPE d0xa n->0xb `.replaceAll(' ', '\n'));
  expect([fileOf(1, 1), fileOf(2, 0), fileOf(1, 2)]).toEqual(['pipe:[0xa,0xb]', 'pipe:[0xa,0xb]', 'pipe:[0xc,0xd]']);
  expect([fileOf(1, 255), fileOf(2, 1)]).toEqual(['/café.sh', '']);
});

it('infers the direction of a pipe from the end that is a standard stream', () => {
  const listed = 'p1 f3 tPIPE d0xa n->0xb f4 tPIPE d0xc n->0xd f5 aw tFIFO i7 n/fifo p2 f1 tPIPE d0xb n->0xa ';
  const { pipes } = parseLsofFiles(listed.replaceAll(' ', '\n'));
  expect(pipes(1).map(({ access }) => access)).toEqual(['read', null, 'write']);
});
