/** A program that writes to a backend until it is killed, and what its database must hold then. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import type { Backend } from '../../../../src/server/storage/backend/backend.ts';

const source = (path: string) => fileURLToPath(new URL(`../../../../src/${path}`, import.meta.url));

/**
 * Builds a program that gets the path of a database. For each mark, it puts a record whose revision is the
 * mark's index, and does so forever. At every third mark, it also deletes the record 1000 revisions before. It prints the index of each
 * commit.
 */
export async function buildWriter(folder: string): Promise<string> {
  const outfile = join(folder, 'writer.mjs');
  const contents = `
    import { openBackend } from ${JSON.stringify(source('server/storage/backend/open.ts'))};
    import { nodeDisk } from ${JSON.stringify(source('server/storage/node-disk.ts'))};
    import { nodeClock } from ${JSON.stringify(source('base/node-ports.ts'))};
    import { bucketKeyBytes, writeBucketKey } from ${JSON.stringify(source('server/mvcc/revision.ts'))};
    const [path] = process.argv.slice(2);
    const opened = await openBackend({ disk: nodeDisk, clock: nodeClock, path, batchIntervalMs: 2, batchLimit: 300 });
    const backend = opened.value;
    const keyOf = (revision) => {
      const key = Buffer.alloc(bucketKeyBytes);
      writeBucketKey(key, revision, 0, false);
      return key;
    };
    // mvccpb.KeyValue {1 key, 5 value}.
    const record = Buffer.concat([Buffer.from('0a016b2ac801', 'hex'), Buffer.alloc(200, 'v')]);
    let index = backend.committedIndex;
    backend.onCommitted = () => console.log(backend.committedIndex);
    setInterval(() => {
      for (let i = 0; i < 20; i++) {
        index++;
        const writer = backend.put('key', bucketKeyBytes, record.length);
        writer.raw(keyOf(index));
        writer.raw(record);
        if (index % 3 === 0 && index > 1000) backend.delete('key', keyOf(index - 1000));
        backend.mark(index, 1);
      }
    }, 1);`;
  await build({
    stdin: { contents, resolveDir: folder },
    bundle: true,
    platform: 'node',
    format: 'esm',
    outfile,
  });
  return outfile;
}

/** Runs the writer until it has reported `commits` commits, and kills it. Returns the last index that it reported. */
export async function writeUntilKilled(writer: string, path: string, commits: number): Promise<number> {
  const child = spawn(process.execPath, [writer, path], { stdio: ['ignore', 'pipe', 'inherit'] });
  let output = '';
  await new Promise<void>((resolve) => {
    child.stdout.on('data', (data: Buffer) => {
      output += data.toString('latin1');
      if (output.split('\n').length > commits) resolve();
    });
  });
  child.kill('SIGKILL');
  await once(child, 'close');
  return Number(output.slice(0, output.lastIndexOf('\n')).split('\n').at(-1));
}

/** Returns the revisions of the writer's records if the last mark is that of `index`. */
export function revisionsAt(index: number): number[] {
  const revisions = Array.from({ length: index }, (_, i) => i + 1);
  return revisions.filter((revision) => (revision + 1000) % 3 !== 0 || revision + 1000 > index);
}

/** Returns the revisions of the records in the database. */
export function revisionsIn(backend: Backend): number[] {
  const revisions: number[] = [];
  const cursor = backend.seek('key', Buffer.alloc(0));
  while (cursor.next()) revisions.push(Number(Buffer.from(cursor.key).readBigUInt64BE()));
  return revisions;
}
