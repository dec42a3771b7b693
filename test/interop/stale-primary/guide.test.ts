import { it } from 'vitest';
import { runPage } from '../../manual/run-page.ts';
import { hasServers, python } from './servers.ts';

it.skipIf(!hasServers)(
  'the guide to failovers is red on both faulty clients, and green on the mended clients (needs redis-server and redis for Python)',
  { timeout: 240_000 },
  () =>
    runPage('docs/guides/database-failover.md', { PAGE_SET_UP: `mkdir bin; ln -s ${python} bin; PATH=$PWD/bin:$PATH` }),
);
