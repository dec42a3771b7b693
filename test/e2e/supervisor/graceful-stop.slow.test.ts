/** A sample of the table in test/interop/graceful-stop.deep.test.ts, and the commands that it does not have. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { expectGracefulStop, StoppedRun, ways } from '../../support/clusters/ways-to-stop.ts';
import { setsid } from '../../support/machine/processes.ts';
import { pressedAgain, workplace } from '../supervisor-harness.ts';

const here = workplace('SIGTERM', (run) => expect.poll(() => run.survivors()).toEqual([]));
const read = (file: string) => readFileSync(join(here.cwd, file), 'utf8');
const idle = 'echo up; while :; do sleep 0.05; done';

const sample = Object.entries(ways).filter(([name]) => ['Ctrl-C', 'stop', 'a closed terminal'].includes(name));
for (const [row, [name, way]] of sample.entries())
  it(`a wrapped worker gets one signal and finishes its job after ${name}`, () =>
    expectGracefulStop(way, (index) => (index + row) % 2 === 0));

it('closing the terminal after Ctrl-C does not kill a process that is stopping', async () => {
  const onSignal = 'echo > stopping; until [ -e closed ]; do sleep 0.05; done; sleep 0.5; echo > saved; exit';
  const run = new StoppedRun({ stop() {} }, { db: { command: `trap '${onSignal}' INT; echo > up; ${idle}` } }, {});
  await run.until(() => run.read('up') !== '');
  run.type('\x03');
  await run.until(() => run.read('stopping') !== '');
  await pressedAgain();
  run.closeTerminal();
  run.write({ closed: '' });
  await run.until(() => run.read('saved') !== '');
});

describe('a stop', () => {
  const files = {
    'worker.sh': `for s in TERM USR1; do trap "echo $s >> got; sleep 0.4; echo saving; echo saved >> got; exit" $s; done; ${idle}`,
    'stubborn.sh': `trap '' TERM; ${idle}`,
    'cleanup.sh': `trap 'kill $!; wait; sleep 0.5; echo clean >> got' TERM; sh worker.sh & wait`,
    'spawn.js': `require('child_process').spawn('sh', ['worker.sh'], { stdio: 'inherit' });`,
  };
  async function stop(command: string, settings: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<string[]> {
    const all = { ...files, Procfile: `a: ${command}\n`, 'clusterctl.yaml': `processes: { a: { ${settings} } }` };
    for (const [name, text] of Object.entries(all)) writeFileSync(join(here.cwd, name), text);
    // The installation lacks the package for terminals.
    const run = here.run(['start'], { NODE_PATH: resolve('node_modules') });
    await run.seen(/a \| up/);
    await run.endBy(signal);
    return run.lines;
  }

  it.each([
    ['behind an unknown wrapper on a terminal', 'node spawn.js', 'tty: true', 'SIGTERM', 'TERM'],
    ['with a stop signal that kills its shell', 'sh worker.sh; true', 'stopSignal: USR1', 'SIGTERM', 'USR1'],
    ['in the background, after Ctrl-C', 'sh worker.sh & wait', 'tty: true', 'SIGINT', 'TERM'],
    ['below a script that forwards the signal', `trap 'kill $!' TERM; sh worker.sh & wait`, '', 'SIGTERM', 'TERM'],
    ['that has left the group of its shell', `${setsid} sh worker.sh; true`, 'tty: true', 'SIGTERM', 'TERM'],
    ['at the end of a pipeline', 'sleep 100 | sh worker.sh', '', 'SIGTERM', 'TERM'],
    ['that is piped into a loop', 'sh worker.sh | while read l; do echo $l; done', '', 'SIGTERM', 'TERM'],
    [
      'below a script that waits for a wrapper',
      `trap wait TERM; sh -c 'sh worker.sh; true' & wait`,
      '',
      'SIGTERM',
      'TERM',
    ],
  ] as const)('waits for a program %s', async (_, command, settings, signal, got) => {
    const lines = await stop(command, `grace: 5m, ${settings}`, signal);
    expect([read('got'), lines.includes('a | saving')]).toEqual([`${got}\nsaved\n`, true]);
  });

  it('lets the trap of a wrapper clean up on a terminal', async () => {
    await stop('sh cleanup.sh', 'grace: 5m, tty: true');
    expect(read('got')).toBe('TERM\nsaved\nclean\n');
  });

  it('does not run the rest of a command line', async () => {
    await stop('sh worker.sh && touch rest', '');
    expect(existsSync(join(here.cwd, 'rest'))).toBe(false);
  });

  it('leaves no suspended wrapper if the supervisor is killed', async () => {
    writeFileSync(join(here.cwd, 'Procfile'), `a: sh -c "trap 'echo stopping' TERM; ${idle}"; true`);
    const run = here.run(['start', '--grace', '5m']);
    await run.seen(/a \| up/);
    run.child.kill('SIGTERM');
    await run.seen(/a \| stopping/);
    await run.endBy('SIGKILL');
    await expect.poll(() => run.survivors()).toEqual([]);
  });

  it('kills a program, its wrapper and its reader after the grace period', async () => {
    const lines = await stop('sh stubborn.sh | cat', 'grace: 200ms');
    expect(lines.at(-1)).toBe('a | terminated by SIGKILL');
  });
});
