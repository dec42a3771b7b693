/** Our Raft in one cluster with the library that real etcd uses. MIXED_SEEDS says how many seeds to run, and MIXED_FROM the first. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { afterAll, beforeAll, describe, test } from 'vitest';
import { OwnNode } from '../../server/raft/harness/own-node.ts';
import { expectSafeAndLive } from '../../server/raft/harness/sweep-seeds.ts';
import { Library, LibraryNode } from '../raft-oracle/library-node.ts';

const seedsInTest = 50;
const count = Number(process.env['MIXED_SEEDS'] ?? 100);
const first = Number(process.env['MIXED_FROM'] ?? 1);
const hasGo = execaSync('go', ['version'], { reject: false }).exitCode === 0;

describe.skipIf(!hasGo)('a cluster of our nodes and those of go.etcd.io/raft (needs Go)', () => {
  let folder: string;
  let library: Library;

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'raft-oracle-'));
    library = new Library(folder);
  });

  afterAll(async () => {
    await library.close();
    rmSync(folder, { recursive: true });
  });

  test.each(Array.from({ length: Math.ceil(count / seedsInTest) }, (_, at) => first + at * seedsInTest))(
    'has one leader a term, one log and fresh reads under faults, and then recovers: the seeds from %i',
    (from) => {
      expectSafeAndLive(
        Array.from({ length: seedsInTest }, (_, at) => from + at),
        [
          (settings, founding) => new OwnNode(settings, founding),
          (settings, founding) => new LibraryNode(library, settings, founding),
        ],
      );
    },
  );
});
