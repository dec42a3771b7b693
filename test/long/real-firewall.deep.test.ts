/** Real programs under faults, as a user who is not root. Needs Go, PostgreSQL, serf, nftables, iproute2, and user namespaces. */
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { findOnPath } from '../../src/supervisor/etcd/binary.ts';
import { UserRuns } from '../support/faults/user-runs.ts';
import { freeBasePort } from '../support/machine/ports.ts';

const runs = new UserRuns();
afterAll(() => runs.remove());

/** Debian keeps the server's programs off the PATH. */
const debian = '/usr/lib/postgresql';
const postgres = existsSync(debian) ? readdirSync(debian).map((version) => join(debian, version, 'bin')) : [];
const env = { PATH: [...postgres, process.env['PATH'], '/usr/sbin'].join(':'), CLUSTERCTL_TAP: 'on' };
const missingOf = (...programs: string[]) => programs.filter((one) => findOnPath(one, env.PATH) === null).join(', ');
const initdb = 'initdb --no-sync -A trust -U test data';

it("libpq, Go's gRPC and Serf see the same under a cut as under nftables' drop", async ({ skip }) => {
  const missing = missingOf('go', 'initdb', 'serf', 'nft', 'ip', 'unshare');
  if (missing !== '') skip(`needs ${missing}`);
  for (const file of ['go.mod', 'go.sum'])
    cpSync(join(import.meta.dirname, '../interop/real-etcd/current', file), join(runs.home, file));
  await execa('go', ['build', '-mod=mod', 'health.go'], { cwd: runs.home });
  const seenUnder = (cut: string) =>
    runs.open({ files: {}, env }).shell(`${initdb} >&2 && bash ../real-programs.sh ${cut}`);
  const [ours, kernels] = await Promise.all(['clusterctl', 'nftables'].map(seenUnder));
  expect(kernels).toMatch(/Connection timed out.*i\/o timeout.*EventMemberFailed/s);
  expect(ours).toBe(kernels);
});

it.for(['', '--links'])('an open session of PostgreSQL gets no answer under pause %s', async (flag, { skip }) => {
  if (missingOf('initdb') !== '') skip('needs initdb');
  const files = {
    Procfile: `db: pg_ctl -D data -o "-h 127.0.0.1 -p $PORT -k ''" -l log start\n`,
    'clusterctl.yaml': 'processes: { db: { pidFile: data/postmaster.pid, ready: finished } }',
    'session.sql': String.raw`\! ../bin/clusterctl fault pause db > /dev/null
      \! (sleep 3; echo healing; ../bin/clusterctl fault heal --all > /dev/null) &
      select 'answer';`,
  };
  const port = await freeBasePort(1);
  await using run = runs.open({ files, env });
  await run.shell(initdb);
  await run.clusterctl(`start --detach --base-port ${port} ${flag}`);
  expect(await run.shell(`psql -h 127.0.0.1 -p ${port} -U test -At -f session.sql postgres`)).toBe('healing\nanswer');
});
