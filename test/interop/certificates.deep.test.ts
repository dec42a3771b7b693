/** Real etcd and the bundled programs get the same certificates, from clients and from servers. Verdicts, reasons and alerts must be equal. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { connect, createServer, type SecureVersion } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { remoteAlertText } from '../../src/base/certificates/alerts.ts';
import { judgedContext } from '../../src/base/certificates/handshake.ts';
import { has, type Made, make, named, pairOf, pemOf } from '../support/certificates/any-certificate.ts';
import {
  type CertificateCase,
  certificateCases,
  exampleHost,
  type Role,
  timeless,
} from '../support/certificates/certificate-cases.ts';
import { scratchFolder } from '../support/clusters/clusters.ts';
import { startCluster } from '../support/clusters/lenient-cluster.ts';
import { writeProcfile } from '../support/clusters/procfile.ts';
import { bundledEtcd, TestMember } from '../support/member/member.ts';
import { realProgram, run } from '../support/real-etcd/real-etcd.ts';

const etcd = realProgram('etcd') ?? '';
const etcdctl = realProgram('etcdctl') ?? '';

/** For each case, the reason that the judge gives and the alert that the other side gets. Both are null if it is accepted. */
type Outcomes = Record<string, readonly [reason: string | null, alert: string | null]>;

const root = make({ subject: named('root of the member'), extensions: [has.authority()] });
const own = make({ subject: named('member'), by: root, extensions: [has.names('127.0.0.1', exampleHost)] });

/** Writes the files of a member, and returns its flags for both ports. */
function flagsFor(chain: readonly [Made, ...Made[]], trusted: readonly Made[]): string[] {
  const folder = scratchFolder();
  const { cert, key } = pairOf(chain);
  return Object.entries({ cert, key, 'trusted-ca': pemOf(trusted) }).flatMap(([name, content]) => {
    writeFileSync(join(folder, name), content);
    return ['', 'peer-'].map((side) => `--${side}${name}-file=${join(folder, name)}`);
  });
}

/** An IPv4-mapped address depends on etcd's compiler: Go 1.27 refuses it, whereas earlier versions and the bundled programs accept it. */
function comparedCases(role: Role): readonly CertificateCase[] {
  return certificateCases(role).filter(({ title }) => title !== 'names: its address mapped into IPv6');
}

const trustedBy = (cases: readonly CertificateCase[]) => [root, ...cases.flatMap(({ trusted }) => trusted)];

function linesOf(log: string): Record<string, string>[] {
  return log.split('\n').flatMap((line) => (line.startsWith('{') && line.endsWith('}') ? [JSON.parse(line)] : []));
}

/** Checks that the table has the verdicts of real etcd. */
function expectListed(cases: readonly CertificateCase[], real: Outcomes): void {
  const listed = cases.map(({ title, reason }) => [title, reason && expect.stringContaining(reason)]);
  expect(cases.map(({ title }) => [title, real[title]?.[0]])).toEqual(listed);
}

describe.skipIf(etcd === '')('certificates of clients (needs REAL_ETCD_DIR)', () => {
  async function present(
    member: TestMember,
    url: string,
    cases: readonly CertificateCase[],
    maxVersion: SecureVersion,
  ) {
    const outcomes: Outcomes = {};
    for (const { title, presented } of cases) {
      const from = member.log.length;
      const options = {
        ...judgedContext({ ...pairOf(presented), maxVersion }),
        rejectUnauthorized: false,
        ALPNProtocols: ['http/1.1'],
      };
      const socket = connect({ host: '127.0.0.1', port: Number(new URL(url).port), ...options });
      await once(socket, 'connect');
      const origin = `127.0.0.1:${socket.localPort}`;
      const alert = await new Promise<string | null>((done) => {
        socket.on('error', (error) => done(remoteAlertText(error) ?? error.message));
        socket.once('data', () => done(null)).write('GET /version HTTP/1.0\r\n\r\n');
      });
      socket.destroy();
      if (alert !== null) await member.waitForLog(`"remote-addr":"${origin}"`, from);
      const refusal = linesOf(member.log.slice(from)).find((line) => line['remote-addr'] === origin);
      outcomes[title] = [refusal === undefined ? null : timeless(refusal['error'] ?? ''), alert];
    }
    return outcomes;
  }

  async function outcomesAt(binary: string, cases: readonly CertificateCase[], ...more: string[]) {
    const flags = [...flagsFor([own], trustedBy(cases)), '--peer-skip-client-san-verification', ...more];
    await using member = await TestMember.create({ binary, scheme: 'https', flags });
    await member.start().ready;
    const client = await present(member, member.endpoint, cases, 'TLSv1.3');
    return { client, peer: await present(member, member.options.peerUrl, cases, 'TLSv1.2') };
  }

  it('are judged alike, on the client port with TLS 1.3 and on the peer port with TLS 1.2', async () => {
    const cases = comparedCases('client');
    const real = await outcomesAt(etcd, cases);
    expectListed(cases, real.client);
    expect(await outcomesAt(bundledEtcd, cases)).toEqual(real);
  });

  it('are compared alike with an allowed host name', async () => {
    const cases = comparedCases('server').filter(({ host }) => host === exampleHost);
    const flags = ['client', 'peer'].map((side) => `--${side}-cert-allowed-hostname=${exampleHost}`);
    const real = await outcomesAt(etcd, cases, ...flags);
    expectListed(
      cases.map((one) => ({ ...one, reason: one.reason && 'authentication failed' })),
      real.peer,
    );
    expect(await outcomesAt(bundledEtcd, cases, ...flags)).toEqual(real);
  });
});

describe.skipIf(etcd === '' || etcdctl === '')('certificates of servers (needs REAL_ETCD_DIR)', () => {
  const cases = comparedCases('server').filter(({ host }) => host !== exampleHost);

  /** Starts a server for each case. `dial` returns the errors of a program for their URLs, each with its port. */
  async function outcomesOf(dial: (urls: readonly string[]) => Promise<readonly string[]>): Promise<Outcomes> {
    const servers = await Promise.all(
      cases.map(async ({ title, presented, host }) => {
        const server = createServer({ ...judgedContext(pairOf(presented)), ALPNProtocols: ['h2', 'http/1.1'] });
        onTestFinished(() => void server.close());
        const alert = new Promise<string | null>((done) => {
          server.on('tlsClientError', (error) => done(remoteAlertText(error) ?? error.message));
          server.on('secureConnection', (socket) => done(socket.destroy() && null));
        });
        await once(server.listen(0, '127.0.0.1'), 'listening');
        return { title, alert, address: `${host}:${(server.address() as AddressInfo).port}` };
      }),
    );
    const urls = servers.map(({ address }) => `https://${address}`);
    // Real programs log a message only 100 times a second.
    const errors = (await Promise.all([dial(urls.slice(0, 60)), dial(urls.slice(60))])).flat();
    const outcomes: Outcomes = {};
    for (const { title, alert, address } of servers) {
      const reason = /tls: failed to .*/.exec(errors.find((error) => error.includes(address)) ?? '')?.[0];
      outcomes[title] = [reason === undefined ? null : timeless(reason), await alert];
    }
    return outcomes;
  }

  it('are judged alike by a member that dials its peers', async () => {
    const join = (binary: string) => async (urls: readonly string[]) => {
      const joins = urls.map((url, at) => `m${at}=${url}`).join();
      await using member = await TestMember.create({
        binary,
        scheme: 'https',
        joins,
        flags: flagsFor([own], trustedBy(cases)),
      });
      member.start();
      await member.waitForLog('cannot fetch cluster info');
      return linesOf(member.log).flatMap(({ msg, error = '' }) =>
        msg === 'failed to get cluster response' ? [error] : [],
      );
    };
    const real = await outcomesOf(join(etcd));
    expectListed(cases, real);
    expect(await outcomesOf(join(bundledEtcd))).toEqual(real);
  });

  it('are judged alike by etcdctl', async () => {
    const cacert = join(scratchFolder(), 'ca');
    writeFileSync(cacert, pemOf(trustedBy(cases)));
    const ask = (program: string) => async (urls: readonly string[]) => {
      const flags = [`--cacert=${cacert}`, `--endpoints=${urls.join()}`, '--command-timeout=8s'];
      const { stderr } = await run(program, [...flags, 'endpoint', 'health']);
      const described = ({ target, error = '' }: Record<string, string>) =>
        `${target} ${JSON.parse(/desc = (".*")$/.exec(error)?.[1] ?? '""')}`;
      return linesOf(stderr).map(described);
    };
    const real = await outcomesOf(ask(etcdctl));
    expectListed(cases, real);
    expect(await outcomesOf(ask(join(dirname(bundledEtcd), 'etcdctl')))).toEqual(real);
  });
});

describe.skipIf(etcd === '')('members with certificates that OpenSSL refuses (needs REAL_ETCD_DIR)', () => {
  it.each([
    ['bundled', ['etcd', 'etcd', 'etcd']],
    ['mixed', ['etcd', etcd, 'etcd']],
  ])('form a %s cluster', async (_, programs) => {
    const rotated = make({ subject: root.subject, extensions: [has.authority()] });
    const extensions = [
      has.names('127.0.0.1'),
      has.purposes('2.5.29.37.0'),
      has.keyUsage(0x30),
      has.netscapeType(0x40),
    ];
    const flags = flagsFor([make({ subject: root.subject, by: rotated, extensions })], [root, rotated]);
    await using cluster = await startCluster({
      procfile: await writeProcfile(scratchFolder(), programs, { scheme: 'https', flags }),
    });
    await cluster.caughtUp();
    for (const { name } of cluster.members) expect(String(await cluster.log(name))).not.toContain('x509');
  });
});
