/** Bundled and real members in one cluster over TLS, and real clients in front of it. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { createAuthority, type Issued } from '../support/certificates/certificates.ts';
import { scratchFolder, untilLogged } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { writeProcfile } from '../support/clusters/procfile.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { debianEtcd, realProgram, run } from '../support/real-etcd/real-etcd.ts';

const etcd = realProgram('etcd');
const etcdctl = realProgram('etcdctl');
const old = debianEtcd();

const mixes = [
  { name: '{2 real 3.6.5 + 1 bundled}', programs: [etcd, etcd, 'etcd'] },
  { name: '{1 real 3.6.5 + 2 bundled}', programs: ['etcd', etcd, 'etcd'] },
  { name: '{1 Debian 3.4.23 + 2 bundled}', programs: ['etcd', old, 'etcd'] },
];

/** For calls that must succeed, even if an election has to come first. */
const longTimeouts = ['--dial-timeout=10s', '--command-timeout=10s'];
/** For calls that must fail. */
const brief = ['--dial-timeout=2s', '--command-timeout=2s'];

describe.skipIf(etcdctl === null)('TLS with real etcd (needs REAL_ETCD_DIR)', () => {
  const ctl = (...args: string[]) => run(etcdctl ?? '', [...longTimeouts, ...args]);
  const refused = async (...args: string[]) => (await run(etcdctl ?? '', [...brief, ...args])).code !== 0;

  /** Writes at each member and reads at every other. Also uses a lease, about which the members that do not lead ask the leader. */
  async function proves(endpoints: readonly string[], flags: readonly string[]): Promise<void> {
    for (const [index, endpoint] of endpoints.entries()) {
      // A write that a member forwards to a leader that has gone is lost, and the client is told after seven seconds.
      await expect
        .poll(() => ctl(`--endpoints=${endpoint}`, ...flags, 'put', `key${index}`, 'value'), { timeout: 30_000 })
        .toMatchObject({ code: 0, stdout: 'OK\n' });
    }
    for (const endpoint of endpoints) {
      const got = await ctl(`--endpoints=${endpoint}`, ...flags, 'get', '--prefix', 'key', '--keys-only');
      expect(got.stdout.split('\n')).toEqual(expect.arrayContaining(endpoints.map((_, index) => `key${index}`)));
    }
    const granted = await ctl(`--endpoints=${endpoints[0]}`, ...flags, 'lease', 'grant', '60');
    const lease = /^lease ([0-9a-f]+) granted/.exec(granted.stdout)?.[1] ?? granted.stderr;
    for (const endpoint of endpoints) {
      const renewed = await ctl(`--endpoints=${endpoint}`, ...flags, 'lease', 'keep-alive', '--once', lease);
      expect(renewed.stdout).toBe(`lease ${lease} keepalived with TTL(60)\n`);
    }
  }

  it.for(mixes)('$name with certificates of their own making', async ({ programs }, { skip }) => {
    const found = programs.flatMap((program) => program ?? []);
    if (found.length < programs.length) return skip('one of its etcds is not here');
    const autoTls = ['--auto-tls', '--peer-auto-tls', '--peer-client-cert-auth'];
    const procfile = await writeProcfile(scratchFolder(), found, { scheme: 'https', flags: autoTls });
    await using cluster = await startCluster({ procfile });
    const flags = ['--insecure-transport=false', '--insecure-skip-tls-verify'];
    await proves(cluster.endpoints, flags);
    await cluster.kill('etcd1');
    await proves(cluster.endpoints.slice(1), flags);
  });

  it.for(mixes)('$name with mutual authentication', async ({ programs }, { skip }) => {
    const found = programs.flatMap((program) => program ?? []);
    if (found.length < programs.length) return skip('one of its etcds is not here');
    const folder = scratchFolder();
    const authority = createAuthority(folder);
    const own = authority.issue('member', ['127.0.0.1', 'localhost']);
    const flags = ['', 'peer-'].flatMap((side) => [
      `--${side}cert-file=${own.certFile}`,
      `--${side}key-file=${own.keyFile}`,
      `--${side}trusted-ca-file=${authority.caFile}`,
      `--${side}client-cert-auth`,
    ]);
    await using cluster = await startCluster({
      procfile: await writeProcfile(folder, found, { scheme: 'https', flags }),
    });
    const as = ({ certFile, keyFile }: Issued, caFile = authority.caFile) => [
      `--cacert=${caFile}`,
      `--cert=${certFile}`,
      `--key=${keyFile}`,
    ];
    await proves(cluster.endpoints, as(authority.issue('client', [])));
    const endpoint = `--endpoints=${cluster.endpoints[0]}`;
    const before = (await cluster.log('etcd1')).length;
    expect(await refused(endpoint, `--cacert=${authority.caFile}`, 'get', 'key0')).toBe(true);
    const stranger = createAuthority(folder, 'stranger').issue('x', []);
    expect(await refused(endpoint, ...as(stranger, authority.caFile), 'get', 'key0')).toBe(true);
    await untilLogged(cluster, 'etcd1', 'rejected connection on client endpoint', before);
  });

  it.each([
    ['real', etcd],
    ['bundled', bundledEtcd],
  ])('a %s member refuses revoked certificates, and nobody else', async (_, binary) => {
    const authority = createAuthority(scratchFolder());
    const [own, friend, foe] = ['member', 'friend', 'foe'].map((name) => authority.issue(name, ['127.0.0.1']));
    if (own === undefined || friend === undefined || foe === undefined) throw new Error('three certificates');
    await using member = await TestMember.create({
      binary: binary ?? '',
      scheme: 'https',
      flags: [
        `--cert-file=${own.certFile}`,
        `--key-file=${own.keyFile}`,
        `--trusted-ca-file=${authority.caFile}`,
        `--client-crl-file=${authority.revoke(foe)}`,
        '--peer-auto-tls',
      ],
    });
    await member.start().ready;
    const as = ({ certFile, keyFile }: Issued) => [
      `--endpoints=${member.endpoint}`,
      `--cacert=${authority.caFile}`,
      `--cert=${certFile}`,
      `--key=${keyFile}`,
    ];
    expect(await ctl(...as(friend), 'put', 'a', 'b')).toMatchObject({ code: 0 });
    expect(await refused(...as(foe), 'get', 'a')).toBe(true);
    const serial = new X509Certificate(readFileSync(foe.certFile)).serialNumber.toLowerCase();
    await member.waitForLog(`transport: certificate serial ${serial} revoked`);
  });
});
