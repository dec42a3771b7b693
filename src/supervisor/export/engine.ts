/** What the files for Docker Compose and for Kubernetes share: images, addresses, and the command lines of members. Pure. */
import { variablePart } from '../config/ports.ts';
import { filledIn } from '../env-file/template.ts';
import { endpointsValue, endpointsVariable } from '../etcd/endpoint.ts';
import { type Containers, stateDir, type Workload } from './containers.ts';

export interface Deployment extends Containers {
  readonly app: string;
  /** The image of all services. */
  readonly image: string;
  readonly etcdImage: string;
  /** The data with which the only cluster begins: a snapshot, gzipped and in base64. */
  readonly snapshot: string | null;
  /** Returns a hash for people who may not read the secrets, so it must make guessing slow. */
  digest(secrets: string): string;
}

/** Members keep their data below the root of their volume, which may have a folder lost+found. */
export const volumePath = '/var/lib/etcd';
export const clientPort = 2379;
export const peerPort = 2380;

export interface MemberPlace {
  readonly name: string;
  readonly host: string;
}

/** Returns the 6 of an image such as etcd:v3.6.5, or NaN if its tag names no version. */
export function minorVersionOf(image: string): number {
  return Number(/:v?3\.(\d+)/.exec(image)?.[1]);
}

/** Returns the command line of a member. */
export function memberCommand(member: MemberPlace, all: readonly MemberPlace[], token: string): string[] {
  return [
    '/usr/local/bin/etcd',
    `--data-dir=${volumePath}/data`,
    `--listen-client-urls=http://0.0.0.0:${clientPort}`,
    `--listen-peer-urls=http://0.0.0.0:${peerPort}`,
    `--advertise-client-urls=http://${member.host}:${clientPort}`,
    ...identityFlags(member, all, token),
  ];
}

function identityFlags({ name, host }: MemberPlace, all: readonly MemberPlace[], token: string): string[] {
  return [
    `--name=${name}`,
    `--initial-advertise-peer-urls=http://${host}:${peerPort}`,
    `--initial-cluster=${all.map((one) => `${one.name}=http://${one.host}:${peerPort}`).join(',')}`,
    `--initial-cluster-token=${token}`,
  ];
}

/** etcd's image has no shell, and restoring needs one. This container copies a static one to a volume. */
export const shellCopy = { image: 'busybox:1.37-musl', command: ['cp', '-f', '/bin/busybox', '/tools/busybox'] };

/** Restores the snapshot unless the member has data. The folder gets its name last, so a restore that was interrupted begins again. */
const seedScript = [
  `set -e; cd ${volumePath}; [ ! -d data ] || exit 0; b=/tools/busybox; $b rm -rf seed`,
  "$b grep -hv '^#' /snapshot/* | $b base64 -d | $b gunzip > seed.db",
  '/usr/local/bin/etcdutl snapshot restore seed.db --data-dir=seed "$@"',
  '$b rm seed.db; $b mv seed data; $b sync',
].join('; ');

/** Returns the command line that gives a member the data of the files in /snapshot. */
export function seedCommand(member: MemberPlace, all: readonly MemberPlace[], token: string): string[] {
  return ['/tools/busybox', 'sh', '-c', literal(seedScript), 'seed', ...identityFlags(member, all, token)];
}

/** Returns the variables by which services find members, each other and their data. `hostOf` turns a service's name into its host. */
export function addressVariables(
  { services }: Containers,
  members: readonly MemberPlace[],
  hostOf: (name: string) => string,
): Record<string, string> {
  const urls = members.map(({ host }) => `http://${host}:${clientPort}`);
  const others = services.flatMap(({ name, unit: { entry, env, finishes, ports = {} }, port }) => {
    if (finishes || (port === null && Object.keys(ports).length === 0)) return [];
    const suffix = variablePart(entry);
    return [
      [`CLUSTERCTL_HOST_${suffix}`, hostOf(name)],
      ...(port === null ? [] : [[`CLUSTERCTL_PORT_${suffix}`, env['PORT'] ?? String(port)]]),
      ...Object.entries(ports).map(([key, one]) => [`CLUSTERCTL_PORT_${suffix}_${variablePart(key)}`, String(one)]),
    ];
  });
  return {
    ...(urls.length > 0 && { [endpointsVariable]: endpointsValue(urls) }),
    ...(services.length > 0 && { CLUSTERCTL_STATE_DIR: stateDir }),
    ...Object.fromEntries(others),
  };
}

/** Returns the variables that are no secrets: the addresses, unless the user has set them, and the user's own with addresses filled in. */
export function plainVariables(
  { env, secrets, unit }: Workload,
  addresses: Readonly<Record<string, string>>,
): Record<string, string> {
  const all = Object.entries({ ...addresses, ...withAddresses(env, unit, addresses) }).filter(
    ([key]) => !Object.hasOwn(secrets, key),
  );
  return mapValues(Object.fromEntries(all), literal);
}

/** Returns some variables of a unit, with the addresses that they mention filled in. */
export function withAddresses(
  variables: Workload['env'],
  { templates = {} }: Workload['unit'],
  addresses: Readonly<Record<string, string>>,
): Workload['env'] {
  const filled = Object.entries(filledIn(templates, addresses)).filter(([key]) => Object.hasOwn(variables, key));
  return { ...variables, ...Object.fromEntries(filled) };
}

/** Protects a text from both engines, which replace `${NAME}` or `$(NAME)`, and read `$$` as `$`. */
export function literal(text: string): string {
  return text.replaceAll('$', () => '$$');
}

export function mapValues<T>(record: Readonly<Record<string, string>>, change: (text: string) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]));
}
