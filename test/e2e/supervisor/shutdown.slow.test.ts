import { describe, expect, it } from 'vitest';
import { isLinux, isRunning, setsid } from '../../support/machine/processes.ts';
import { endlessGrace, startHarness } from './start-harness.ts';

const { clusterctl, procfile, startCase } = startHarness();

describe('clusterctl start', () => {
  it('forwards SIGTERM unchanged', async () => {
    const run = startCase('22-int');
    await run.seen(/up/);
    expect((await run.endBy('SIGTERM')).code).toBe(0);
    expect(run.lines).toContain('a | got term');
  });

  it('kills at once on the second Ctrl-C', async () => {
    const run = startCase('23-int-twice', ...endlessGrace);
    await run.seen(/(?:\| ready\n[\s\S]*){2}/);
    const { code } = await run.endBy('SIGINT', 'SIGINT');
    expect(code).toBe(0);
  });

  it('leaves no background job and no process that made its own session', async () => {
    const run = startCase('11-orphan', ...endlessGrace);
    await run.seen(/up/);
    // The other entry says nothing. A signal that arrives while its shell still starts jobs misses some of them.
    const sleeps = () => run.survivors().filter((line) => /^\d+ sleep 97\d/.test(line));
    // macOS hides the environment of its own programs.
    if (isLinux) await expect.poll(() => sleeps().length).toBe(4);
    await run.endBy('SIGINT');
    expect(run.survivors()).toEqual([]);
  });

  // Commands that run Node have sockets, others have pipes.
  it.skipIf(!isLinux).each([
    ['SIGINT', 'sleep 977'],
    ['SIGKILL', 'sleep 977'],
    ['SIGINT', 'node -e "setInterval(() => {}, 1e9)"'],
    ['SIGKILL', 'node -e "setInterval(() => {}, 1e9)"'],
  ] as const)(
    'leaves no daemon that has wiped its environment (needs Linux), ended by %s, beside %s',
    async (signal, beside) => {
      procfile(`a: env -i setsid sh -c 'echo pid $$; exec sleep 976' & exec ${beside}\n`);
      const run = clusterctl('start');
      await run.seen(/pid \d+/);
      const pid = /pid (\d+)/.exec(run.stdout.toString())?.[1] ?? '';
      run.child.kill(signal);
      await run.ended;
      // The guard looks through all processes of the machine, twice.
      await expect.poll(() => isRunning(Number(pid))).toBe(false);
    },
  );

  it('does not wait for a guard that is suspended', async () => {
    procfile('web: echo up; exec sleep 60\n');
    const run = clusterctl('start');
    await run.seen(/web \| up/);
    const { guardPid } = run;
    process.kill(guardPid, 'SIGSTOP');
    expect(await run.endBy('SIGINT')).toMatchObject({ code: 0 });
    expect(isRunning(guardPid)).toBe(false);
  });

  it('does not wait for a pipe that a stray process holds open', async () => {
    procfile(
      `d: ${setsid} node -e 'fs.writeFileSync("up", ""); setTimeout(Date, 6e5)' & until [ -e up ]; do sleep 0.05; done; echo done\n`,
    );
    const run = clusterctl('start');
    await run.ended;
    expect(run.lines).toContain('d | done');
  });

  it.each([
    ['INT', 'a | got int'],
    ['TERM', 'a | got term'],
    ['same', 'a | got int'],
  ])('stops with %s, if told so', async (signal, words) => {
    const run = startCase('22-int', '--stop-signal', signal);
    await run.seen(/up/);
    expect((await run.endBy('SIGINT')).code).toBe(0);
    expect(run.lines).toContain(words);
  });

  it('ends its processes when nobody reads its output any more', async () => {
    procfile('a: while :; do echo tick; sleep 0.1; done\nb: exec sleep 60\n');
    const run = clusterctl('start');
    await run.seen(/tick/);
    run.child.stdout?.destroy();
    expect((await run.ended).code).toBe(0);
  });
});
