/** Runs etcd's Go client under a fault on real and on bundled members, side by side, and compares the outcomes. */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterOptions } from 'clusterctl';
import { execa } from 'execa';
import { beforeAll, describe, it } from 'vitest';
import * as z from 'zod';
import { SerialQueue } from '../../../src/base/async/serial-queue.ts';
import { recoveries } from '../../../src/etcd/recovery.ts';
import { startCluster } from '../../support/clusters/lenient-cluster.ts';
import { realProgram } from '../../support/real-etcd/real-etcd.ts';
import { install } from '../clients/programs.ts';
import { differences, type Outcomes } from './differences.ts';
import type { Row } from './rows.ts';

/** Longer than the request timeout, and than the sessions of the client. */
const faultMs = 9_000;
/** The client runs for this long before the fault and after it. */
const calmMs = 1_000;
/** A row with a difference is repeated, until the sets of outcomes overlap. */
const roundsMax = 6;

const outcomesSchema = z.record(z.string(), z.object({ failures: z.array(z.string()), longestMs: z.number() }));

/** Declares a test for each row. */
export function compareRows(rows: readonly Row[]): void {
  const etcd = realProgram('etcd') ?? '';
  describe.skipIf(etcd === '')('the Go client has the outcomes of real etcd (needs REAL_ETCD_DIR)', () => {
    let client = '';
    beforeAll(async () => {
      const built = await install({
        name: 'outcomes',
        files: ['go/go.mod', 'go/go.sum', 'go/outcomes/outcomes.go'],
        install: 'go build -o program',
        program: (folder) => ({ command: [join(folder, 'program')], env: {} }),
      });
      if (!built.ok) throw new Error(built.error);
      client = built.value.command[0] ?? '';
    }, 900_000);

    // A row mostly waits, but its nine members miss heartbeats with less than a processor.
    const lanes = Array.from({ length: availableParallelism() }, () => new SerialQueue());
    for (const [at, row] of rows.entries())
      it(`under ${row.fault}`, { timeout: 900_000, concurrent: row.startsAll !== true }, async ({ expect }) => {
        expect(await lanes[at % lanes.length]?.run(() => compare(client, etcd, row))).toEqual([]);
      });
  });
}

async function compare(client: string, etcd: string, row: Row): Promise<readonly string[]> {
  const real: Outcomes[] = [];
  const queue = new SerialQueue();
  let open = recoveries.map((recovery) => ({ recovery, runs: [] as Outcomes[] }));
  const unlisted = ({ recovery, runs }: (typeof open)[number]) =>
    differences(recovery, runs, real).filter((line) => row.listed?.test(line) !== true);
  for (let round = 0; round < roundsMax && open.length > 0; round++) {
    const run = async (runs: Outcomes[], options: ClusterOptions) => {
      let outcomes: Outcomes | null = null;
      const attempt = () => observe(client, row, options);
      while (outcomes === null) outcomes = await (row.startsAll ? queue.run(attempt) : attempt());
      runs.push(outcomes);
    };
    await Promise.all([
      run(real, { etcd, disks: row.needsDisks === true }),
      ...open.map(({ recovery, runs }) => run(runs, { recovery })),
    ]);
    open = open.filter((setting) => unlisted(setting).length > 0);
  }
  return open.flatMap(unlisted);
}

/** Resolves to null if the run must be repeated. */
async function observe(client: string, row: Row, options: ClusterOptions): Promise<Outcomes | null> {
  await using cluster = await startCluster(options);
  const leader = await cluster.leader();
  const [follower = leader, other = leader] = cluster.members.filter(({ name }) => name !== leader.name);
  const program = execa(client, [leader.endpoint, follower.endpoint, other.endpoint], {
    reject: false,
    timeout: 120_000,
  });
  try {
    const lines = createInterface(program.stdout)[Symbol.asyncIterator]();
    await lines.next();
    if (row.before !== undefined) await cluster.fault(row.before);
    // The fault must not always meet the same phase of the client's requests.
    await sleep(calmMs * (1 + Math.random()));
    // A busy machine can cause an election, after which the roles of the row are wrong.
    if ((await cluster.leader()).term !== leader.term) return null;
    const fault = row.fault
      .replaceAll('LEADER', leader.name)
      .replaceAll('FOLLOWER', follower.name)
      .replaceAll('OTHER', other.name);
    await cluster.fault(fault);
    await sleep(row.forMs ?? faultMs);
    await cluster.heal();
    await sleep(calmMs);
    program.stdin.end();
    const last = await lines.next();
    if (last.done === true) throw new Error(`the client failed: ${(await program).message}`);
    return outcomesSchema.parse(JSON.parse(last.value));
  } finally {
    program.kill('SIGKILL');
    await program;
  }
}
