/** The flags for a remote cluster. The connection flags are spelled as in etcdctl. Pure. */
import { err, ok, type Result } from '../../base/result.ts';
import type { RemoteOptions } from '../../run/options.ts';
import { files } from '../completion/wanted.ts';
import { grouped, switchFlag, taking, textFlag, type Values, valueFlag } from './flags.ts';

/** How to reach the cluster. */
export const reachFlags = grouped('Remote cluster', {
  endpoints: taking('URLS', valueFlag('URLs of a cluster that runs elsewhere', parseEndpoints)),
  cacert: textFlag('CA certificate that verifies the members', files),
  cert: textFlag('Client certificate', files),
  key: textFlag('Key of the client certificate', files),
  'insecure-skip-tls-verify': switchFlag('Do not verify the certificates of the members'),
  // `user` is the account of `export`, which `.foreman` can set.
  login: {
    ...taking('NAME', textFlag('Log in as NAME or NAME:PASSWORD')),
    localAliases: ['user'],
    spelling: 'user',
    isNameInternal: true,
  },
  password: taking('PASSWORD', textFlag('Password of --user; ETCDCTL_PASSWORD is safer')),
});

/** The same, and what may be done to it. */
export const remoteFlags = grouped('Remote cluster', {
  ...reachFlags,
  'write-prefix': taking('PREFIX', textFlag('Allow a load to write below this key prefix')),
  faults: taking(
    'METHOD',
    textFlag('How to inject faults: kubectl, compose or a file', {
      type: 'wordsOrFiles',
      words: ['kubectl', 'compose'],
    }),
  ),
});

export type RemoteValues = Partial<Omit<Values<typeof remoteFlags>, 'fileDefaults'>>;

/** Returns what the flags say, whether they have endpoints or not. `cwd` is the working folder. */
export function remoteOptions(flags: RemoteValues, cwd: string): RemoteOptions {
  const {
    endpoints,
    cacert = null,
    cert = null,
    key = null,
    login: user = null,
    password = null,
    faults = null,
  } = flags;
  const [isVerified, writePrefix] = [flags['insecure-skip-tls-verify'] !== true, flags['write-prefix'] ?? null];
  return { endpoints: endpoints ?? [], cacert, cert, key, isVerified, user, password, writePrefix, faults, cwd };
}

/** Returns an error if flags for local and remote clusters are mixed, or null. `local` are the local-only flags. */
export function remoteFlagProblem(flags: RemoteValues, local: Readonly<Record<string, unknown>>): string | null {
  const isRemote = (flags.endpoints ?? null) !== null;
  const others = isRemote ? Object.entries(local) : Object.entries(flags).filter(([name]) => name in remoteFlags);
  const [name] = others.find(([, value]) => value !== null && value !== false) ?? [];
  if (name === undefined) return null;
  return isRemote
    ? `--endpoints names a cluster that runs elsewhere: leave out --${name}`
    : `--${name === 'login' ? 'user' : name} is for a cluster that runs elsewhere: add --endpoints`;
}

function parseEndpoints(text: string): Result<readonly string[], string> {
  const endpoints = text.split(',').map((url) => url.trim());
  return endpoints.includes('') ? err('expected URLs with commas between them') : ok(endpoints);
}
