// Uses the library as tests under Bun and Deno do: with TLS, a checked load and a fault. The last cluster must not keep the program alive.
import { startCluster } from 'clusterctl';

const cluster = await startCluster({ recovery: 'fast', tls: true });
try {
  await cluster.load({ puts: 50, gets: 50, watchers: 3 });
  await cluster.during(cluster.kill('leader'), () => cluster.newLeader());
  await cluster.check();
} finally {
  await cluster.close();
}
const last = await startCluster({ members: 1 });
await last.load({ puts: 50 });
await last.check();
console.log('passed');
