import { expect, it } from 'vitest';
import type { Signal } from '../../../src/supervisor/process/machine.ts';
import type { StopSettings } from '../../../src/supervisor/process/servers.ts';
import { planStop } from '../../../src/supervisor/process/stop-plan.ts';
import type { GroupProcess } from '../../../src/supervisor/process/stop-tree.ts';

/** The pids count from 1, which is the leader and the default parent. Handlers are hidden, as on macOS. */
function planWith(settings: StopSettings, signal: Signal, ...processes: Partial<GroupProcess>[]) {
  const defaults = {
    command: 'worker',
    name: 'worker',
    pipes: [],
    script: null,
    catches: null,
    catchesSigterm: null,
    ignores: null,
    isSilent: false,
    stdin: '',
    stdout: '',
    stderr: '',
  };
  return planStop(
    processes.map((one, at) => ({ ...defaults, pid: at + 1, parentId: Math.min(at, 1), groupId: 1, ...one })),
    1,
    signal,
    settings,
  );
}

const plan = (signal: Signal, ...processes: Partial<GroupProcess>[]) => planWith({}, signal, ...processes);

const shell = (script: string | null) => ({ command: '/bin/bash ./run.sh', script });

it.each<[Partial<GroupProcess>, boolean]>([
  [{ command: 'npm run dev' }, true],
  [{ command: 'node /usr/lib/pnpm.cjs dev' }, true],
  [{ command: 'node .yarn/releases/yarn-4.1.0.cjs dev' }, true],
  [{ command: 'uv run rq worker' }, true],
  [{ command: 'uv --directory . run rq worker' }, true],
  [{ command: '/bin/uv tool uvx rq worker' }, true],
  [{ command: 'node --no-warnings --run dev' }, true],
  [{ command: 'node /usr/bin/corepack pnpm dev' }, true],
  [{ command: 'docker --host unix:///tmp/observer.sock compose up' }, true],
  [{ command: 'docker run --rm redis' }, false],
  [{ command: 'uvicorn app:app' }, false],
  [{ command: 'node make-thumbnails.js' }, false],
  [{ command: 'node timeout.js' }, false],
  [shell('source .venv/bin/activate\n# trap stop TERM\nworker'), true],
  [{ ...shell("trap 'kill 0' EXIT\nexport TERM=dumb\nworker"), catches: true }, true],
  [{ ...shell("trap 'kill 0' SIGINT SIGTERM EXIT\nworker & wait"), catches: true }, true],
  [shell("trap 'kill -TERM $pid 2>/dev/null; wait $pid' TERM\nworker & pid=$!; wait"), true],
  [shell("trap 'kill $(jobs -p)' INT TERM\nworker & wait"), true],
  [shell("trap 'kill -QUIT $pid' TERM\nworker & pid=$!; wait"), false],
  [shell("trap 'kill $(cat daemon.pid)' TERM\nworker"), false],
  [shell('trap stop SIGINT SIGTERM\nworker'), false],
  [shell('trap stop 2 15\nworker'), false],
  [{ ...shell('. ./traps.sh\nworker'), catches: true }, false],
  [shell('stop() {\n  echo got SIGTERM\n  kill -TERM "$pid"\n}\ntrap stop TERM\nworker & pid=$!'), true],
  [shell('stop() {\n  drain\n  kill "$pid"\n}\ntrap stop TERM\nworker & pid=$!'), false],
  [shell('trap "exit" INT TERM\ntrap "kill 0" EXIT\nworker & wait'), true],
  [shell("trap 'kill $p; wait $p; rm pid' TERM"), true],
  [shell("trap '' TERM"), false],
  [{ command: 'bash --norc -ic worker', script: 'worker', catches: true }, true],
  [shell(null), false],
  [shell("trap 'date; sleep 1; kill $p' TERM"), true],
  [shell("trap 'rm lock; kill 0' TERM"), true],
  [shell("trap 'rm term.lock' EXIT\ntouch term.lock"), true],
  [shell("trap 'rm lock; kill -9 $p' TERM"), true],
  [shell("set -eu\ntrap 'kill $p; rm lock' EXIT"), false],
  [shell("set -eu\ntrap 'kill $p || true; rm lock' EXIT"), true],
  [shell("trap 'kill $p && rm lock' TERM"), false],
  [shell("set -e; trap 'pkill -P $$; wait; rm lock' EXIT; worker & wait"), false],
  [shell("set -e; trap 'pkill -f worker; rm lock' EXIT; worker & wait"), false],
  [shell("set -e; trap 'jobs -p | xargs kill; rm lock' EXIT; worker & wait"), false],
  [shell("set -e; trap 'cat a.pid | xargs kill; rm lock' EXIT; worker & echo $! >a.pid; wait"), false],
  [shell("set -e; trap 'for p in $all; do halt $p; done; rm lock' EXIT; worker & all=$!; wait"), false],
  [shell("trap 'if ps -p $p; then rm lock; fi' EXIT; worker & p=$!; wait"), false],
  [shell("trap 'kill $p || exit; rm lock' TERM; worker & p=$!; wait"), false],
  [shell("set -e; trap 'echo $p; rm -r tmp.$$; rm lock' EXIT; worker & p=$!; wait"), true],
  [shell('trap "echo stopping; kill \\$p; wait" TERM; worker & p=$!; wait'), true],
])('%j is suspended until its child has exited: %s', (leader, isWrapper) => {
  expect(plan('SIGTERM', leader, {})).toMatchObject([{ wraps: isWrapper ? [2] : [] }, { after: [], isAwaited: true }]);
});

it.each([
  ['nginx', 'kill $!', [2]],
  ['nginx', 'pkill -P $$', [2]],
  ['nginx', 'kill -QUIT $!', []],
  ['postgres', 'kill $!', []],
])('a trap waits for %s only if `%s` would abort its graceful stop', (name, command, wraps) => {
  const script = shell(`set -e; trap '${command}; wait; rm lock' EXIT; server & wait`);
  expect(plan('SIGTERM', script, { name, stdin: '/dev/null' })[0]).toMatchObject({ wraps });
});

it('a reader waits for all writers before it in the pipeline', () => {
  const steps = plan(
    'SIGTERM',
    shell('a | b | c'),
    { stdout: 'pipe:[1]' },
    { stdin: 'pipe:[1]', stdout: 'pipe:[2]' },
    { stdin: 'pipe:[2]' },
  );
  expect(steps.map(({ after }) => after)).toEqual([[], [], [2], [2, 3]]);
});

it.each([
  ['a pipeline of Yarn 4', { stdout: 'socket:[1]' }, { stdin: 'socket:[2]' }, [2]],
  [
    'parallel scripts',
    { stdin: 'socket:[1]', stdout: 'socket:[2]' },
    { stdin: 'socket:[3]', stdout: 'socket:[4]' },
    [],
  ],
])('only a reader waits when a runner relays the streams of %s', (_, first, second, writers) => {
  const steps = plan('SIGTERM', { command: 'node yarn.js dev' }, first, second);
  expect(steps.map(({ after }) => after)).toEqual([[], [], writers]);
});

it('a server whose input a silent writer keeps open is signalled at once, and before its own reader and background jobs', () => {
  const steps = plan(
    'SIGINT',
    shell('db & tail -f /dev/null | server | tee log'),
    { ignores: true },
    { stdout: 'pipe:[1]', isSilent: true },
    { stdin: 'pipe:[1]', stdout: 'pipe:[2]' },
    { stdin: 'pipe:[2]' },
  );
  expect(steps.map(({ after }) => after)).toEqual([[], [3, 4], [], [], [4]]);
  expect(steps.map(({ drainMs }) => drainMs)).toEqual([0, 0, 0, 0, 2_000]);
});

it('processes that read from each other do not wait for each other', () => {
  const steps = plan(
    'SIGTERM',
    shell(''),
    { stdin: 'pipe:[2]', stdout: 'pipe:[1]' },
    { stdin: 'pipe:[1]', stdout: 'pipe:[2]' },
  );
  expect(steps.flatMap(({ after }) => after)).toEqual([]);
});

it.each([{ ignores: true }, { stdin: '/dev/null' }])(
  'a background job with %j gets SIGTERM after the foreground program',
  (job) => {
    expect(plan('SIGINT', shell('db & app'), job, {}).slice(1)).toMatchObject([
      { signal: 'SIGTERM', after: [3] },
      { signal: 'SIGINT', after: [] },
    ]);
  },
);

it("a program's child that ignores the signal does not prolong the stop", () => {
  expect(plan('SIGINT', {}, { ignores: true }).map(({ isAwaited }) => isAwaited)).toEqual([true, false]);
});

it('a wrapper that relays output keeps running until its child has exited', () => {
  expect(plan('SIGTERM', { command: 'pnpm --parallel dev' }, { stdout: 'socket:[1]' })[0]).toMatchObject({
    wraps: [2],
    isRelay: true,
  });
});

it.each<[string, Partial<GroupProcess>[], number[]]>([
  ["a program's job", [{}, { groupId: 2 }], [1]],
  ["a script's job", [shell('trap finish TERM'), { groupId: 2 }], [1]],
  ['a daemon beside the program', [shell(''), { groupId: 2 }, {}], [1, 3]],
  ['an interactive shell', [shell(''), { groupId: 2, command: 'zsh -i ' }], [1]],
  ["a wrapper's only command", [shell(''), { groupId: 2 }, { groupId: 2, parentId: 2 }], [1, 2, 3]],
])('a child in another group is signalled only if it is the program: %s', (_, processes, pids) => {
  expect(plan('SIGTERM', ...processes).map(({ pid }) => pid)).toEqual(pids);
});

it.each([
  [{ catches: true }, []],
  [{ catches: false }, [1]],
  [{ catches: true, stdin: '/dev/null' }, [1]],
])('with signalForeground, the child %j of a script with a trap waits for %j', (child, after) => {
  const settings = { signalChildren: false, signalForeground: true };
  expect(planWith(settings, 'SIGTERM', shell('trap : TERM; db & worker'), child)[1]).toMatchObject({ after });
});

it.each([
  ['bash', ''],
  ['dash', '/dev/null'],
])('all jobs of a line are held under %s, but not the foreground command', (_, stdin) => {
  const steps = plan('SIGTERM', shell('trap stop TERM; a & b & c'), { stdin: '/dev/null' }, { stdin }, {});
  expect(steps.map(({ holdMs }) => holdMs > 0)).toEqual([false, true, true, false]);
});
