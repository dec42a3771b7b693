/**
 * Reads the YAML file of --config-file. Its keys are the names of flags, except in the sections for TLS, discovery and sockets. As in
 * etcd, unknown keys are ignored, and so are all flags and environment variables that are set beside the file.
 */

import { assignFlag, type ParsedFlags } from '../../base/go/flags.ts';
import { isObject } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Release } from '../../etcd/releases.ts';
import type { EtcdFlags } from './environment.ts';
import { allFlags, type FlagName, flagsOf, hasFlag, legacyFlags } from './flags.ts';

export type FileOutcome =
  | {
      readonly type: 'applied';
      readonly flags: EtcdFlags;
      /** The common names that clients may have. There is no flag for them. */
      readonly clientCommonNames: readonly string[];
      readonly durations: readonly DurationText[];
      /** The keys that only an older release knows. They have no effect. */
      readonly removedKeys: readonly string[];
    }
  /** Report the error with "failed to verify flags". */
  | { readonly type: 'invalid'; readonly error: string }
  /** Print the text without a log line around it and exit with code 1. etcd does this for bad URLs in the file. */
  | { readonly type: 'badUrls'; readonly text: string };

/** A duration written as text, such as 1h. This member accepts it; etcd itself accepts only whole nanoseconds. */
export interface DurationText {
  readonly key: FlagName;
  readonly text: string;
}

/** Applies the text of a configuration file on top of the defaults. It is asynchronous because it loads the YAML parser on demand. */
export async function applyConfigFile(defaults: EtcdFlags, text: string, release: Release): Promise<FileOutcome> {
  const { readGoYaml } = await import('../../base/files/go-yaml.ts');
  const parsed = readGoYaml(text);
  if (!parsed.ok) return { type: 'invalid', error: `error converting YAML to JSON: yaml: ${parsed.error}` };
  if (parsed.value === null)
    return { type: 'applied', flags: defaults, clientCommonNames: [], durations: [], removedKeys: [] };
  if (!isObject(parsed.value)) {
    return invalid(`cannot unmarshal ${jsonKind(parsed.value)} into Go value of type embed.configYAML`);
  }

  const table = flagsOf(release);
  const durations: DurationText[] = [];
  const removedKeys: string[] = [];
  let flags: ParsedFlags<typeof allFlags> = defaults;
  let clientCommonNames: readonly string[] = [];
  for (const setting of settingsOf(parsed.value)) {
    if (setting.type === 'mismatch') {
      const target = `Go struct field ${setting.path} of type ${setting.goType}`;
      return invalid(`cannot unmarshal ${jsonKind(setting.value)} into ${target}`);
    }
    if (setting.type === 'clientCommonNames') {
      clientCommonNames = setting.names;
      continue;
    }
    if (!hasFlag(release, setting.flag)) {
      removedKeys.push(setting.flag);
      continue;
    }
    if (goTypeOf(setting.flag) === '[]string' && Array.isArray(setting.value)) {
      // As a text, a name with a comma would become two, and certificates with one of them would be allowed.
      if (setting.value.length > 0) flags = withList(flags, setting.flag, setting.value.map(String));
      continue;
    }
    const text = flagText(setting.flag, setting.value);
    if (!text.ok && Object.hasOwn(legacyFlags, setting.flag)) continue; // etcd 3.6 does not know the key, so it ignores the value
    if (!text.ok)
      return invalid(
        `cannot unmarshal ${text.error.found} into Go struct field ${setting.path} of type ${text.error.goType}`,
      );
    if (text.value === null) continue;
    if (goTypeOf(setting.flag) === 'time.Duration' && typeof setting.value === 'string') {
      durations.push({ key: setting.flag, text: setting.value });
    }
    const assigned = assignFlag(table, flags, setting.flag, text.value);
    if (assigned.ok) flags = assigned.value;
    else if (Object.hasOwn(legacyFlags, setting.flag)) continue;
    else if (isUrlList(setting.flag)) {
      const flag = setting.flag === 'advertise-client-urls' ? 'advertise-peer-urls' : setting.flag; // etcd names the wrong flag here
      return { type: 'badUrls', text: `unexpected error setting up ${flag}: ${assigned.error}\n` };
    } else if (setting.flag === 'initial-cluster-state') {
      return { type: 'invalid', error: `unexpected clusterState ${JSON.stringify(text.value)}` };
    } else return { type: 'invalid', error: assigned.error };
  }
  return { type: 'applied', flags, clientCommonNames, durations, removedKeys };
}

function withList(
  flags: ParsedFlags<typeof allFlags>,
  flag: FlagName,
  list: readonly string[],
): ParsedFlags<typeof allFlags> {
  return { ...flags, values: { ...flags.values, [flag]: list }, set: new Set(flags.set).add(flag) };
}

function invalid(problem: string): FileOutcome {
  return { type: 'invalid', error: `error unmarshaling JSON: while decoding JSON: json: ${problem}` };
}

type Mapping = Readonly<Record<string, unknown>>;

type Setting =
  | { readonly type: 'flag'; readonly flag: FlagName; readonly value: unknown; readonly path: string }
  | { readonly type: 'clientCommonNames'; readonly names: readonly string[] }
  | { readonly type: 'mismatch'; readonly path: string; readonly value: unknown; readonly goType: string };

/** Sections of the file. Their keys set flags that have other names. */
const sections: Readonly<
  Record<string, { readonly goType: string; readonly flags: Readonly<Record<string, FlagName>> }>
> = {
  'client-transport-security': {
    goType: 'embed.securityConfig',
    flags: {
      'cert-file': 'cert-file',
      'key-file': 'key-file',
      'client-cert-file': 'client-cert-file',
      'client-key-file': 'client-key-file',
      'client-cert-auth': 'client-cert-auth',
      'trusted-ca-file': 'trusted-ca-file',
      'auto-tls': 'auto-tls',
      'allowed-hostname': 'client-cert-allowed-hostname',
    },
  },
  'peer-transport-security': {
    goType: 'embed.securityConfig',
    flags: {
      'cert-file': 'peer-cert-file',
      'key-file': 'peer-key-file',
      'client-cert-file': 'peer-client-cert-file',
      'client-key-file': 'peer-client-key-file',
      'client-cert-auth': 'peer-client-cert-auth',
      'trusted-ca-file': 'peer-trusted-ca-file',
      'auto-tls': 'peer-auto-tls',
      'allowed-cn': 'peer-cert-allowed-cn',
      'allowed-hostname': 'peer-cert-allowed-hostname',
      'skip-client-san-verification': 'peer-skip-client-san-verification',
    },
  },
  'discovery-config': {
    goType: 'v3discovery.DiscoveryConfig',
    flags: { token: 'discovery-token' },
  },
  'discovery-config.client': {
    goType: 'clientv3.ConfigSpec',
    flags: {
      endpoints: 'discovery-endpoints',
      'dial-timeout': 'discovery-dial-timeout',
      'request-timeout': 'discovery-request-timeout',
      'keepalive-time': 'discovery-keepalive-time',
      'keepalive-timeout': 'discovery-keepalive-timeout',
    },
  },
  'discovery-config.client.secure': {
    goType: 'clientv3.SecureConfig',
    flags: {
      cert: 'discovery-cert',
      key: 'discovery-key',
      cacert: 'discovery-cacert',
      'insecure-transport': 'discovery-insecure-transport',
      'insecure-skip-tls-verify': 'discovery-insecure-skip-tls-verify',
    },
  },
  'discovery-config.client.auth': {
    goType: 'clientv3.AuthConfig',
    flags: { username: 'discovery-user', password: 'discovery-password' },
  },
  'socket-options': {
    goType: 'transport.SocketOpts',
    flags: { 'reuse-port': 'socket-reuse-port', 'reuse-address': 'socket-reuse-address' },
  },
};

/** Flags that are not top-level keys of the file. They belong to a section, or make sense only on a command line. */
const notKeys = new Set<string>([
  ...Object.values(sections).flatMap((section) => Object.values(section.flags)),
  'config-file',
  'version',
  'discovery-fallback',
  'client-crl-file',
  'peer-crl-file',
  'raft-read-timeout',
  'raft-write-timeout',
]);

/** Keys that etcd keeps in the Go struct configJSON. Its error texts name the struct. */
const inConfigJson = new Set<string>([
  'listen-peer-urls',
  'listen-client-urls',
  'listen-client-http-urls',
  'initial-advertise-peer-urls',
  'advertise-client-urls',
  'cors',
  'host-whitelist',
  'client-transport-security',
  'peer-transport-security',
  'feature-gates',
]);

function settingsOf(document: Mapping): Setting[] {
  const settings: Setting[] = [];
  for (const [key, value] of Object.entries(document)) {
    const path = `${inConfigJson.has(key) ? 'configJSON' : 'Config'}.${key}`;
    if (Object.hasOwn(sections, key)) settings.push(...sectionSettings(key, path, value));
    else if (key === 'experimental-snapshot-catch-up-entries') {
      settings.push({ type: 'flag', flag: 'experimental-snapshot-catchup-entries', value, path: `configYAML.${path}` });
    } else if (isFlagName(key) && !notKeys.has(key)) {
      settings.push({ type: 'flag', flag: key, value, path: `configYAML.${path}` });
    }
  }
  return settings;
}

function sectionSettings(name: string, path: string, value: unknown): Setting[] {
  const section = sections[name];
  if (section === undefined || value === null) return [];
  if (!isObject(value)) return [{ type: 'mismatch', path: `configYAML.${path}`, value, goType: section.goType }];
  const settings: Setting[] = [];
  const struct = section.goType.slice(section.goType.indexOf('.') + 1);
  for (const [key, inner] of Object.entries(value)) {
    const flag = section.flags[key];
    const innerPath = `${struct}.${path}.${key}`;
    if (flag !== undefined) settings.push({ type: 'flag', flag, value: inner, path: innerPath });
    else if (name === 'client-transport-security' && key === 'allowed-cn') {
      if (Array.isArray(inner)) settings.push({ type: 'clientCommonNames', names: inner.map(String) });
      else if (inner !== null) settings.push({ type: 'mismatch', path: innerPath, value: inner, goType: '[]string' });
    } else settings.push(...sectionSettings(`${name}.${key}`, `${path}.${key}`, inner));
  }
  return settings;
}

function isFlagName(key: string): key is FlagName {
  return Object.hasOwn(allFlags, key);
}

function isUrlList(flag: FlagName): boolean {
  return /^(listen|advertise|initial-advertise)-.*urls$/.test(flag);
}

interface TypeMismatch {
  /** The kind of value that was found, in the words of Go's JSON decoder. */
  readonly found: string;
  readonly goType: string;
}

/** Values that etcd takes for the default. */
const defaultedValues: Readonly<Partial<Record<FlagName, unknown>>> = {
  cors: '',
  'host-whitelist': '',
  'initial-cluster-state': '',
  'self-signed-cert-validity': 0n,
};

/** Returns the text that sets the flag to the value in the file. Null keeps the default. */
function flagText(flag: FlagName, value: unknown): Result<string | null, TypeMismatch> {
  if (value === null || value === defaultedValues[flag]) return ok(null);
  if (flag === 'v2-deprecation' && typeof value === 'string') return ok('write-only'); // etcd enforces it, and checks only the flag
  const goType = goTypeOf(flag);
  const mismatch = (found: string): Result<never, TypeMismatch> => err({ found, goType });
  switch (goType) {
    case 'bool':
      return typeof value === 'boolean' ? ok(String(value)) : mismatch(jsonKind(value));
    case 'string':
      return typeof value === 'string' ? ok(value) : mismatch(jsonKind(value));
    case '[]string':
      return mismatch(jsonKind(value));
    case 'time.Duration':
      if (typeof value === 'bigint') return ok(`${value}ns`);
      return typeof value === 'string' && allFlags[flag].parse(value, undefined as never).ok // durations ignore the previous value
        ? ok(value)
        : mismatch(jsonKind(value));
    default: {
      if (typeof value !== 'number' && typeof value !== 'bigint') return mismatch(jsonKind(value));
      const signed = goType === 'int' || goType === 'int64';
      if (!/^-?[0-9]+$/.test(String(value)) || (value < 0 && !signed)) return mismatch(`number ${value}`);
      return ok(String(value));
    }
  }
}

const goTypes: Readonly<Partial<Record<FlagName, string>>> = {
  'snapshot-count': 'uint64',
  'snapshot-catchup-entries': 'uint64',
  'experimental-snapshot-catchup-entries': 'uint64',
  'quota-backend-bytes': 'int64',
  'max-concurrent-streams': 'uint32',
  'backend-batch-limit': 'int',
  'compaction-batch-limit': 'int',
  'experimental-compaction-batch-limit': 'int',
  'distributed-tracing-sampling-rate': 'int',
  'experimental-distributed-tracing-sampling-rate': 'int',
  'max-learners': 'int',
  'log-outputs': '[]string',
  'log-output': '[]string',
  'cipher-suites': '[]string',
  'discovery-endpoints': '[]string',
  'client-cert-allowed-hostname': '[]string',
  'peer-cert-allowed-cn': '[]string',
  'peer-cert-allowed-hostname': '[]string',
};

function goTypeOf(flag: FlagName): string {
  const named = goTypes[flag];
  if (named !== undefined) return named;
  const initial: unknown = allFlags[flag].default;
  if (typeof initial === 'boolean') return 'bool';
  if (typeof initial === 'number') return 'uint';
  return typeof initial === 'object' && initial !== null && 'nanoseconds' in initial ? 'time.Duration' : 'string';
}

function jsonKind(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'boolean') return 'bool';
  return typeof value === 'bigint' ? 'number' : typeof value;
}
