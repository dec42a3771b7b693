/** Only one member uses a data directory, whatever happens to that member. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { lockDirectory, lockFile } from '../../../src/server/storage/directory-lock.ts';

const children: ChildProcess[] = [];
let scratch = '';
let program = '';

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), 'directory-lock-'));
  program = join(scratch, 'hold.mjs');
  const source = fileURLToPath(new URL('../../../src/server/storage/directory-lock.ts', import.meta.url));
  await build({
    stdin: {
      contents: `import { lockDirectory } from ${JSON.stringify(source)};
        const locked = await lockDirectory(process.argv[2]);
        console.log(locked.ok ? 'locked' : locked.error.type);
        setInterval(() => {}, 1000);`,
      resolveDir: scratch,
    },
    bundle: true,
    platform: 'node',
    format: 'esm',
    outfile: program,
  });
});

afterAll(async () => {
  for (const child of children) child.kill('SIGKILL');
  await rm(scratch, { recursive: true, force: true });
});

/** Starts another process that locks the directory and keeps running. Returns what it printed. */
async function holder(directory: string): Promise<{ child: ChildProcess; said: string }> {
  const child = spawn(process.execPath, [program, directory], { stdio: ['ignore', 'pipe', 'inherit'] });
  children.push(child);
  if (child.stdout === null) throw new Error('no output');
  const [said] = (await once(child.stdout, 'data')) as [Buffer];
  return { child, said: said.toString('utf8').trim() };
}

describe('a locked directory', () => {
  it('is refused to another process until its holder is killed', async () => {
    const directory = await mkdtemp(join(scratch, 'data-'));
    const { child, said } = await holder(directory);
    expect(said).toBe('locked');
    const refused = await lockDirectory(directory);
    expect(!refused.ok && refused.error.type).toBe('held');
    expect(!refused.ok && refused.error.message).toMatch(
      /^\/.* is in use by another process: a directory belongs to one member at a time$/,
    );
    child.kill('SIGKILL');
    await once(child, 'exit');
    const locked = await lockDirectory(directory);
    expect(locked.ok).toBe(true);
    expect((await holder(directory)).said).toBe('held');
    if (locked.ok) await locked.value();
  });

  it('is free again once released, and leaves nothing behind', async () => {
    const directory = await mkdtemp(join(scratch, 'data-'));
    const first = await lockDirectory(directory);
    expect((await lockDirectory(directory)).ok).toBe(false);
    if (first.ok) await Promise.all([first.value(), first.value()]);
    expect(await readdir(directory)).toEqual([]);
    const second = await lockDirectory(directory);
    expect(second.ok).toBe(true);
    if (second.ok) await second.value();
  });
});

describe('locking', () => {
  it('a directory that does not exist says so', async () => {
    const locked = await lockDirectory(join(scratch, 'missing'));
    expect(!locked.ok && locked.error.message).toMatch(/^cannot lock \/.*missing: ENOENT/);
  });
});

describe('a locked file', () => {
  it('is given to who waits for its readers once they have ended, and refused while another may write to it', async () => {
    const path = join(scratch, 'db');
    await writeFile(path, 'pages');
    const reader = await lockFile(path, { isShared: true });
    const waits = { onLongWait: () => undefined };
    const waiting = lockFile(path, waits);
    // Takes as long as the first try of the one that waits.
    expect((await lockFile(path)).ok).toBe(false);
    if (reader.ok) await reader.value();
    const writer = await waiting;
    expect(writer.ok).toBe(true);
    expect((await lockFile(path, waits)).ok).toBe(false);
    if (writer.ok) await writer.value();
  });
});
