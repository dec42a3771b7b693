/** All flags of etcdctl. Their names, types and defaults are etcd's. */
import {
  boolFlag,
  durationFlag,
  type FlagValues,
  intFlag,
  listFlag,
  stringFlag,
  uintFlag,
} from '../../../base/cobra/flags.ts';

export const outputFormats = ['fields', 'json', 'protobuf', 'simple', 'table'] as const;
export type OutputFormat = (typeof outputFormats)[number];

/** Flags of every command. */
export const globalFlags = {
  endpoints: listFlag(['127.0.0.1:2379'], 'Addresses of etcd members, comma-separated'),
  debug: boolFlag(false, 'Print the value of every global flag'),
  'write-out': stringFlag('simple', `Output format: ${outputFormats.join(', ')}`, {
    letter: 'w',
    values: outputFormats,
  }),
  hex: boolFlag(false, 'Print bytes in hexadecimal'),
  'dial-timeout': durationFlag(2_000, 'How long connecting and logging in may take'),
  'command-timeout': durationFlag(5_000, 'How long a short command may take'),
  'keepalive-time': durationFlag(2_000, 'Silence after which a connection is checked'),
  'keepalive-timeout': durationFlag(6_000, 'How long the answer to that check may take'),
  'max-request-bytes': intFlag('int', 0, 'Largest request in bytes; 0 means 2 MiB'),
  'max-recv-bytes': intFlag('int', 0, 'Largest answer in bytes; 0 means 2 GiB'),
  'insecure-transport': boolFlag(true, 'Connect without TLS, unless a certificate or https is given'),
  'insecure-discovery': boolFlag(true, 'Accept plain endpoints from DNS'),
  'insecure-skip-tls-verify': boolFlag(false, 'Accept any server certificate; only for tests'),
  cert: stringFlag('', 'File of the client certificate'),
  key: stringFlag('', 'File of its key'),
  cacert: stringFlag('', 'File of the authorities that sign server certificates'),
  user: stringFlag('', 'User as name[:password]; asks for a missing password'),
  password: stringFlag('', 'Password of --user, which then is only a name'),
  'discovery-srv': stringFlag('', 'Domain whose DNS has SRV records of the endpoints', { letter: 'd' }),
  'discovery-srv-name': stringFlag('', 'Suffix of the service name in those records'),
};
export const tokenFlags = { 'auth-jwt-token': stringFlag('', 'Signed token to use in place of --user') };
export type GlobalFlags = FlagValues<typeof globalFlags> & Partial<FlagValues<typeof tokenFlags>>;

export const noFlags = {};

const consistency = stringFlag('l', 'Read through the leader (l), or what the member has (s)', { values: ['l', 's'] });

export const getFlags = {
  consistency,
  order: stringFlag('', 'ASCEND or DESCEND', { values: ['ASCEND', 'DESCEND'] }),
  'sort-by': stringFlag('', 'CREATE, KEY, MODIFY, VALUE or VERSION', {
    values: ['CREATE', 'KEY', 'MODIFY', 'VALUE', 'VERSION'],
  }),
  limit: intFlag('int64', 0, 'Number of keys at most; 0 means all'),
  prefix: boolFlag(false, 'Get all keys that begin with the key'),
  'from-key': boolFlag(false, 'Get the key and all after it'),
  rev: intFlag('int64', 0, 'Revision to read; 0 means the latest'),
  'keys-only': boolFlag(false, 'Get no values'),
  'count-only': boolFlag(false, 'Get only the number of keys; needs -w fields'),
  'print-value-only': boolFlag(false, 'Print no keys; needs -w simple'),
  'min-create-rev': intFlag('int64', 0, 'Leave out keys created before this revision'),
  'max-create-rev': intFlag('int64', 0, 'Leave out keys created after this revision'),
  'min-mod-rev': intFlag('int64', 0, 'Leave out keys last changed before this revision'),
  'max-mod-rev': intFlag('int64', 0, 'Leave out keys last changed after this revision'),
};

export const streamFlags = { stream: boolFlag(false, 'Read in chunks, through RangeStream') };

export const putFlags = {
  lease: stringFlag('0', 'Lease of the key, in hexadecimal'),
  'prev-kv': boolFlag(false, 'Print what the key had'),
  'ignore-value': boolFlag(false, 'Keep the value of the key'),
  'ignore-lease': boolFlag(false, 'Keep the lease of the key'),
};

export const delFlags = {
  prefix: boolFlag(false, 'Delete all keys that begin with the key'),
  'prev-kv': boolFlag(false, 'Print what is deleted'),
  'from-key': boolFlag(false, 'Delete the key and all after it'),
  range: boolFlag(false, 'Delete a range without a delay'),
};

export const txnFlags = { interactive: boolFlag(false, 'Say what to type', { letter: 'i' }) };

export const compactionFlags = { physical: boolFlag(false, 'Wait until the old revisions are gone from the disk') };

/** Of `defrag`, and of the commands below `endpoint`. */
export const clusterFlags = { cluster: boolFlag(false, 'Ask all members instead of --endpoints') };

export const hashKvFlags = { rev: intFlag('int64', 0, 'Last revision to hash; 0 means the latest') };

export const watchFlags = {
  interactive: boolFlag(false, 'Read watches from standard input', { letter: 'i' }),
  prefix: boolFlag(false, 'Watch all keys that begin with the key'),
  rev: intFlag('int64', 0, 'First revision to show; 0 means the next'),
  'prev-kv': boolFlag(false, 'Print what each key had'),
  'progress-notify': boolFlag(false, 'Print the revision now and then while nothing changes'),
};

export const timeToLiveFlags = { keys: boolFlag(false, 'Print the keys of the lease') };
export const keepAliveFlags = { once: boolFlag(false, 'Renew once and return') };

const peerUrls = stringFlag('', 'Peer URLs of the member, comma-separated');
export const memberAddFlags = { 'peer-urls': peerUrls, learner: boolFlag(false, 'Add it without a vote') };
export const memberUpdateFlags = { 'peer-urls': peerUrls };
export const memberListFlags = { consistency };

export const makeMirrorFlags = {
  prefix: stringFlag('', 'Copy only keys that begin so'),
  rev: intFlag('int64', 0, 'Copy only changes from this revision on'),
  'max-txn-ops': uintFlag('uint', 128, 'Changes in one transaction at most'),
  'dest-prefix': stringFlag('', 'What the prefix becomes at the destination'),
  'no-dest-prefix': boolFlag(false, 'Leave out the prefix at the destination'),
  'dest-cert': stringFlag('', 'File of the client certificate for the destination'),
  'dest-key': stringFlag('', 'File of its key'),
  'dest-cacert': stringFlag('', 'File of the authorities for the destination'),
  'dest-insecure-transport': boolFlag(true, 'Connect without TLS, unless a certificate or https is given'),
  'dest-user': stringFlag('', 'User there as name[:password]; asks for a missing password'),
  'dest-password': stringFlag('', 'Password of --dest-user, which then is only a name'),
};

export const lockFlags = { ttl: intFlag('int', 10, 'Seconds after which a lost holder frees the lock') };
export const electFlags = { listen: boolFlag(false, 'Only watch who is elected', { letter: 'l' }) };

export const userAddFlags = {
  interactive: boolFlag(true, 'Ask for the password; =false reads it from standard input'),
  'new-user-password': stringFlag('', 'Password of the user'),
  'no-password': boolFlag(false, 'Let the user in only by certificate'),
};
export const userGetFlags = { detail: boolFlag(false, 'Print the permissions of the roles') };
export const userPasswdFlags = { interactive: userAddFlags.interactive };

export const permissionFlags = {
  prefix: boolFlag(false, 'Mean all keys that begin with the key'),
  'from-key': boolFlag(false, 'Mean the key and all after it'),
};

const checkFlags = {
  load: stringFlag('s', 'Size of the test: s(mall), m(edium), l(arge) or xl', {
    values: ['small', 'medium', 'large', 'xLarge'],
  }),
  'auto-compact': boolFlag(false, 'Compact the history afterwards'),
  'auto-defrag': boolFlag(false, 'Defragment the database afterwards'),
};
export const checkPerfFlags = { ...checkFlags, prefix: stringFlag('/etcdctl-check-perf/', 'Where the test writes') };
export const checkDatascaleFlags = {
  ...checkFlags,
  prefix: stringFlag('/etcdctl-check-datascale/', 'Where the test writes'),
};
