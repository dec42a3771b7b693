/** The verdicts about certificates, and what the refused side of a real handshake is told. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer, type SecureContextOptions, type Server, type TLSSocket } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { remoteAlertText } from '../../../src/base/certificates/alerts.ts';
import { guardDialled, Handshake, judgedContext } from '../../../src/base/certificates/handshake.ts';
import { parseCertificate } from '../../../src/base/certificates/parse.ts';
import { judgePresented } from '../../../src/base/certificates/presented.ts';
import { verdictOn } from '../../../src/base/certificates/verdict.ts';
import type { Authorities } from '../../../src/base/certificates/verify.ts';
import { err } from '../../../src/base/result.ts';
import { has, type Made, make, named, pairOf } from '../../support/certificates/any-certificate.ts';
import {
  type CertificateCase,
  certificateCases,
  type Role,
  timeless,
} from '../../support/certificates/certificate-cases.ts';

const anyServer = pairOf([make({ subject: named('server'), extensions: [] })]);
const cases = { client: certificateCases('client'), server: certificateCases('server') };

function parsed(certificates: readonly Made[]): Authorities {
  const all = certificates.map(({ der }) => parseCertificate(der)).flatMap((one) => (one.ok ? [one.value] : []));
  return () => all;
}

interface Outcome {
  /** Why the judge has refused, or null. */
  readonly reason: string | null;
  /** What the judged side has got: the judge's data, or an alert. */
  readonly heard: string;
}

async function listen(server: Server): Promise<{ readonly host: string; readonly port: number }> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
}

function heardBy(socket: TLSSocket): Promise<string> {
  return new Promise<string>((done) => {
    socket.once('data', (data) => done(String(data)));
    socket.on('error', (error) => done(remoteAlertText(error) ?? error.message));
  }).finally(() => socket.destroy());
}

const judge: Record<Role, (tried: CertificateCase, options: SecureContextOptions) => Promise<Outcome>> = {
  async client({ presented, trusted }, options) {
    let reason: string | null = null;
    let handshake: Handshake | null = null;
    const server = createServer({ ...judgedContext(anyServer), requestCert: true, rejectUnauthorized: false });
    server.on('keylog', (line, socket) => {
      handshake ??= new Handshake(socket, null, { trusted: parsed(trusted) }, ({ text }) => {
        reason = text;
        socket.destroy();
      });
      handshake.learn(line);
    });
    server.on('secureConnection', (socket) => handshake?.verdict().ok && socket.on('error', () => {}).end('secret'));
    const own = judgedContext({ ...pairOf(presented), ...options });
    const heard = await heardBy(connect({ ...(await listen(server)), ...own, rejectUnauthorized: false }));
    return { reason, heard };
  },
  async server({ presented, trusted, host }, options) {
    let reason: string | null = null;
    const server = createServer(judgedContext({ ...pairOf(presented), ...options }));
    const heard = new Promise<string>((done) => {
      server.on('secureConnection', (socket) => done(heardBy(socket)));
      server.on('tlsClientError', (error) => done(remoteAlertText(error) ?? error.message));
    });
    const socket = connect({ ...(await listen(server)), ...judgedContext({}), rejectUnauthorized: false });
    guardDialled(socket, host, { trusted: parsed(trusted) }).write('secret');
    socket.once('error', (error) => {
      reason = error.message;
    });
    await new Promise((done) => socket.resume().once('close', done));
    return { heard: await heard, reason };
  },
};

describe.each(['client', 'server'] as const)('the certificate of a %s', (role) => {
  it.each(cases[role])('$title', ({ presented, trusted, host, reason }) => {
    const ders = presented.map(({ der }) => der);
    const verdict = verdictOn(ders, role === 'server' ? host : null, { trusted: parsed(trusted) }, Date.now());
    expect(verdict.ok ? null : timeless(verdict.error.text)).toEqual(reason && expect.stringContaining(reason));
  });

  it('is accepted with a chain that OpenSSL would not build', async () => {
    for (const tried of cases[role].filter(({ title }) => /two roots|another key id/.test(title)))
      expect(await judge[role](tried, {})).toEqual({ reason: null, heard: 'secret' });
  });

  it.each<SecureContextOptions>([
    { maxVersion: 'TLSv1.2' },
    { ciphers: 'TLS_AES_128_GCM_SHA256' },
    { ciphers: 'TLS_AES_256_GCM_SHA384' },
    { ciphers: 'TLS_CHACHA20_POLY1305_SHA256' },
  ])('is refused with the alert that Go sends, and no data, with %j', async (options) => {
    const heard: string[] = [];
    const titles = ['an ordinary certificate', 'an unknown critical extension', 'an expired leaf', 'a stranger'];
    for (const tried of cases[role].filter(({ title }) => titles.includes(title)))
      heard.push((await judge[role](tried, options)).heard.replace('remote error: tls: ', ''));
    const bad = 'bad certificate';
    expect(heard).toEqual([
      'secret',
      bad,
      ...(role === 'client' ? ['expired certificate', 'unknown certificate authority'] : [bad, bad]),
    ]);
  });
});

describe('a hostile chain', () => {
  it.each([
    [100, 'unknown authority'],
    [101, 'signature check attempts limit reached'],
  ])('with %i issuers of one name ends with "%s"', (count, reason) => {
    const subject = named('issuer');
    const issuers = Array.from({ length: count }, () => make({ subject, extensions: [has.noAuthority] }).der);
    const leaf = make({ subject: named('leaf'), by: make({ subject, extensions: [] }), extensions: [] });
    const verdict = verdictOn([leaf.der, ...issuers], null, { trusted: () => [] }, Date.now());
    expect(verdict).toMatchObject({ error: { text: expect.stringContaining(reason) } });
  });

  it("cannot fill the memory through Node's leak", () => {
    const raw = Buffer.alloc(1);
    let reads = 0;
    const present = (fingerprint256: string): void => {
      const socket = {
        getPeerCertificate: () => ({ raw, fingerprint256 }),
        getPeerX509Certificate: () => ++reads && { raw, issuerCertificate: { raw } },
      };
      judgePresented(socket as never, () => err('refused')); // only the methods that are needed here
    };
    for (let count = 0; count < 101; count++) present('one leaf');
    expect(reads).toBe(100);
    for (let count = 0; count < 5000; count++) present(`leaf ${count}`);
    expect(reads).toBeLessThanOrEqual(4000);
  });

  it('is refused without an exception, whichever byte of it is damaged', { tags: 'slow' }, () => {
    const titles = ['a permitted mailbox and URI', 'a mapped policy'];
    for (const { presented, trusted } of cases.client.filter(({ title }) => titles.includes(title))) {
      const trust = { trusted: parsed(trusted) };
      const ders = presented.map(({ der }) => Buffer.from(der));
      for (const der of ders) {
        for (const [at, byte] of der.entries()) {
          der[at] = byte ^ (1 << (at % 8));
          expect(verdictOn(ders, null, trust, Date.now()).ok, `byte ${at} of ${der.length}`).toBe(false);
          der[at] = byte;
        }
      }
    }
  });
});
