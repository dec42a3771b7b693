// Uses every program of the installed package, with TLS, a checked load and a fault. Each must leave a code cache for this Node.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster } from 'clusterctl';

const cluster = await startCluster({ tls: true });
const env = { ...process.env, ...cluster.env, ETCDCTL_ENDPOINTS: cluster.endpoints[0] };
const clusterctl = (...words) => execFileSync('node_modules/.bin/clusterctl', words, { env, encoding: 'utf8' });
try {
  assert.equal(clusterctl('etcdctl', 'lock', 'name', '--', 'echo', 'held'), 'held\n');
  clusterctl('etcdctl', 'snapshot', 'save', 'backup.db');
  clusterctl('etcdutl', 'snapshot', 'status', 'backup.db');
  await cluster.load({ puts: 50, gets: 50, watchers: 3 });
  await cluster.during(cluster.kill('leader'), () => cluster.newLeader());
  await cluster.check();
} finally {
  await cluster.close();
}
await (await startCluster({ processes: false })).close();
assert.match(clusterctl('test', '--members', '1', 'clusterctl status --cluster'), /^etcd1 +leader /m);

const cached = readdirSync(join(process.env.XDG_CACHE_HOME, 'clusterctl/code')).map((name) => name.split('-v')[0]);
const programs = ['clusterctl', 'etcd', 'etcdctl', 'etcdutl', 'host', 'member-host'];
// The bundles that a program loads late have caches too.
assert.deepEqual(cached.filter((name) => programs.includes(name)).sort(), programs);
