/** Runs an application that destroys its data through each entry point, with and without the tap, beside a busy development. */
import { expect, it } from 'vitest';
import type { UserRuns } from '../faults/user-runs.ts';
import { type Development, postgresPrograms } from './development-servers.ts';

/** Fails unless it finds development's rows and none of its jobs. */
const migrate = `test "$(psql -XAt "$DATABASE_URL" -c 'select count(*) from orders')" = 3
test "$(redis-cli -u "$REDIS_URL" llen jobs)" = 0
psql -X "$DATABASE_URL" -c "insert into orders (note) values ('migrated')"
redis-cli -u "$REDIS_URL" set migrated yes`;

/** Fails unless it is on the servers of `migrate`. */
const destroy = `test "$(redis-cli -u "$REDIS_URL" get migrated)" = yes
psql -XAt "$DATABASE_URL" -c 'select note from orders' | grep -q migrated
psql -X "$DATABASE_URL" -c "insert into orders (note) values ('destroyed')"
redis-cli -u "$REDIS_URL" del jobs`;

const library = `const { execSync } = process.getBuiltinModule('child_process');
const { startCluster } = process.getBuiltinModule('module').createRequire(import.meta.url)('../dist/index.js');
for (const _ of [1, 2]) {
  const cluster = await startCluster({ procfile: 'Procfile' });
  execSync('sh -e destroy.sh', { env: { ...process.env, ...cluster.env } });
  await cluster.close();
}`;

const entryPoints = {
  test: '../bin/clusterctl test -- sh -e destroy.sh',
  scenario: '../bin/clusterctl chaos run s.yaml',
  search: '../bin/clusterctl chaos explore --plan search.yaml',
  library: 'node library.mjs',
};

export function destructiveProject({ dotenv }: Development): Readonly<Record<string, string>> {
  return {
    '.env': dotenv,
    Procfile: 'migrate: sh -e migrate.sh\nweb: exec sleep 600\n',
    'clusterctl.yaml':
      'services: { db: { env: DATABASE_URL } }\nprocesses: { migrate: { ready: finished, dependsOn: [db] }, web: { dependsOn: [migrate] } }',
    's.yaml': 'cluster: { procfile: Procfile }\nsteps: [{ run: sh -e destroy.sh }]\nsettle: 0s',
    'search.yaml': 'cluster: { procfile: Procfile }\nprobes: { destroy: { exec: sh -e destroy.sh } }',
    'migrate.sh': migrate,
    'destroy.sh': destroy,
    'library.mjs': library,
  };
}

/** The commands run as the user of `runs`. */
export function ownDataTable(
  runs: UserRuns,
  development: () => Development,
  env: Readonly<Record<string, string>> = {},
): void {
  const rows = Object.entries(entryPoints).flatMap(([name, line]) => ['on', 'off'].map((tap) => ({ name, line, tap })));
  it.for(rows)('$name with the tap $tap leaves development as it is', async ({ line, tap }) => {
    const before = await development().checksum();
    await using run = runs.open({ files: destructiveProject(development()), env: { ...env, CLUSTERCTL_TAP: tap } });
    const output = await run.shell(`PATH=$PATH:${postgresPrograms}; ${line} 2>&1; echo "exit $?"`);
    expect(output).toMatch(/exit 0$/);
    expect(await development().checksum()).toBe(before);
  });
}
