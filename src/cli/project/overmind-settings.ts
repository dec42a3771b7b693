/** Turns the OVERMIND_ variables, with which overmind's users set its flags, into clusterctl's flags. Pure. */

import { type Problem, severityOf } from '../../base/files/problem.ts';
import { parseGoBool } from '../../base/go/number.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { Variable } from '../../supervisor/env-file/merge.ts';
import type { Flag } from '../command-line/flags.ts';
import { settingsFlags } from '../command-line/shared-flags.ts';
import type { FileSetting, SettingsFile } from './settings-file.ts';

interface Meaning {
  readonly flag: FileSetting['flag'];
  /** Returns the value as our flag takes it. */
  readonly translate?: (value: string) => string;
}

const meanings: ReadonlyMap<string, Meaning> = new Map<string, Meaning>([
  ['OVERMIND_PROCFILE', { flag: 'procfile' }],
  ['OVERMIND_PORT', { flag: 'base-port' }],
  ['OVERMIND_TIMEOUT', { flag: 'grace' }],
  ['OVERMIND_SHOW_TIMESTAMPS', { flag: 'timestamps' }],
  ['OVERMIND_NO_PORT', { flag: 'set-ports', translate: negated }],
  // Entries that the variable does not name run once.
  [
    'OVERMIND_FORMATION',
    { flag: 'formation', translate: (value) => (/\ball=/.test(value) ? value : `all=1,${value}`) },
  ],
]);

const mayExit = 'any entry may exit, unless you pass --exit-on-any or --exit-on-error';

/** What does the same as a variable that sets no flag. */
const counterparts: ReadonlyMap<string, string> = new Map([
  ['OVERMIND_AUTO_RESTART', 'set restart: always for those processes in clusterctl.yaml'],
  ['OVERMIND_STOP_SIGNALS', 'set stopSignal for those processes in clusterctl.yaml'],
  ['OVERMIND_IGNORED_PROCESSES', 'set autostart: false for those processes in clusterctl.yaml'],
  ['OVERMIND_PROCESSES', 'name them after clusterctl start, or set autostart: false for the others in clusterctl.yaml'],
  ['OVERMIND_CAN_DIE', mayExit],
  ['OVERMIND_ANY_CAN_DIE', mayExit],
  ['OVERMIND_DAEMONIZE', 'use clusterctl start --detach'],
  ['OVERMIND_ROOT', 'set defaults.cwd in clusterctl.yaml'],
  ['OVERMIND_PORT_STEP', 'set port for each process in clusterctl.yaml'],
]);

/** Returns a sentence that names the counterpart of a variable of overmind, or null if it has none. */
export function counterpartOf(key: string): string | null {
  const counterpart = counterparts.get(key);
  return counterpart === undefined ? null : `${key} is ignored: ${counterpart}`;
}

/** These variables choose the env files, and have been obeyed already. */
const ofFiles = ['OVERMIND_ENV', 'OVERMIND_SKIP_ENV'];

/** Returns what the variables of the env files set, and the variables of the environment that no file replaces. */
export function overmindSettings(variables: readonly Variable[], environment: EnvironmentVariables): SettingsFile {
  const inherited = Object.entries(environment).map(([key, value = '']) => ({
    key,
    value,
    file: 'the environment',
    line: 0,
  }));
  const used = new Map(
    [...inherited, ...variables.filter((one) => one.shadowedBy === null)].map((one) => [one.key, one]),
  );
  const settings: FileSetting[] = [];
  const problems: Problem[] = [];
  for (const { key, value, file, line } of used.values()) {
    if (!key.startsWith('OVERMIND_') || ofFiles.includes(key) || value === '') continue;
    const report = (severity: Problem['severity'], message: string) =>
      problems.push({ file, line, column: 0, ...severityOf(severity, 'ignored-flag'), code: 'settings', message });
    const meaning = meanings.get(key);
    if (meaning === undefined) {
      report('warning', counterpartOf(key) ?? `${key} is ignored, because clusterctl does not support it`);
      continue;
    }
    const declared: Flag<unknown> = settingsFlags[meaning.flag];
    const text = meaning.translate?.(value) ?? value;
    const parsed = declared.parse(text, declared.default);
    if (parsed.ok) settings.push({ flag: meaning.flag, value: parsed.value, text, file, line });
    else report('error', `${key}: ${parsed.error}`);
  }
  return { settings, problems };
}

function negated(value: string): string {
  const parsed = parseGoBool(value);
  return parsed.ok ? String(!parsed.value) : value;
}
