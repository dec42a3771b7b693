/** The certificates of a run whose clusters use TLS: one authority, a certificate for all members, and a certificate for clients. */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Issued, newAuthority } from '../../base/certificates/authority.ts';
import type { MemberEndpoint } from '../../etcd/member-endpoint.ts';
import type { NewCertificates } from '../../faults/model/tools.ts';
import { memberDataDir } from '../../supervisor/etcd/cluster-state.ts';
import {
  fabricHostPrefix,
  type GeneratedCluster,
  type MemberAddress,
  memberEnv,
} from '../../supervisor/etcd/members.ts';
import { makeFolder } from '../../supervisor/make-folder.ts';

/** The paths of three files, named as etcdctl's flags. */
export interface Certificates {
  readonly cacert: string;
  readonly cert: string;
  readonly key: string;
}

export interface ClusterCertificates {
  readonly member: Certificates;
  readonly client: Certificates;
}

/** Longer than anybody keeps a cluster for tests, so that nothing has to renew the certificates. */
const validityMs = 10 * 365 * 24 * 60 * 60_000;
/** Members listen on this machine only. Members on the fault fabric know each other by the fabric's addresses. */
const memberHosts = [
  'localhost',
  '127.0.0.1',
  '::1',
  ...Array.from({ length: 9 }, (_, at) => fabricHostPrefix + (at + 1)),
];

/** Returns the certificates that were made for the clusters in this state folder, or null if there are none. */
export function keptCertificates(stateDir: string): ClusterCertificates | null {
  const paths = pathsIn(stateDir);
  return existsSync(paths.client.cacert) ? paths : null; // this file is written last
}

/** Returns the files with which clients reach a member, as far as the files are known. Null if the member has no TLS. */
export function clientCertificates({
  url,
  cacert,
  cert,
  key,
}: MemberEndpoint): Pick<MemberEndpoint, keyof Certificates> | null {
  if (!/^(?:https|unixs):/.test(url)) return null;
  const made = madeWith(cert);
  return made !== null && cacert === null ? made : { cacert, cert, key };
}

/** Returns the same as variables for etcdctl, if the run has made the certificates of these etcds. Otherwise there are none. */
export function madeCertificatesEnv(
  etcds: readonly { readonly endpoint: MemberEndpoint | null }[],
): Record<string, string> {
  const made = madeWith(etcds.find(({ endpoint }) => endpoint !== null)?.endpoint?.cert ?? null);
  return made === null ? {} : clientEnv(made);
}

/** Returns all files for clients if this is the client certificate that a run has made. */
function madeWith(cert: string | null): Certificates | null {
  const client = cert === null ? undefined : keptCertificates(dirname(dirname(cert)))?.client;
  return client?.cert === cert ? client : null;
}

/** Makes the certificates unless there are some. Throws the error of the system. */
export function makeCertificates(stateDir: string): void {
  if (keptCertificates(stateDir) !== null) return;
  const paths = pathsIn(stateDir);
  makeFolder(dirname(paths.client.cacert), 0o700);
  const { authority, issued } = newCertificates(paths, 'clusterctl');
  for (const { path, text, isSecret } of [...issued, authority])
    writeFileSync(path, text, isSecret ? { mode: 0o600 } : {});
}

/** Returns new contents for the files of this state folder, or null if the folder has no certificates. Writes nothing. */
export function renewedCertificates(stateDir: string): NewCertificates | null {
  const paths = keptCertificates(stateDir);
  // Some programs tell the old authority from the new authority only by its name.
  return paths === null ? null : newCertificates(paths, `clusterctl ${new Date().toISOString()}`);
}

function newCertificates({ member, client }: ClusterCertificates, authorityName: string): NewCertificates {
  const authority = newAuthority(authorityName, Date.now(), Date.now() + validityMs);
  const filesOf = (paths: Certificates, { cert, key }: Issued) => [
    { path: paths.cert, text: cert, isSecret: false },
    { path: paths.key, text: key, isSecret: true },
  ];
  return {
    authority: { path: client.cacert, text: authority.cert, isSecret: false },
    issued: [
      ...filesOf(member, authority.issue('member', memberHosts)),
      // With a common name, the JSON gateway would refuse these clients while authentication is on.
      ...filesOf(client, authority.issue('clusterctl', [], 'organization')),
    ],
  };
}

/** Returns the paths of all files. The authority comes last, because `keptCertificates` takes that file for the whole. */
export function certificateFiles(stateDir: string): readonly string[] {
  const { member, client } = pathsIn(stateDir);
  return [member.cert, member.key, client.cert, client.key, client.cacert];
}

function pathsIn(stateDir: string): ClusterCertificates {
  const folder = join(stateDir, 'certificates');
  const pathsOf = (name: string): Certificates => ({
    cacert: join(folder, 'ca.crt'),
    cert: join(folder, `${name}.crt`),
    key: join(folder, `${name}.key`),
  });
  return { member: pathsOf('member'), client: pathsOf('client') };
}

/** Returns everything that a member of a generated cluster, bundled or real, must be told through its environment. */
export function generatedEnv(
  cluster: GeneratedCluster,
  member: MemberAddress,
  stateDir: string,
): Record<string, string> {
  const env = memberEnv(cluster, member, memberDataDir(stateDir, member.name));
  // Members remember the addresses of their peers, so a cluster that has begun with certificates keeps the certificates.
  const certificates = cluster.peers.scheme === 'https' ? keptCertificates(stateDir) : null;
  return certificates === null ? env : { ...env, ...securedEnv(certificates, env) };
}

/**
 * Returns the variables that make a member serve TLS only, and ask clients and peers for a certificate. `env` has the member's other variables. The
 * supervisor finds the client certificate in the ETCDCTL_ variables when it asks the member for the member's status.
 */
function securedEnv(
  { member, client }: ClusterCertificates,
  env: Readonly<Record<string, string>>,
): Record<string, string> {
  const secured = Object.entries(env).flatMap(([name, value]) =>
    name.endsWith('_CLIENT_URLS') ? [[name, value.replaceAll('http:', 'https:')] as const] : [],
  );
  const flags = (side: 'ETCD_' | 'ETCD_PEER_') => ({
    [`${side}CERT_FILE`]: member.cert,
    [`${side}KEY_FILE`]: member.key,
    [`${side}TRUSTED_CA_FILE`]: member.cacert,
    [`${side}CLIENT_CERT_AUTH`]: 'true',
  });
  return { ...Object.fromEntries(secured), ...flags('ETCD_'), ...flags('ETCD_PEER_'), ...clientEnv(client) };
}

/** Returns the variables that make etcdctl, and programs that follow etcdctl's conventions, use these certificates. */
export function clientEnv({ cacert, cert, key }: Certificates): Record<string, string> {
  return { ETCDCTL_CACERT: cacert, ETCDCTL_CERT: cert, ETCDCTL_KEY: key };
}
