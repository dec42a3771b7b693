/** The dashboard over ordinary processes and a service, in a real tmux. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, it, onTestFinished } from 'vitest';
import { freePorts } from '../../support/machine/ports.ts';
import { tmuxPlace, whyNoTmux } from './dashboard-tmux.ts';

const bin = fileURLToPath(new URL('../../../bin/clusterctl', import.meta.url));
const skipped = whyNoTmux();
const place = tmuxPlace();

async function start(procfile: string) {
  writeFileSync(join(place.cwd, 'Procfile'), procfile);
  const terminal = await place.open(`exec ${bin} start --set-ports=false`);
  return { terminal, shows: (pattern: RegExp) => terminal.until(String(pattern), (screen) => pattern.test(screen)) };
}

describe.skipIf(skipped !== null)(
  `the dashboard${skipped === null ? '' : ` (${skipped})`}`,
  { timeout: 120_000 },
  () => {
    it('sends lines to a debugger that waits on a pipe', async () => {
      const { terminal, shows } = await start('web: [ ! -t 0 ] && while read -r line; do echo "got $line"; done\n');
      await shows(/web +● running/);
      await terminal.type('ap x\rnext');
      await shows(/web +● running[\s\S]*got p x[\s\S]*web> next/);
    });

    it('shows a stopped process as stopped, and a killed one as down', async () => {
      const { terminal, shows } = await start('a: sleep 1000\nb: sleep 1000\nc: sleep 1000\n');
      await shows(/3\/3 up/);
      await terminal.type('sjXy');
      await shows(/1\/2 up, 1 stopped[\s\S]*a +○ stopped.*\n.*b +✗ down, SIGKILL/);
    });

    it('keeps the run when its last process is stopped, and starts the process again', async () => {
      const { terminal, shows } = await start('web: echo >> starts; echo start $(wc -l < starts); exec sleep 1000\n');
      await shows(/start 1/);
      await terminal.type('s');
      await shows(/web +○ stopped/);
      await terminal.type('s');
      await shows(/start 2/);
    });

    it('logs a line when a service goes down and when it returns', async () => {
      const [port] = await freePorts(1);
      const server = createServer((socket) => socket.on('error', () => {}).resume());
      onTestFinished(() => void server.close());
      await once(server.listen(port, '127.0.0.1'), 'listening');
      writeFileSync(join(place.cwd, 'clusterctl.yaml'), `services:\n  db: 127.0.0.1:${port}\n`);
      const { shows } = await start('web: sleep 1000\n');
      await shows(/db +● service, up/);
      server.close();
      await shows(/db +\* service is down: .*refused/);
      server.listen(port, '127.0.0.1');
      await shows(/db +\* service is down.*\n.*db +\* service is up at 127/);
    });
  },
);
