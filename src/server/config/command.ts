/** Turns the command line of `etcd`, its environment and its configuration file into a value that says what to do. */

import { errnoText } from '../../base/go/errno.ts';
import { goQuote } from '../../base/go/quote.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { defaultRecovery, recoveryIn, shortcutsOf } from '../../etcd/recovery.ts';
import { type Release, takeRelease } from '../../etcd/releases.ts';
import type { LogConfig } from '../log/open.ts';
import { advertiseUnset, checkFlags, checkLogging, checkStart } from './checks.ts';
import { parseCompaction } from './compaction.ts';
import { buildConfig, type EtcdConfig } from './config.ts';
import { defaultHost, isHidden } from './default-host.ts';
import { applyEnvironment, type EtcdFlags } from './environment.ts';
import { allFlags, type EtcdFlagValues, parseEtcdFlags } from './flags.ts';
import { gatedConflict, migratedValues, renamedConflict, warnOfDeprecated } from './migration.ts';
import { type StartupLine, StartupLines } from './startup-line.ts';
import { refusal, withoutEffect } from './support.ts';
import { type EtcdUrl, parseUrls } from './urls.ts';

export interface CommandInput {
  /** The name that the program was called by, for the log. */
  readonly program: string;
  /** The words after the program's name. */
  readonly args: readonly string[];
  readonly environment: EnvironmentVariables;
  /** Returns the text of a file. Throws as fs.readFileSync does. */
  readonly readFile: (path: string) => string;
}

export type ParsedCommand =
  | { readonly type: 'run'; readonly config: EtcdConfig; readonly lines: readonly StartupLine[] }
  /** Print `text` on stdout and exit with code 0. */
  | { readonly type: 'version'; readonly text: string }
  /** Print `usage` on stderr and `text` on stdout, and exit with code 0. */
  | { readonly type: 'help'; readonly usage: string; readonly text: string }
  | { readonly type: 'subcommand'; readonly name: 'gateway' | 'grpc-proxy'; readonly args: readonly string[] }
  /** Print `text` on stderr as it is, not as a log line. */
  | { readonly type: 'usageError'; readonly exitCode: 1 | 2; readonly text: string }
  /** Log the lines; the last line gives the reason. `log` is null if the logging flags are wrong or not checked yet. */
  | {
      readonly type: 'invalid';
      readonly exitCode: 1;
      readonly log: LogConfig | null;
      readonly lines: readonly StartupLine[];
    };

/** The input without --etcd-version, and the release that the flag chose. */
interface ReleaseInput extends CommandInput {
  readonly release: Release;
}

const defaultInitialCluster = allFlags['initial-cluster'].default;

/** Parses and checks everything the user set. Never throws on user input. The only I/O is `readFile`. */
export async function parseCommand(given: CommandInput): Promise<ParsedCommand> {
  const taken = takeRelease(given.args, given.environment);
  if (!taken.ok) return { type: 'usageError', exitCode: 2, text: `${taken.error}\n` };
  const { release, words } = taken.value;
  const input = { ...given, args: words, release };
  const [first, ...others] = input.args;
  if (first === 'gateway' || first === 'grpc-proxy') return { type: 'subcommand', name: first, args: others };

  const parsed = parseEtcdFlags(release, input.args);
  if (!parsed.ok) {
    const { flagHelp, usageText } = await import('./help.ts');
    if (parsed.error.type === 'help') return { type: 'help', usage: usageText, text: flagHelp(release) };
    return { type: 'usageError', exitCode: 2, text: `${parsed.error.message}\n${usageText}\n` };
  }
  const lines = new StartupLines();
  const [word] = parsed.value.rest;
  if (word !== undefined) return invalid(input, lines, null, `${goQuote(word)} is not a valid flag`);
  if (parsed.value.values.version) return { type: 'version', text: versionText(release) };

  const sourced = await applySources(input, parsed.value, lines);
  switch (sourced.type) {
    case 'stop':
      return sourced.command;
    case 'invalid':
      return invalid(input, lines, null, sourced.error);
    case 'flags':
      return checked(input, sourced, lines);
  }
}

interface Sourced {
  readonly type: 'flags';
  readonly flags: EtcdFlags;
  readonly clientCommonNames: readonly string[];
  /** Path of the configuration file, if one was read. */
  readonly file: string | null;
}

type SourceOutcome =
  | Sourced
  | { readonly type: 'invalid'; readonly error: string }
  | { readonly type: 'stop'; readonly command: ParsedCommand };

/** Applies the configuration file if there is one, else the environment. */
async function applySources(input: ReleaseInput, flags: EtcdFlags, lines: StartupLines): Promise<SourceOutcome> {
  const file = flags.values['config-file'] || (input.environment['ETCD_CONFIG_FILE'] ?? '');
  if (file === '') {
    const outcome = applyEnvironment(flags, input.environment, lines, input.release);
    if (outcome.type === 'applied') {
      return { type: 'flags', flags: outcome.flags, clientCommonNames: [], file: null };
    }
    if (outcome.type === 'invalid') return outcome;
    return { type: 'stop', command: { type: 'invalid', exitCode: 1, log: null, lines: lines.lines } };
  }

  let text: string;
  try {
    text = input.readFile(file);
  } catch (error) {
    return { type: 'invalid', error: `open ${file}: ${errnoText(error)}` };
  }
  const defaults = parseEtcdFlags(input.release, []);
  if (!defaults.ok) return { type: 'invalid', error: 'no arguments did not parse' };
  const { applyConfigFile } = await import('./config-file.ts');
  const outcome = await applyConfigFile(defaults.value, text, input.release);
  if (outcome.type === 'applied') {
    for (const { key, text: value } of outcome.durations) {
      const message = 'a duration in words is accepted here, but etcd itself refuses it: write whole nanoseconds';
      lines.add('warn', 'config/command.ts', message, { path: file, key, value });
    }
    for (const key of outcome.removedKeys) {
      const message = `etcd ${input.release.name} no longer knows this key of the configuration file, and ignores it`;
      lines.add('warn', 'config/command.ts', message, { path: file, key });
    }
    return { type: 'flags', flags: outcome.flags, clientCommonNames: outcome.clientCommonNames, file };
  }
  if (outcome.type === 'invalid') return outcome;
  return { type: 'stop', command: { type: 'usageError', exitCode: 1, text: outcome.text } };
}

/** Checks the flags in etcd's order and builds the configuration. */
function checked(input: ReleaseInput, { flags, clientCommonNames, file }: Sourced, lines: StartupLines): ParsedCommand {
  const { release } = input;
  const recovery = recoveryIn(input.environment);
  if (!recovery.ok) return { type: 'usageError', exitCode: 2, text: `${recovery.error}\n` };
  const conflict = gatedConflict(flags) ?? renamedConflict(flags);
  if (conflict !== null) return invalid(input, lines, null, conflict);
  if (flags.values['discovery-fallback'] === 'proxy') {
    const error = `v2 proxy is deprecated, and --discovery-fallback can't be configured as "proxy"`;
    return invalid(input, lines, null, error);
  }
  const values = migratedValues(withBootstrapDefaults(flags));
  const logging = checkLogging(values);
  if (!logging.ok) {
    if (logging.error.type === 'panic') return { type: 'usageError', exitCode: 2, text: logging.error.text };
    return invalid(input, lines, null, logging.error.error);
  }
  const log = logging.value;
  lines.loggingIsConfigured();

  const advertiseClientUrls = advertisedClientUrls(flags, file);
  const problem = checkFlags(values, advertiseClientUrls, lines, release);
  if (file !== null) {
    const message =
      'loaded server configuration, other configuration command line flags and environment variables will be ignored if provided';
    lines.add('info', 'config/command.ts', message, { path: file });
  }
  if (problem !== null) {
    warnOfDeprecated(flags, lines, release);
    return invalid(input, lines, log, problem);
  }
  const warningUnaryRequestDuration = unaryWarning(values, lines);
  if (typeof warningUnaryRequestDuration === 'string') return invalid(input, lines, log, warningUnaryRequestDuration);
  warnOfDeprecated(flags, lines, release);

  running(input, lines);
  const reachable = withReachableUrls(input, values, advertiseClientUrls, lines);
  const dataDir = values['data-dir'] === '' ? `${values.name}.etcd` : values['data-dir'];
  if (values['data-dir'] === '') {
    lines.add('warn', 'config/command.ts', "'data-dir' was empty; using default", { 'data-dir': dataDir });
  }
  const compaction = parseCompaction(values['auto-compaction-mode'], values['auto-compaction-retention']);
  const failure = checkStart(values) ?? (compaction.ok ? refusal(values) : compaction.error);
  if (failure !== null || !compaction.ok) {
    lines.add('fatal', 'config/command.ts', 'discovery failed', { error: failure ?? '' });
    return { type: 'invalid', exitCode: 1, log, lines: lines.lines };
  }
  warnOfNoEffect(flags, log, lines);
  const config = buildConfig(reachable, clientCommonNames, {
    release,
    shortcuts: shortcutsOf(recovery.value ?? defaultRecovery),
    dataDir,
    initialCluster: initialClusterOf(reachable),
    advertiseClientUrls: reachable['advertise-client-urls'],
    warningUnaryRequestDurationMs: warningUnaryRequestDuration,
    compaction: compaction.value,
    log,
  });
  return { type: 'run', config, lines: lines.lines };
}

/** Empties --initial-cluster if a discovery flag is set and the user gave no list. Discovery replaces the default list. */
function withBootstrapDefaults(flags: EtcdFlags): EtcdFlags {
  const { values, set } = flags;
  const discovers = [values.discovery, values['discovery-srv'], values['discovery-srv-name']].some((way) => way !== '');
  if (set.has('initial-cluster') || (!discovers && values['discovery-endpoints'].length === 0)) return flags;
  return { ...flags, values: { ...values, 'initial-cluster': '' } };
}

/**
 * Returns the client URLs to advertise. The list is empty, which is an error, if --listen-client-urls is set and --advertise-client-urls
 * is not. With a configuration file the default stays instead.
 */
function advertisedClientUrls(flags: EtcdFlags, file: string | null): readonly EtcdUrl[] {
  const missing = flags.set.has('listen-client-urls') && !flags.set.has('advertise-client-urls');
  return missing && file === null ? [] : flags.values['advertise-client-urls'];
}

/**
 * Returns the values with the URLs to advertise. Other machines can reach these URLs if the member listens on all
 * addresses.
 */
function withReachableUrls(
  { readFile }: CommandInput,
  given: EtcdFlagValues,
  advertiseClientUrls: readonly EtcdUrl[],
  lines: StartupLines,
): EtcdFlagValues {
  let values = { ...given, 'advertise-client-urls': advertiseClientUrls };
  const hidden = advertisingFlags.filter(([flag, listening]) =>
    isHidden(values[flag], allFlags[flag].default, values[listening]),
  );
  const host = hidden.length === 0 ? null : defaultHost(readFile);
  if (host === null) return values;
  lines.add('info', 'config/command.ts', 'detected default host for advertise', { host });
  for (const [flag, listening] of hidden) {
    const urls = parseUrls(`http://${host}:${values[listening][0]?.port}`);
    const changed = urls.ok ? { ...values, [flag]: urls.value } : values;
    if (isListed(changed)) values = changed;
  }
  return values;
}

/**
 * Whether the list of members, if there is one, has the peer URL that this member advertises. Without that URL, the
 * member could not start.
 */
function isListed(values: EtcdFlagValues): boolean {
  const list = initialClusterOf(values);
  return (
    list === '' ||
    values['initial-advertise-peer-urls'].every(({ text }) => list.split(',').some((one) => one.endsWith(`=${text}`)))
  );
}

/** The flags of advertised URLs, each with the flag of the listeners behind those URLs. */
const advertisingFlags = [
  ['initial-advertise-peer-urls', 'listen-peer-urls'],
  ['advertise-client-urls', 'listen-client-urls'],
] as const;

const warningUnaryRequestDefaultMs = 300;

/** Returns the duration in milliseconds, or an error text if both flags are set. */
function unaryWarning(values: EtcdFlagValues, lines: StartupLines): number | string {
  const stable = values['warning-unary-request-duration'].ms;
  const experimental = values['experimental-warning-unary-request-duration'].ms;
  if (stable !== 0 && experimental !== 0) {
    return (
      'both --experimental-warning-unary-request-duration and --warning-unary-request-duration flags are set. ' +
      'Use only --warning-unary-request-duration'
    );
  }
  if (experimental !== 0) {
    const message =
      '--experimental-warning-unary-request-duration is deprecated, and will be decommissioned in v3.7. ' +
      'Use --warning-unary-request-duration instead.';
    lines.add('warn', 'config/command.ts', message);
  }
  return stable || experimental || warningUnaryRequestDefaultMs;
}

/** Returns the value of --initial-cluster. A member that was given a name and no list forms a cluster of its own. */
function initialClusterOf(values: EtcdFlagValues): string {
  const text = values['initial-cluster'];
  if (values.name === 'default' || text !== defaultInitialCluster) return text;
  return values['initial-advertise-peer-urls'].map((url) => `${values.name || 'default'}=${url.text}`).join(',');
}

function warnOfNoEffect(flags: EtcdFlags, log: LogConfig, lines: StartupLines): void {
  const names = withoutEffect(flags);
  if (names.length > 0) {
    lines.add('warn', 'config/support.ts', 'flags are accepted but have no effect in this member yet', {
      flags: names,
    });
  }
  if (log.outputs.includes('systemd/journal')) {
    lines.add('warn', 'config/support.ts', 'logging to stderr instead of the systemd journal socket');
  }
}

function running(input: CommandInput, lines: StartupLines): void {
  lines.add('info', 'config/command.ts', 'Running: ', { args: [input.program, ...input.args] });
}

function invalid(input: CommandInput, lines: StartupLines, log: LogConfig | null, error: string): ParsedCommand {
  running(input, lines);
  lines.add('warn', 'config/command.ts', 'failed to verify flags', { error });
  if (error === advertiseUnset) {
    lines.add('warn', 'config/command.ts', 'advertise client URLs are not set', { error });
  }
  return { type: 'invalid', exitCode: 1, log, lines: lines.lines };
}

/** Returns four lines in etcd's format. Tools read the first line. The third names Node.js, which runs this member. */
function versionText({ version }: Release): string {
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  return [
    `etcd Version: ${version}`,
    'Git SHA: none (clusterctl)',
    `Go Version: none (Node.js ${process.version})`,
    `Go OS/Arch: ${process.platform}/${architecture}`,
    '',
  ].join('\n');
}
