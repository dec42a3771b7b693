/** Checks the flags, alone and against each other, before a member starts. The rules, their order and the error texts are etcd's. */

import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Duration } from '../../base/text/duration.ts';
import type { Release } from '../../etcd/releases.ts';
import type { LogConfig } from '../log/open.ts';
import { type Level, levels } from '../log/record.ts';
import { parseRotation, type RotationConfig } from '../log/rotation-config.ts';
import { gateEnabled } from './feature-gates.ts';
import type { EtcdFlagValues } from './flags.ts';
import type { StartupLines } from './startup-line.ts';
import { advertiseProblem, bindProblem, type EtcdUrl } from './urls.ts';

const electionTimeoutMaxMs = 50_000;
const samplesPerMillionMax = 1_000_000;

/** etcd logs this one problem twice. `parseCommand` recognises it by its text. */
export const advertiseUnset = '--advertise-client-urls is required when --listen-client-urls is set explicitly';

export type LoggingProblem =
  | { readonly type: 'invalid'; readonly error: string }
  /** etcd panics on an unknown level. Print this text on stderr and exit with code 2. */
  | { readonly type: 'panic'; readonly text: string };

/** Checks the logging flags. etcd checks them first. */
export function checkLogging(values: EtcdFlagValues): Result<LogConfig, LoggingProblem> {
  const invalid = (error: string): Result<never, LoggingProblem> => err({ type: 'invalid', error });
  const { logger } = values;
  if (logger === 'capnslog') return invalid('--logger=capnslog is removed in v3.5');
  if (logger !== 'zap') return invalid(`unknown logger option ${goQuote(logger)}`);

  const outputs = values['log-outputs'].length === 0 ? ['default'] : values['log-outputs'];
  if (outputs.length > 1 && outputs.includes('default')) {
    return invalid('multi logoutput for "default" is not supported yet');
  }
  const rotation = values['enable-log-rotation'] ? rotationOf(outputs, values['log-rotation-config-json']) : ok(null);
  if (!rotation.ok) return invalid(rotation.error);

  const level = parseLevel(values['log-level']);
  if (level === null) {
    return err({ type: 'panic', text: `panic: unrecognized level: ${goQuote(values['log-level'])}\n` });
  }
  const format = values['log-format'] === '' ? 'json' : values['log-format'];
  if (format !== 'json' && format !== 'console') {
    return invalid(`unknown log format: ${format}, supported values json, console`);
  }
  return ok({ level, format, outputs, ...(rotation.value !== null && { rotation: rotation.value }) });
}

/** Returns the first problem of the other flags, or null. Adds the warnings that etcd prints on the way to `lines`. */
export function checkFlags(
  values: EtcdFlagValues,
  advertiseClientUrls: readonly EtcdUrl[],
  lines: StartupLines,
  release: Release,
): string | null {
  const warn = (message: string): void => lines.add('warn', 'config/checks.ts', message);
  const listenProblem =
    bindProblem(values['listen-peer-urls']) ??
    bindProblem(values['listen-client-urls']) ??
    bindProblem(values['listen-client-http-urls']);
  if (listenProblem !== null) return listenProblem;
  if (values['listen-client-http-urls'].length === 0) {
    warn('Running http and grpc server on single port. This is not recommended for production.');
  }
  return (
    bindProblem(values['listen-metrics-urls']) ??
    hostPortProblem('initial-advertise-peer-urls', values['initial-advertise-peer-urls'], release) ??
    hostPortProblem('advertise-client-urls', advertiseClientUrls, release) ??
    bootstrapProblem(values, release) ??
    timingProblem(values) ??
    (advertiseClientUrls.length === 0 ? advertiseUnset : null) ??
    compactionModeProblem(values['auto-compaction-mode']) ??
    tracingProblem(values) ??
    leaseCheckpointProblem(values, warn) ??
    hashCheckProblem(values) ??
    defaultNameWarning(values, lines) ??
    tlsProblem(values)
  );
}

/** Returns a problem that etcd finds only when it starts to serve, or null. etcd logs these as "discovery failed". */
export function checkStart(values: EtcdFlagValues): string | null {
  return cipherProblem(values['cipher-suites']) ?? authTokenProblem(values['auth-token']);
}

export function cipherProblem(names: readonly string[]): string | null {
  const suite = names.find((name) => !isCipherSuite(name));
  return suite === undefined ? null : `unexpected TLS cipher suite ${goQuote(suite)}`;
}

function rotationOf(outputs: readonly string[], json: string): Result<RotationConfig, string> {
  const files = outputs.filter((output) => !['default', 'stderr', 'stdout'].includes(output));
  if ((outputs.length === 1 && files.length === 0) || files.length > 1) {
    return err('--log-outputs requires a single file path when --log-rotate-config-json is defined');
  }
  return parseRotation(json);
}

/** Parses one of zap's level names in upper or lower case. An empty text means info. */
function parseLevel(text: string): Level | null {
  if (text === '') return 'info';
  return levels.find((level) => level === text.toLowerCase()) ?? null;
}

function hostPortProblem(flag: string, urls: readonly EtcdUrl[], { advertisesSocketPaths }: Release): string | null {
  const problem = advertiseProblem(urls.filter(({ scheme }) => !(advertisesSocketPaths && scheme.startsWith('unix'))));
  if (problem === null) return null;
  const forms =
    advertisesSocketPaths && flag === 'advertise-client-urls'
      ? 'in the format "host:port", "unix:/path/to/socket" or "unixs:/path/to/socket"'
      : '"host:port"';
  return `--${flag} ${goQuote(urls.map((url) => url.text).join(','))} must be ${forms} (${problem})`;
}

function bootstrapProblem(values: EtcdFlagValues, { hasOldFlags }: Release): string | null {
  const endpoints = values['discovery-endpoints'];
  const ways = [values.discovery, values['initial-cluster'], values['discovery-srv'], endpoints.join('')];
  if (ways.filter((way) => way !== '').length > 1) {
    return `multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", ${hasOldFlags ? '"discovery", ' : ''}"discovery-endpoints" or "discovery-srv"`;
  }
  const v3Flags = ['token', 'cert', 'key', 'cacert', 'user', 'password'] as const;
  const v3 = endpoints.length > 0 || v3Flags.some((flag) => values[`discovery-${flag}`] !== '');
  if (values['discovery-proxy'] !== '' && v3) {
    return (
      'both v2 discovery settings (discovery, discovery-proxy) and v3 discovery settings (discovery-token, ' +
      'discovery-endpoints, discovery-cert, discovery-key, discovery-cacert, discovery-user, discovery-password) are set'
    );
  }
  if ((values['discovery-token'] !== '') !== endpoints.length > 0) {
    return 'both --discovery-token and --discovery-endpoints must be set';
  }
  return endpoints.some((endpoint) => endpoint.trim() === '')
    ? '--discovery-endpoints must not contain empty endpoints'
    : null;
}

function timingProblem(values: EtcdFlagValues): string | null {
  const heartbeatMs = values['heartbeat-interval'];
  const electionMs = values['election-timeout'];
  if (heartbeatMs === 0) return '--heartbeat-interval must be >0 (set to 0ms)';
  if (electionMs === 0) return '--election-timeout must be >0 (set to 0ms)';
  if (5 * heartbeatMs > electionMs) {
    return `--election-timeout[${electionMs}ms] should be at least as 5 times as --heartbeat-interval[${heartbeatMs}ms]`;
  }
  if (electionMs > electionTimeoutMaxMs) {
    return `--election-timeout[${electionMs}ms] is too long, and should be set less than ${electionTimeoutMaxMs}ms`;
  }
  return null;
}

function compactionModeProblem(mode: string): string | null {
  if (mode === 'periodic' || mode === 'revision') return null;
  return mode === '' ? 'undefined auto-compaction-mode' : `unknown auto-compaction-mode ${goQuote(mode)}`;
}

function tracingProblem(values: EtcdFlagValues): string | null {
  const rate = values['distributed-tracing-sampling-rate'];
  if (!values['enable-distributed-tracing'] || (rate >= 0 && rate <= samplesPerMillionMax)) return null;
  const reason = rate < 0 ? 'must be positive' : `must be less than ${samplesPerMillionMax}`;
  return `distributed tracing configurition is not valid: (tracing sampling rate ${reason})`;
}

function leaseCheckpointProblem(values: EtcdFlagValues, warn: (message: string) => void): string | null {
  const gates = values['feature-gates'];
  const checkpoint = gateEnabled(gates, 'LeaseCheckpoint');
  const persist = gateEnabled(gates, 'LeaseCheckpointPersist');
  if (checkpoint && !persist) {
    warn(
      'Detected that checkpointing is enabled without persistence. Consider enabling feature gate LeaseCheckpointPersist',
    );
  }
  return persist && !checkpoint
    ? 'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint'
    : null;
}

function hashCheckProblem(values: EtcdFlagValues): string | null {
  for (const flag of ['experimental-compact-hash-check-time', 'compact-hash-check-time'] as const) {
    const time: Duration = values[flag];
    if (time.nanoseconds <= 0n) return `--${flag} must be >0 (set to ${time})`;
  }
  return null;
}

function defaultNameWarning(values: EtcdFlagValues, lines: StartupLines): null {
  if (values.name !== 'default') return null;
  const message =
    "it isn't recommended to use default name, please set a value for --name. " +
    'Note that etcd might run into issue when multiple members have the same default name';
  lines.add('warn', 'config/checks.ts', message, { name: values.name });
  return null;
}

export function tlsProblem(
  values: Pick<EtcdFlagValues, 'tls-min-version' | 'tls-max-version' | 'cipher-suites'>,
): string | null {
  const [min, max] = [values['tls-min-version'], values['tls-max-version']];
  for (const version of [min, max]) {
    if (version !== '' && !tlsVersions.includes(version)) {
      return `unexpected TLS version ${goQuote(version)} (must be one of: ${tlsVersions.join(', ')})`;
    }
  }
  if (max !== '' && min > max) return `min version (${min}) is greater than max version (${max})`;
  if (min === 'TLS1.3' && values['cipher-suites'].length > 0) {
    return 'cipher suites cannot be configured when only TLS1.3 is enabled';
  }
  return null;
}

/** Accepts "simple", an empty text, or "jwt,key=value,…" with a sign-method. The contents of keys are checked where they are loaded. */
function authTokenProblem(text: string): string | null {
  const [type, ...options] = text.split(',');
  const keys = options.map((option) => option.split('='));
  const wellFormed = keys.every((pair) => pair.length === 2) && new Set(keys.map(([key]) => key)).size === keys.length;
  const complete = type === 'simple' || type === '' || (type === 'jwt' && keys.some(([key]) => key === 'sign-method'));
  return wellFormed && complete ? null : 'auth: invalid auth options';
}

/** From the oldest to the newest. Sorting them as texts gives the same order. */
const tlsVersions: readonly string[] = ['TLS1.2', 'TLS1.3'];

/** The names of TLS versions and cipher suites that etcd accepts: those of Go's crypto/tls, and two older spellings. */
function isCipherSuite(name: string): boolean {
  return cipherSuites.includes(name);
}

const cipherSuites: readonly string[] = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA',
  'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256',
  'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA',
  'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384',
  'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305',
  'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256',
  'TLS_ECDHE_ECDSA_WITH_RC4_128_SHA',
  'TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA',
  'TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA',
  'TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256',
  'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA',
  'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384',
  'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305',
  'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256',
  'TLS_ECDHE_RSA_WITH_RC4_128_SHA',
  'TLS_RSA_WITH_3DES_EDE_CBC_SHA',
  'TLS_RSA_WITH_AES_128_CBC_SHA',
  'TLS_RSA_WITH_AES_128_CBC_SHA256',
  'TLS_RSA_WITH_AES_128_GCM_SHA256',
  'TLS_RSA_WITH_AES_256_CBC_SHA',
  'TLS_RSA_WITH_AES_256_GCM_SHA384',
  'TLS_RSA_WITH_RC4_128_SHA',
];
