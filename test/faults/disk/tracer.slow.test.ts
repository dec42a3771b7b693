import { readdirSync, statSync } from 'node:fs';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { filesOf, readProc, readStatus } from '../../../src/base/system/proc.ts';
import { fileCallTypes } from '../../../src/faults/model/file-call.ts';
import { whyNoTap } from '../../support/faults/tap.ts';
import { seeds } from '../../support/sweep.ts';
import { until } from '../../support/until.ts';
import { DiskModel } from './model.ts';
import { buildTracer, responseOf, TracedFolder } from './traced-folder.ts';

const healthy = { slowMs: 0, error: null, isFull: false };
const untraced = { isTraced: false };

describe.skipIf(whyNoTap !== null)(`the disk tracer${whyNoTap ?? ''}`, () => {
  let program: string;
  let folder: TracedFolder;
  beforeAll(async () => {
    const [path, remove] = await buildTracer();
    program = path;
    return remove;
  }, 120_000);
  beforeEach(() => {
    folder = new TracedFolder(program);
  });

  describe('without a fault', () => {
    it.each(seeds(8))('gives the results and files of an untraced program (seed %i)', async (seed) => {
      const model = new DiskModel(seed);
      const code = model.nextProgram(150);
      expect(await folder.run(code)).toEqual(await new TracedFolder(program).run(code, untraced));
      for (const [name, file] of model.files) expect(folder.read(name)).toBe(file.content);
    });

    it('delivers signals without interrupting file calls', async () => {
      const output = await folder.run(`
import signal
caught = []
signal.signal(signal.SIGALRM, lambda *_: caught.append(1)); signal.setitimer(signal.ITIMER_REAL, .001, .001)
fd = opened('f')
while len(caught) < 100: checked(libc.write(fd, b'x', 1)); checked(libc.rename(b'f', b'f'))
signal.setitimer(signal.ITIMER_REAL, 0); print('done')`);
      expect(output).toEqual(['done']);
    });

    it('lets a thread execute an unsynced program', async () => {
      const running = await folder.start(`
import threading
fd = opened('echo'); os.write(fd, open('/bin/echo', 'rb').read()); os.close(fd)
threading.Thread(target=os.execv, args=['echo', ['echo', 'executed']]).start(); time.sleep(600)`);
      expect(await running.lines()).toEqual(['executed']);
      expect((await folder.cutPower()).lost).toMatchObject([{ file: 'echo' }]);
    });

    it('refuses io_uring, which would hide syncs', async () => {
      expect(await folder.run('attempt(lambda: checked(libc.syscall(425, 1, None)))')).toEqual(['ENOSYS']);
    });

    it('releases deleted files', async () => {
      await folder.run(`fd = opened('f'); os.write(fd, b'x'); mmap.mmap(fd, 0); os.unlink('f')`);
      await until(() => !filesOf(folder.tracer.pid ?? 0).some((file) => file.startsWith(folder.root)));
    });

    it('reports a pause as a suspension, but not a held sync', async () => {
      await folder.tracer.setRule({ ...healthy, slowMs: 600_000 });
      const running = await folder.start(`synced('f', b'x'); print('synced'); time.sleep(600)`);
      await until(async () => (await responseOf(folder.tracer.status())).delayedSyncs > 0);
      expect(readProc(`${running.pid}/stat`)).toContain(') t ');
      expect(readStatus(running.pid)?.isSuspended).toBe(false);
      await folder.tracer.setRule(null);
      await running.nextLine();
      process.kill(running.pid, 'SIGSTOP');
      await until(() => readStatus(running.pid)?.isSuspended);
      await folder.tracer.status();
      expect(readStatus(running.pid)?.isSuspended).toBe(true);
      process.kill(running.pid, 'SIGCONT');
      process.kill(running.pid, 'SIGTERM');
      expect(await running.ended).toBe('SIGTERM');
    });

    it('kills its tracees when it crashes, and is replaced with the same rule', async () => {
      await folder.tracer.setRule({ ...healthy, error: 'EIO' });
      const running = await folder.start(`print('started'); time.sleep(600)`);
      await running.nextLine();
      process.kill(folder.tracer.pid ?? Number.NaN, 'SIGKILL');
      expect(await running.ended).toBe('SIGKILL');
      expect(await until(() => folder.crashes.pop())).toBe('the disk tracer has ended (SIGKILL)');
      expect(await folder.run(`attempt(lambda: synced('f', b'x'))`)).toEqual(['EIO']);
    });
  });

  describe('in a power failure', () => {
    it.each(seeds(32))('leaves exactly what the model calls durable (seed %i)', async (seed) => {
      const model = new DiskModel(seed);
      for (let round = 0; round < 4; round++) {
        await folder.run(model.nextProgram(25));
        const lost = [...model.files].flatMap(([file, { lostBytes: bytes }]) => (bytes > 0 ? { file, bytes } : []));
        const response = await folder.cutPower();
        expect(response.failed).toEqual([]);
        if (model.committed === null) expect(new Set(response.lost)).toEqual(new Set(lost));
        model.cutPower();
        expect(new Set(readdirSync(folder.tracer.folder))).toEqual(new Set(model.files.keys()));
        for (const [name, file] of model.files) expect(folder.read(name)).toBe(file.content);
      }
    });

    it.each(seeds(16))('keeps what concurrent daemons have synced in one page (seed %i)', async (seed) => {
      const running = await folder.start(`
fd = synced('f', b'0' * 24)
for slot in range(3):
    if os.fork() > 0: continue
    os.setsid()
    for count in range(1, 10 ** 8):
        os.pwrite(fd, b'%08d' % count, 8 * slot)
        if count % (5 + slot) == 0: os.fdatasync(fd); os.write(1, b'%d %d\\n' % (slot, count))`);
      const acknowledged: string[] = [];
      while (acknowledged.length < 5 * seed) acknowledged.push((await running.nextLine()) ?? '');
      expect((await folder.cutPower()).kept).toEqual([]);
      const slots = folder.read('f').match(/.{8}/g) ?? [];
      for (const line of [...acknowledged, ...(await running.lines())]) {
        const [slot, count] = line.split(' ');
        expect(Number(slots[Number(slot)])).toBeGreaterThanOrEqual(Number(count));
      }
    });

    it('rolls back a write whose sync is held', async () => {
      await folder.tracer.holdSyncs();
      const running = await folder.start(`synced('f', b'x'); print('acknowledged')`);
      await until(async () => (await responseOf(folder.tracer.status())).delayedSyncs === 1);
      await folder.cutPower();
      expect([folder.read('f'), await running.lines()]).toEqual(['', []]);
    });

    it('counts syncfs as a sync of all files', async () => {
      // A syncfs of a busy disk takes long.
      folder = new TracedFolder(program, '/dev/shm');
      await folder.run(`fd = opened('f'); os.write(fd, b'old'); libc.syncfs(opened('../g')); os.write(fd, b'new')`);
      await folder.cutPower();
      expect(folder.read('f')).toBe('old');
    });

    it.each([
      ['fsync with O_PATH', `libc.fsync(os.open('g', os.O_PATH))`],
      ['syncfs with O_PATH', `libc.syncfs(os.open('g', os.O_PATH))`],
      ['fsync of a memfd', `os.fsync(os.memfd_create('m'))`],
      ['syncfs of a memfd', `libc.syncfs(os.memfd_create('m'))`],
      ['msync of shared memory', 'mmap.mmap(-1, 1).flush()'],
      ['O_SYNC on another file system', `os.write(os.open('/dev/shm', os.O_TMPFILE | os.O_RDWR | os.O_SYNC), b'x')`],
      ['a deletion on another file system', 'os.unlink(other)'],
      ['logging outside', `os.write(opened('../log', os.O_APPEND), b'x'); opened('../log', os.O_TRUNC)`],
      ['a temporary file outside', `opened('../a'); os.rename('../a', '../b'); os.unlink('../b')`],
    ])('takes back a write and a rename despite %s', async (_, code) => {
      await folder.run(`
other = '${new TracedFolder(program, '/dev/shm').root}/other'; opened(other)
os.write(synced('f', b'old'), b'new'); os.rename('f', 'g'); ${code}`);
      await folder.cutPower();
      expect(folder.read('f')).toBe('old');
    });

    it.each([
      ['the deletion of an older file outside', `os.unlink('../spool')`],
      ['the rename of an older file outside', `os.rename('../spool', '../done')`],
      ['setxattr', `attempt(lambda: os.setxattr('g', 'user.a', b'x'))`],
      ['chmod of a file with a hard link', `os.chmod('link', 0o600)`],
    ])('keeps a rename that is followed by %s', async (_, code) => {
      await folder.run(
        `opened('../spool'); os.link('../spool', 'link'); synced('f', b'x'); os.rename('f', 'g'); ${code}`,
      );
      expect(await folder.cutPower()).toMatchObject({ undone: [], failed: [] });
    });

    it.each([
      ['chmod', `os.chmod('sub/g', 0o400)`],
      ['fchmod', 'os.fchmod(fd, 0o400)'],
      ['lchmod', `checked(libc.lchmod(b'sub/g', 0o400))`],
      ['utimensat', `os.utime('sub/g', (9, 9))`],
      ['chmod of its folders', `os.chmod('sub', 0o555); os.chmod('.', 0o555)`],
      ['chmod and a replacement', `os.fchmod(fd, 0o400); opened('h'); os.rename('h', 'sub/g')`],
    ])('takes back a rename together with a later %s', async (_, code) => {
      await folder.run(`
os.mkdir('sub'); fd = synced('sub/f', b'x'); os.fchmod(fd, 0o640); os.utime(fd, (5, 5)); os.rename('sub/f', 'sub/g'); ${code}`);
      expect((await folder.cutPower()).failed).toEqual([]);
      expect(statSync(`${folder.tracer.folder}/sub/f`)).toMatchObject({ mode: 0o100640, mtimeMs: 5_000 });
    });

    it.each([
      ['keeps', 'O_DIRECT', `write_direct('f', new)`],
      ['keeps', 'sync_file_range that waits', 'os.pwrite(fd, new, 0); flush(fd, 7)'],
      ['keeps', 'sync_file_range and a later wait', 'os.pwrite(fd, new, 0); flush(fd, 2); flush(fd, 1)'],
      ['loses', 'sync_file_range that does not wait', 'os.pwrite(fd, new, 0); flush(fd, 3)'],
      ['loses', 'sync_file_range of another range', 'os.pwrite(fd, new, 0); flush(fd, 7, 8192)'],
    ])('%s a write with %s if another file is synced, and loses it otherwise', async (effect, _, code) => {
      const write = `fd = synced('f', b'old'); new = b'n' * 8192; ${code}`;
      await folder.run(write);
      await folder.cutPower();
      expect(folder.read('f')).toBe('old');
      await folder.run(`${write}; synced('g', b'x'); os.pwrite(fd, b'later', 0); synced('g', b'x')`);
      await folder.cutPower();
      expect(folder.read('f')).toBe(effect === 'keeps' ? 'n'.repeat(8192) : 'old');
    });

    it.each([
      ['tears an O_DIRECT write', '', 'o'],
      ['does not tear an O_DIRECT write before a surviving rename', `os.rename('g', 'h')`, 'n'],
    ])('%s', async (_, code, rest) => {
      await folder.run(`opened('g'); synced('f', b'o' * 8192); write_direct('f', b'n' * 8192); ${code}`);
      await folder.cutPower({ keeps: 'first' });
      expect(folder.read('f')).toBe('n'.repeat(4096).padEnd(8192, rest));
    });

    it('does not count a hole as lost bytes', async () => {
      await folder.run(`os.pwrite(synced('f', b'old'), b'new', 1 << 30)`);
      expect((await folder.cutPower()).lost).toEqual([{ file: 'f', bytes: 3 }]);
    });

    const changeSyncedMapping = async (code = 'pass') => {
      const running = await folder.start(`
fd = opened('f'); os.ftruncate(fd, 20 << 20); mapping = mmap.mmap(fd, 0)
mapping[:3] = b'old'; mapping.flush(); mapping[:3] = b'new'; mapping[-1:] = b'x'; ${code}; print(); time.sleep(600)`);
      await running.nextLine();
    };

    it('takes back the writes to a mapping since its last sync', async () => {
      await changeSyncedMapping();
      expect(await folder.cutPower()).toMatchObject({ lost: [{ file: 'f', bytes: 4 }], kept: [] });
      expect(folder.read('f').replace(/\0+/, '')).toBe('old');
    });

    it.each([
      ['a synchronous write', `os.pwrite(opened('f', os.O_SYNC), b'n', 0)`, ''],
      ['a sync beyond the size limit', 'mapping.flush()', ''],
      ['a hard link outside', `os.link('f', '../g')`, ''],
      ['a sync by an untraced writer', 'pass', `mmap.mmap(opened('f'), 0).flush()`],
    ])('keeps and reports the writes to a mapping after %s', async (_, code, untracedCode) => {
      await changeSyncedMapping(code);
      await folder.run(untracedCode, untraced);
      expect(await folder.cutPower()).toMatchObject({ lost: [], kept: [{ file: 'f', reason: 'mapped' }] });
    });

    it('restores a read-only file with a line break in its name', async () => {
      await folder.run(`fd = synced('a\\nb', b'old'); os.write(fd, b'new'); os.fchmod(fd, 0o444)`);
      expect((await folder.cutPower()).lost).toEqual([{ file: 'a\nb', bytes: 3 }]);
    });

    it.each([
      ['link and unlink', `os.mkdir('sub'); os.link('f', 'sub/g'); os.unlink('f')`, 'sub/g'],
      ['utimensat', `os.utime('f', (5, 5))`, 'f'],
      ['futimens', 'os.utime(fd, (5, 5))', 'f'],
      ['a refused RENAME_NOREPLACE', `opened('g'); libc.renameat2(-100, b'f', -100, b'g', 1)`, 'f'],
    ])('rolls back a write that is followed by %s', async (_, code, file) => {
      await folder.run(`fd = synced('f', b'old'); os.pwrite(fd, b'newer', 0); ${code}`);
      expect(await folder.cutPower()).toMatchObject({ lost: [{ file, bytes: 5 }], kept: [] });
      expect(folder.read(file)).toBe('old');
    });

    it('rolls back a file whose hard links are all in the folder', async () => {
      await folder.run(`os.write(opened('f'), b'new'); os.link('f', 'g')`);
      expect((await folder.cutPower()).kept).toEqual([]);
      expect(folder.read('g')).toBe('');
    });

    it('restores the modification time of a replaced file', async () => {
      await folder.run(`os.utime(synced('f', b'old'), (5, 5)); synced('next', b'new'); os.rename('next', 'f')`);
      await folder.cutPower();
      expect(statSync(`${folder.tracer.folder}/f`).mtimeMs).toBe(5_000);
    });

    it('keeps an untraced write that is followed by a traced utimensat', async () => {
      await folder.run(`os.write(opened('f'), b'own')`);
      await folder.run(`synced('f', b'foreign')`, untraced);
      await folder.run(`os.utime('f', (5, 5))`);
      await folder.cutPower();
      expect(folder.read('f')).toBe('foreign');
    });

    it.each([
      ['a rename', `os.write(opened('next'), b'new'); os.rename('next', 'f')`],
      ['O_TRUNC', `os.write(opened('f', os.O_TRUNC), b'new')`],
    ])('restores a file replaced by %s until any sync, and empties it only if strict', async (_, replace) => {
      await folder.run(`os.fchmod(synced('f', b'old'), 0o640); ${replace}; ${replace}`);
      expect((await folder.cutPower()).lost).toEqual([{ file: 'f', bytes: 3 }]);
      expect([folder.read('f'), statSync(`${folder.tracer.folder}/f`).mode & 0o777]).toEqual(['old', 0o640]);
      await folder.run(`${replace}; synced('other', b'x')`);
      expect(await folder.cutPower()).toMatchObject({ lost: [], kept: [{ file: 'f', reason: 'replaced' }] });
      await folder.run(`${replace}; os.fsync(opened('f'))`);
      expect((await folder.cutPower({ isStrict: true })).lost).toEqual([]);
      await folder.run(replace);
      await folder.cutPower({ isStrict: true });
      expect(folder.read('f')).toBe('');
    });

    it.each([
      ['a name with the same prefix', `os.write(opened('../data2'), b'new')`],
      ['a symbolic link', `os.symlink('../data2', 'f'); os.write(opened('f'), b'new')`],
      ['a linked folder', `os.symlink('..', 'up'); os.write(opened('up/data2'), b'new')`],
      ['a hard link', `os.write(opened('f'), b'new'); os.link('f', '../data2')`],
      ['a removed hard link', `os.write(opened('f'), b'new'); os.link('f', '../data2'); os.unlink('f')`],
      [
        'a hard link in a linked folder',
        `os.symlink('..', 'up'); os.write(opened('f'), b'new'); os.link('f', 'up/data2'); os.unlink('f')`,
      ],
      ['a move', `os.write(opened('f'), b'new'); os.rename('f', '../data2'); os.symlink('../data2', 'f')`],
    ])('does not leave the folder through %s', async (_, code) => {
      await folder.run(code);
      expect((await folder.cutPower({ isStrict: true })).lost).toEqual([]);
      expect(folder.read('../data2')).toBe('new');
    });

    it.each([0, 1])('keeps what an untraced process has written, before %i further writes', async (further) => {
      const append = (text: string) => `os.write(opened('f', os.O_APPEND), b'${text}')`;
      await folder.run(append('own '));
      await folder.run(append('foreign'), untraced);
      await folder.run(append('x'.repeat(further)));
      expect((await folder.cutPower()).kept).toEqual([{ file: 'f', reason: 'untraced' }]);
      expect(folder.read('f')).toBe('own foreign');
    });

    it.each([
      ['only through mmap', '', 0],
      ['through mmap and write', `synced('log', b'x'); mmap.mmap(fd, 0)`, 1],
    ])('reports the mapped file of a program that writes %s', async (_, code, writes) => {
      await folder.run(`fd = synced('f', b'old'); mmap.mmap(fd, 0)[:] = b'new'; os.rename('f', 'g'); ${code}`);
      expect(await folder.cutPower()).toMatchObject({ writes, lost: [], kept: [{ file: 'g', reason: 'mapped' }] });
    });

    it.each([
      ['is changed and never synced', `mapping[:] = b'new'`, ['f']],
      ['is synced', `mapping[:] = b'new'; mapping.flush()`, []],
      ['is only read', '', []],
    ])('lists the unsynced mappings if one %s', async (_, code, unsyncedMappings) => {
      await folder.run(`mapping = mmap.mmap(synced('f', b'old'), 0); ${code}`);
      await folder.run(`fd = opened('f'); os.fsync(fd); mmap.mmap(fd, 0)`);
      expect(await folder.cutPower()).toMatchObject({ unsyncedMappings });
    });

    it.each([
      ['first', 'an append', 'o'.repeat(100), 100, `${'o'.repeat(100)}${'n'.repeat(3996)}`],
      ['later', 'an append', 'o'.repeat(100), 100, `${'o'.repeat(100).padEnd(4096, '\0')}${'n'.repeat(5004)}`],
      ['first', 'an overwrite', 'o'.repeat(9000), 0, 'n'.repeat(4096).padEnd(9000, 'o')],
      ['later', 'an overwrite', 'o'.repeat(9000), 0, 'o'.repeat(4096).padEnd(9000, 'n')],
    ] as const)('keeps only the %s pages of %s', async (keeps, _, old, offset, expected) => {
      await folder.run(`os.pwrite(synced('f', b'${old}'), b'n' * 9000, ${offset})`);
      await folder.cutPower({ keeps });
      expect(folder.read('f')).toBe(expected);
    });

    it('removes the folders, links and files that were created after an uncommitted rename', async () => {
      await folder.run(`
os.mkdir('old'); synced('old/f', b'x'); os.rename('old', 'new/')
os.mkdir('old'); os.symlink('f', 'old/link'); os.write(opened('new/g'), b'x')`);
      expect((await folder.cutPower()).failed).toEqual([]);
      expect(readdirSync(folder.tracer.folder, { recursive: true })).toEqual(['old', 'old/f']);
    });

    it.each([
      ['has taken the old name', `synced('sub/f', b'old')`, 'sub/g'],
      ['has moved the file out, behind a link', `os.rename('sub', '../out'); os.symlink('../out', 'sub')`, '../out/g'],
    ])('reports a rename and leaves it if an untraced process %s', async (_, code, file) => {
      await folder.run(`os.mkdir('sub'); synced('sub/f', b'own'); os.rename('sub/f', 'sub/g')`);
      await folder.run(code, untraced);
      expect((await folder.cutPower()).failed).toEqual([{ file: 'sub/g', code: 'ESTALE' }]);
      expect(folder.read(file)).toBe('own');
    });

    it.each(seeds(8))('keeps the replacements that concurrent processes have synced (seed %i)', async (seed) => {
      const running = await folder.start(`
for name in 'abc':
    if os.fork() > 0: continue
    for count in range(1, 10 ** 8):
        os.close(synced(name + '.tmp', b'%d' % count)); os.rename(name + '.tmp', name)
        if count % 2 == 0: os.fsync(os.open('.', 0)); os.write(1, f'{name} {count}\\n'.encode())`);
      const acknowledged: string[] = [];
      while (acknowledged.length < 3 * seed) acknowledged.push((await running.nextLine()) ?? '');
      expect((await folder.cutPower()).failed).toEqual([]);
      for (const line of [...acknowledged, ...(await running.lines())])
        expect(Number(folder.read(line.charAt(0)))).toBeGreaterThanOrEqual(Number(line.slice(2)));
    });

    it('ignores mappings that cannot change the folder', async () => {
      await folder.run(`
fd = synced('f', b'old'); mmap.mmap(fd, 0, prot=mmap.PROT_READ); mmap.mmap(fd, 0, mmap.MAP_PRIVATE)
mmap.mmap(-1, 1); mmap.mmap(synced('../outside', b'old'), 0)`);
      expect(await folder.cutPower()).toMatchObject({ writes: 1, kept: [] });
    });

    it('rolls back nothing of a hidden process', async () => {
      await folder.run(`fd = opened('f'); os.write(fd, b'new'); libc.prctl(4, 0, 0, 0, 0); os.fsync(fd)`);
      expect(await folder.cutPower()).toMatchObject({ blindness: 'hidden', lost: [] });
      await folder.run(`os.write(opened('g'), b'new')`);
      expect(await folder.cutPower()).toMatchObject({ blindness: null, lost: [{ file: 'g' }] });
    });

    it('rolls back nothing after a 32-bit system call', async () => {
      await folder.run(`libc.syscall(0x40000027); os.write(opened('f'), b'new')`);
      expect(await folder.cutPower()).toMatchObject({ blindness: '32-bit', lost: [] });
    });

    it('keeps and reports what exceeds the limits of the undo log', async () => {
      await folder.run(`
fd = opened('large'); os.ftruncate(fd, 2 << 20); os.fsync(fd); os.write(fd, b'x' * (2 << 20))
for name in range(60): fd = opened(str(name)); os.write(fd, b'x'); os.close(fd)`);
      const { lost, kept } = await folder.cutPower();
      expect(kept).toEqual(['large', ''].map((file) => ({ file, reason: 'limit' })));
      expect(lost).toHaveLength(49);
    });
  });

  describe('with an aim', () => {
    const rounds = `
os.makedirs('sub', exist_ok=True)
for round in '123':
    print(round); synced('other', b'x')
    os.ftruncate(synced('sub/[a]' + round, b'new'), 1); os.rename('sub/[a]' + round, '[a]' + round); os.unlink('[a]' + round)`;
    const untilHeld = () => until(async () => (await responseOf(folder.tracer.status())).held ?? undefined);

    it.each(fileCallTypes)('holds the second %s of the matching files until the power failure', async (call) => {
      await folder.tracer.setAim({ call, file: '[a]*', nth: 2 });
      const running = await folder.start(rounds);
      await untilHeld();
      expect((await folder.cutPower()).held).toMatchObject({ type: call, file: expect.stringContaining('[a]2') });
      expect(await running.lines()).toEqual(['1', '2']);
      await folder.run(rounds);
    });

    it('releases the held call when the aim is removed, and lists each call once', async () => {
      await folder.tracer.setAim({ call: 'any', nth: 2 });
      const running = await folder.start(`synced('f', b'x' * 5000)`);
      await untilHeld();
      await folder.tracer.setAim(null);
      expect(await running.ended).toBe(0);
      expect((await responseOf(folder.tracer.listCalls())).calls).toEqual([
        { type: 'write', file: 'f', bytes: 5000, risks: [] },
        { type: 'sync', file: 'f', bytes: 0, risks: ['tearable'] },
      ]);
    });
  });

  describe('under a rule', () => {
    it.each([
      ['at the border of a page', `os.write(fd, b'x' * 9000)`, 4096],
      ['within a page', `os.pwrite(fd, b'x' * 10, 0)`, 5],
      ['between buffers', `os.writev(fd, [b'xxx', b'y'])`, 3],
    ])('shortens one write %s on a full disk, and refuses the next', async (_, call, length) => {
      await folder.tracer.setRule({ ...healthy, isFull: true, writesShort: true });
      expect(await folder.run(`fd = opened('f'); attempt(lambda: ${call}); attempt(lambda: ${call})`)).toEqual([
        `${length}`,
        'ENOSPC',
      ]);
      expect(folder.read('f')).toBe('x'.repeat(length));
      await folder.tracer.setRule(null);
      expect(folder.tracer.lastCut).toEqual([expect.stringMatching(/^write f /), '--- the first disk error ---']);
    });

    it('fails every kind of sync in the folder, and leaves the data unsynced', async () => {
      await folder.tracer.setRule({ ...healthy, error: 'EROFS' });
      const output = await folder.run(`
fd = opened('f'); os.write(fd, b'new')
attempt(lambda: os.fsync(fd)); attempt(lambda: os.fdatasync(fd)); attempt(lambda: os.fsync(os.open('.', 0)))
attempt(mmap.mmap(fd, 0).flush); attempt(lambda: checked(libc.syncfs(fd)))
attempt(lambda: os.write(opened('f', os.O_DSYNC), b'x')); attempt(lambda: os.fsync(opened('../outside')))`);
      expect(output).toEqual([...Array<string>(6).fill('EROFS'), 'None']);
      expect(await folder.cutPower()).toMatchObject({ failedSyncs: 6, lost: [{ file: 'f', bytes: 3 }] });
    });

    it('refuses only writes that need space on a full disk', async () => {
      await folder.run(`os.posix_fallocate(opened('allocated'), 0, 8192); os.ftruncate(opened('sparse'), 8192)`);
      await folder.tracer.setRule({ ...healthy, isFull: true });
      const output = await folder.run(`
for name, offset in ('allocated', 8191), ('../outside', 0), ('allocated', 8192), ('sparse', 0):
    attempt(lambda: os.pwrite(opened(name), b'x', offset))
attempt(lambda: os.posix_fallocate(opened('new'), 0, 10))`);
      expect(output).toEqual(['1', '1', 'ENOSPC', 'ENOSPC', 'ENOSPC']);
    });

    it('needs space only for the bytes that the source of a copy has', async () => {
      await folder.run(`synced('source', b'new'); synced('f', b'old')`);
      await folder.tracer.setRule({ ...healthy, isFull: true });
      const output = await folder.run(`
source, fd = opened('source'), opened('f')
for _ in range(2): attempt(lambda: os.copy_file_range(source, fd, 1 << 30))
for offset in 3, 2: attempt(lambda: os.sendfile(fd, source, offset, 1 << 30))`);
      expect(output).toEqual(['3', '0', '0', 'ENOSPC']);
    });

    it('delays a sync, which then counts', async () => {
      await folder.tracer.setRule({ ...healthy, slowMs: 100 });
      const [seconds] = await folder.run(
        `start = time.monotonic(); synced('f', b'x'); print(time.monotonic() - start)`,
      );
      expect(Number(seconds)).toBeGreaterThanOrEqual(0.1);
      expect(await folder.cutPower()).toMatchObject({ delayedSyncs: 1, lost: [] });
    });
  });
});
