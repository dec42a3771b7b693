import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { ok } from '../../../src/base/result.ts';
import { Journal } from '../../../src/chaos/load/etcd/journal.ts';
import { LoadKeys } from '../../../src/chaos/load/etcd/keys.ts';
import { Tally } from '../../../src/chaos/load/etcd/tally.ts';
import { Values } from '../../../src/chaos/load/etcd/values.ts';
import { WatchClient } from '../../../src/chaos/load/etcd/watch-client.ts';
import { HistoryFile } from '../../../src/chaos/load/history-file.ts';
import { Pause } from '../../../src/chaos/load/pause.ts';
import { EtcdClient } from '../../../src/etcd/client/etcd-client.ts';
import { watchResponse } from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import { framed, grpcServer } from '../../support/clients/grpc-answers.ts';
import { ManualClock } from '../../support/manual-clock.ts';

/**
 * Watches on a server until the load has ended at revision 5, which takes `loadMs` after the first watch has begun. Returns the types of the
 * lines in the history.
 */
async function watched({
  isSilent,
  loadMs = 0,
}: {
  readonly isSilent: boolean;
  readonly loadMs?: number;
}): Promise<readonly string[]> {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
  const path = join(folder, 'history.jsonl');
  const header = { clusterId: 1n, memberId: 1n, revision: 5, raftTerm: 1 };
  let begun = () => {};
  const hasBegun = new Promise<void>((resolve) => {
    begun = resolve;
  });
  const server = await grpcServer((stream) => {
    stream.respond({ ':status': 200, 'content-type': 'application/grpc' });
    const answer = (created: boolean) =>
      stream.write(framed(watchResponse.encode(watchResponse.create({ header, created }))));
    stream.once('data', () => {
      answer(true);
      // The client asks for progress as soon as the watch exists.
      stream.on('data', () => {
        begun();
        if (!isSilent) answer(false);
      });
    });
  });
  const clock = new ManualClock();
  const client = new EtcdClient({ endpoints: [server.address], clock });
  const file = new HistoryFile(path);
  const journal = new Journal(file, new Tally(), 0);
  const watch = new WatchClient(client, 1, {
    journal,
    values: new Values(16),
    keys: new LoadKeys(20),
    random: seededRandom(1),
    firstRevision: 2,
    asksForProgress: true,
  });
  const done = watch.run(new Pause());
  await hasBegun;
  await journal.carryOut(
    1,
    { type: 'put' },
    async () => ok({ header }),
    () => ({}),
  );
  await clock.advance(loadMs);
  watch.finish(5);
  if (isSilent) await clock.advance(10_000);
  await done;
  client.close();
  server.close();
  file.close();
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  rmSync(folder, { recursive: true });
  return lines.map((line) => JSON.parse(line).type).filter((type) => type !== 'put' && type !== 'leader');
}

it('a watch ends once it has heard of everything, and the history says if it has not', async () => {
  expect(new Set(await watched({ isSilent: false }))).toEqual(new Set(['watch', 'progress']));
  expect(await watched({ isSilent: true })).toEqual(['watch', 'waited']);
});

it('a watch that goes silent in the middle of the load is not replaced by another one', async () => {
  expect(await watched({ isSilent: true, loadMs: 20_000 })).toEqual(['watch', 'waited']);
});
