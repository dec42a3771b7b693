import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { SupervisorProcess } from '../../src/library/supervisor-process.ts';
import { scratchFolder } from '../support/clusters/clusters.ts';

type Parts = ConstructorParameters<typeof SupervisorProcess>;

it.each([
  [false, 'refused'],
  [true, 'closed'],
])('if close() is called during a request (%s), its failure has the code %s', async (closes, code) => {
  const control = join(scratchFolder(), 'control');
  const supervisor = new SupervisorProcess({ close: async () => '' } as Parts[0], { control } as Parts[1]);
  const server = createServer((socket) => {
    if (closes) void supervisor.close();
    socket.resume().end(`${JSON.stringify({ ok: false, error: 'the run was stopped during the fault' })}\n`);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(control), 'listening');
  await expect(supervisor.ask({ command: 'fault', words: ['rolling-restart'] })).rejects.toMatchObject({ code });
});
