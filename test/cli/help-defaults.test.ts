/** Compares each default that a command's help shows with the value that the command uses. */
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { execaSync } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { settleWithinDefault } from '../../src/chaos/scenario/parse-action.ts';
import { listAllCommands } from '../../src/cli/command-line/command.ts';
import { durationMs, type Flags, valuesOf } from '../../src/cli/command-line/flags.ts';
import { runFlags } from '../../src/cli/command-line/shared-flags.ts';
import { commands } from '../../src/cli/command-table.ts';
import { forDefaultMs, outDefault } from '../../src/cli/commands/chaos-explore.ts';
import { defaultTimeoutMs } from '../../src/cli/commands/reset.ts';
import { linesBefore } from '../../src/cli/logs/follow-history.ts';
import { runOptions } from '../../src/cli/project/run-options.ts';
import { defaultRecovery } from '../../src/etcd/recovery.ts';
import { defaultRelease } from '../../src/etcd/releases.ts';
import { procfileOf, type RunOptions, stateDirOf } from '../../src/run/options.ts';
import { readyTimeoutMs } from '../../src/run/processes/ready.ts';
import { isolatedRun } from '../../src/run/project/isolated.ts';
import { withBasePort } from '../../src/run/project/planned-specs.ts';
import { processSettings } from '../../src/run/project/process-settings.ts';
import { emptyConfig } from '../../src/supervisor/config/settings.ts';
import { languageOf } from '../../src/ui/tour/languages.ts';

const root = realpathSync(join(import.meta.dirname, '../..'));
const folder = realpathSync(mkdtempSync(join(tmpdir(), 'clusterctl-test-')));
afterAll(() => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, 'Procfile'), 'web: sleep 1\netcd: etcd\n');
writeFileSync(join(folder, '.env'), 'FROM_ENV_FILE=1\n');
writeFileSync(join(folder, 'clusterctl.yaml'), 'processes: { web: { env: { FROM_SETTINGS: "1" } } }\n');

function clusterctl(...words: readonly string[]): string {
  return execaSync(join(root, 'bin/clusterctl'), words, { cwd: folder, all: true }).all;
}

function exported(format: string, file: string, ...flags: readonly string[]): string {
  mkdirSync(join(folder, format), { recursive: true });
  clusterctl('export', format, format, ...flags);
  return readFileSync(join(folder, format, file), 'utf8');
}

const isolated = await isolatedRun({ ...runOptions({}), members: 1 }, () => 7_100);
afterAll(() => isolated.removeFolders());
const unit = exported('systemd', 'app-web.1.service');
const environment = clusterctl('exec', 'env');
const bundledEtcd = clusterctl('exec', 'sh', '-c', 'realpath "$(command -v etcd)"');

/** Returns whether the command uses the `shown` default. `options` are the options of the command without any flag. */
type Comparison = (shown: string, options: RunOptions) => boolean;

const isTime = (ms: number) => (shown: string) => durationMs(shown) === ms;
const settingsOf = (options: RunOptions) =>
  processSettings({ name: 'web', entry: 'web', instance: 1, port: null }, emptyConfig, options);

/** By `COMMAND FLAG`, or else by `FLAG`. */
const comparisons: Readonly<Record<string, Comparison>> = {
  procfile: (shown, options) => shown === procfileOf(options),
  config: (shown) => shown === 'clusterctl.yaml' && unit.includes('FROM_SETTINGS'),
  env: (shown) => shown === '.env' && environment.includes('FROM_ENV_FILE=1'),
  'base-port': (shown, options) => shown === String(withBasePort(options, emptyConfig, {}).basePort),
  'test base-port': (shown) => shown === 'a free port' && isolated.options.basePort === 7_100,
  'state-dir': (shown, options) => shown === relative('.', stateDirOf(options)),
  'test state-dir': (shown) => shown === 'a temporary one' && dirname(isolated.stateDir) === tmpdir(),
  grace: (shown, options) => isTime(settingsOf(options).graceMs)(shown),
  'stop-signal': (shown, options) => shown.startsWith('same') && settingsOf(options).stopSignal === null,
  'export stop-signal': (shown) => !/KillSignal=/.test(unit.replace(`KillSignal=SIG${shown}`, '')),
  etcd: (shown) => shown === 'bundled' && bundledEtcd.startsWith(root),
  'etcd-version': (shown) => shown === defaultRelease.name,
  recovery: (shown) => shown === defaultRecovery,
  'history-files': (shown, { history }) => shown === String(history?.files),
  'history-size': (shown, { history }) => shown === `${(history?.fileBytes ?? 0) / 2 ** 20}M`,
  'start deadline': isTime(readyTimeoutMs),
  'test deadline': isTime(readyTimeoutMs),
  'reset deadline': isTime(defaultTimeoutMs),
  'attach lines': (shown) => shown === String(linesBefore),
  'chaos explore for': isTime(forDefaultMs),
  'chaos explore settle-within': (shown) => shown === settleWithinDefault,
  'chaos init settle-within': (shown) => shown === settleWithinDefault,
  'chaos explore out': (shown) => shown === outDefault,
  'tour lang': (shown) => shown === 'that of the locale' && languageOf({ LANG: 'zh_CN.UTF-8' }) === 'zh',
  'export app': (shown) => unit.includes(`PartOf=${shown}`),
  'export user': (shown) => shown.startsWith('--app') && unit.includes('User=app'),
  'export log': (shown) =>
    shown === 'the journal, or /var/log/APP' &&
    !unit.includes('/var/log') &&
    exported('supervisord', 'app.conf').includes('/var/log/app/'),
  'export etcd-image': (shown) =>
    shown === "etcd's own" && exported('compose', 'compose.yaml', '--image', 'app').includes('etcd-development/etcd:'),
};

/** These defaults are the absence of a limit, so the flag must be null unless it is given. */
const withoutLimit: Readonly<Record<string, string>> = {
  'wait deadline': 'never',
  'logs lines': 'all',
  'chaos explore jobs': 'by CPU use',
};

/** Returns the value in `(default VALUE)`, `(default: VALUE)` or `VALUE (default)`. */
function shownDefault(summary: string): string | undefined {
  const [, before, after] = /(\w+) \(default\)|\(default:? ([^)]*)\)/.exec(summary) ?? [];
  return before ?? after?.replace(/; - reads stdin$/, '');
}

const shown = (await listAllCommands(commands)).flatMap(([command, { flags }]) =>
  Object.entries(flags).flatMap(([name, { summary, isUnlisted }]) => {
    const value = isUnlisted ? undefined : shownDefault(summary);
    return value === undefined ? [] : [[command, name, value, flags] as const];
  }),
);

it.each(shown)('%s uses the default of --%s that its help shows: %s', (command, name, value, flags: Flags) => {
  const key = `${command} ${name}`;
  const own = Object.entries(valuesOf(flags, new Map())).filter(([flag]) => flag in runFlags);
  if (key in withoutLimit) return expect([value, flags[name]?.default]).toEqual([withoutLimit[key], null]);

  const compare = comparisons[key] ?? comparisons[name];
  expect(compare, 'each shown default needs a comparison').toBeDefined();
  expect(compare?.(value, runOptions(Object.fromEntries(own)))).toBe(true);
});

it('a command that only chooses a run does not describe its flags as `start` does', async () => {
  const all = await listAllCommands(commands);
  const start = all.find(([name]) => name === 'start')?.[1].flags ?? {};
  const choosing = all.filter(
    ([name, { flags }]) => name !== 'start' && flags['rpc-port'] && !flags['rpc-port'].isUnlisted,
  );
  const copied = choosing.flatMap(([name, { flags }]) =>
    ['members', 'state-dir', 'rpc-port']
      .filter((flag) => flags[flag]?.summary === start[flag]?.summary)
      .map((flag) => `${name} --${flag}`),
  );
  expect([choosing.length > 15, copied]).toEqual([true, []]);
});
