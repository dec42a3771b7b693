/** Compares a project under its original tool and under `clusterctl init && clusterctl start`. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import type { SetUp } from '../../src/cli/init/set-up.ts';
import { findOnPath } from '../../src/supervisor/etcd/binary.ts';
import { freePorts } from '../support/machine/ports.ts';

const clusterctl = resolve(import.meta.dirname, '../../bin/clusterctl');
const packages = ['npm-run-all@4.1.5', 'concurrently@9.2.5', 'mprocs@0.9.6'];
const tools = join(homedir(), '.cache/clusterctl/clients', packages.join('+'));
const path = process.env['PATH'] ?? '';

beforeAll(async () => {
  if (!existsSync(join(tools, 'node_modules/.package-lock.json')))
    await execa('npm', ['install', '--no-audit', '--no-fund', '--prefix', tools, ...packages]);
});

/**
 * Records each start. It exits once `expected` starts are recorded, because some tools stop everything at the first
 * exit. `flaky` fails once, after more than a second, because mprocs does not restart on an earlier exit.
 */
const stub = (expected: number) => `const fs = require('fs');
const [file, args] = [__dirname + '/starts', process.argv.slice(2)];
fs.appendFileSync(file, JSON.stringify({ args, cwd: process.cwd(), env: process.env }) + '\\n');
const starts = () => fs.readFileSync(file, 'utf8').trim().split('\\n');
if (args[0] === 'flaky') {
  process.exitCode = starts().filter((line) => line.includes('["flaky"')).length === 1 ? 1 : 0;
  setTimeout(() => {}, 1200);
} else setInterval(() => starts().length >= ${expected} && process.exit(0), 20);`;

interface Start {
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
}

/** The variables by which shells and supervisors describe themselves; docs/guides/init.md lists those of clusterctl. */
const toolVariable = /^(?:_|SHLVL|(?:OLD)?PWD|PATH|PS|CLUSTERCTL_.*|FORCE_COLOR|TERM|PYTHONUNBUFFERED|RUBYOPT)$/;
const npmVariable = /^(?:npm_.*|INIT_CWD|NODE|COLOR|EDITOR)$/;

/** Checks that both tools start the same programs in the same folders, and that each differing variable is noted. */
async function compare(files: Readonly<Record<string, string>>, original: string, starts: number): Promise<SetUp> {
  const cwd = mkdtempSync(join(tmpdir(), 'clusterctl-init-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  for (const [name, text] of Object.entries({
    '.env': 'SHARED=1\n',
    'sub/empty': '',
    'stub.cjs': stub(starts),
    ...files,
  })) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
  symlinkSync(join(tools, 'node_modules'), join(cwd, 'node_modules'));
  const env = { PATH: path, HOME: cwd, TERM: 'xterm', INHERITED: 'shell', npm_config_update_notifier: 'false' };
  const run = execa({ cwd, env, extendEnv: false, timeout: 80_000 });
  const takeStarts = (): Start[] => {
    const lines = readFileSync(join(cwd, 'starts'), 'utf8').trim().split('\n').sort();
    rmSync(join(cwd, 'starts'));
    return lines.map((line) => JSON.parse(line));
  };
  await run('sh', ['-c', `exec ${original}`]);
  const before = takeStarts();
  const setUp: SetUp = JSON.parse((await run(clusterctl, ['init', '--json'])).stdout);
  await run(clusterctl, ['start']);
  const notes = setUp.notCarriedOver.join('\n');
  const isExplained = (name: string) =>
    toolVariable.test(name) || notes.includes(npmVariable.test(name) ? 'npm_*' : name);
  const unexplained = (start: Start): Start => ({
    ...start,
    env: Object.fromEntries(Object.entries(start.env).filter(([name]) => !isExplained(name))),
  });
  expect(before).toHaveLength(starts);
  expect(takeStarts().map(unexplained)).toEqual(before.map(unexplained));
  return setUp;
}

it.each([
  ['run-p dev:*', 2],
  ['npm-run-all --parallel dev:**', 3],
  ['concurrently "npm:dev:*"', 3],
  [`concurrently "npm run dev:a*" "cd sub && node ../stub.cjs 'two words'"`, 2],
])('runs what `%s` runs', async (dev, starts) => {
  const scripts = {
    dev,
    'dev:api': 'node stub.cjs api',
    'dev:web': 'node stub.cjs web',
    'dev:db:reset': 'node stub.cjs reset',
  };
  const { entries } = await compare({ 'package.json': JSON.stringify({ scripts }) }, 'npm run dev', starts);
  expect(entries).toHaveLength(starts);
});

// One process at a time: with two, mprocs can miss an exit on a busy machine.
it.each([
  ['restarts', '{ cmd: [node, stub.cjs, flaky], autorestart: true }', 2],
  [
    'folder and variables',
    `{ shell: 'node ../stub.cjs "\${PATH##*:}"', cwd: <CONFIG_DIR>/sub, add_path: last, env: { A: b, INHERITED: null } }`,
    1,
  ],
])('keeps the %s of a process in mprocs', async (_, proc, starts) => {
  const config = `procs:\n  app: ${proc}\n  manual: { shell: node stub.cjs manual, autostart: false }\n`;
  // Presses q once all starts are recorded.
  const onTerminal = `touch starts
{ while [ "$(wc -l < starts)" -lt ${starts} ]; do sleep 0.1; done; while printf q; do sleep 0.2; done; } |
  script -qec 'stty rows 24 cols 80; node_modules/.bin/mprocs' /dev/null`;
  await compare({ 'mprocs.yaml': config, 'terminal.sh': onTerminal }, 'sh terminal.sh', starts);
});

it.for(['', '--env /dev/null', '-e .env,more.env'])(
  'runs what `foreman start %s` runs in bin/dev',
  async (flags, { skip }) => {
    if (findOnPath('foreman', path) === null) skip('needs foreman');
    const [port] = await freePorts(1);
    const files = {
      Procfile: 'web: node stub.cjs production\n',
      'Procfile.dev': 'web: node stub.cjs web $PORT\n',
      '.env': 'SHARED=1\nINHERITED=file\nEXPANDED=$SHARED\n',
      'more.env': 'SHARED=2\n',
      'bin/dev': `export PORT="\${PORT:-${port}}"\nexport DEBUGGER=on\nexec foreman start -f Procfile.dev ${flags} "$@"\n`,
    };
    await compare(files, 'sh bin/dev', 1);
  },
);
