import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect as connectPlain, createServer, type Server } from 'node:net';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, connect } from 'node:tls';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { remoteAlertText } from '../../../src/base/certificates/alerts.ts';
import { guardDialled } from '../../../src/base/certificates/handshake.ts';
import { parseCommand } from '../../../src/server/config/command.ts';
import type { EtcdConfig, TlsFiles } from '../../../src/server/config/config.ts';
import type { ClientTls } from '../../../src/server/peer/agent.ts';
import { errorText } from '../../../src/server/peer/dial-error.ts';
import { needsTls, openTls } from '../../../src/server/tls/on-demand.ts';
import { openMemberTls } from '../../../src/server/tls/open.ts';
import { type Authority, createAuthority, type Issued } from '../../support/certificates/certificates.ts';
import { recordingLogger } from './recording-logger.ts';

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));

let folder: string;
let authority: Authority;
let server: Server | null = null;
let lines: Record<string, unknown>[] = [];
let wake: () => void = () => {};

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'clusterctl-tls-'));
  authority = createAuthority(folder);
  lines = [];
});
afterEach(() => {
  server?.close();
  server = null;
  rmSync(folder, { recursive: true, force: true });
});

async function configOf(flags: readonly string[]): Promise<EtcdConfig> {
  const args = [...flags, `--data-dir=${join(folder, 'data')}`];
  const readFile = (path: string) => (path.startsWith(folder) ? readFileSync(path, 'utf8') : '');
  const command = await parseCommand({ program: 'etcd', args, environment: {}, readFile });
  if (command.type !== 'run') throw new Error(JSON.stringify(command));
  return command.config;
}

/** Opens a port behind a gate. It says "hello" to every client that the gate lets in. */
async function guarded(
  flags: readonly string[],
  side: 'client' | 'peer' = 'client',
  handshakeTimeoutMs?: number,
  host = '127.0.0.1',
): Promise<number> {
  const own = lines; // a connection of an earlier test may still end
  const logger = recordingLogger((line) => {
    own.push(line);
    wake();
  });
  const tls = openMemberTls(await configOf(flags), Date.now(), logger);
  if (!tls.ok) throw new Error(tls.error);
  const gate = tls.value.gate(side, ['http/1.1', 'h2'], (socket) => socket.end('hello'), handshakeTimeoutMs);
  if (gate === null) throw new Error('there is no certificate');
  server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => gate.accept(socket));
  server.listen(0, host);
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

/** Returns what the server says, or the code of the error if there is no connection. */
function ask(
  port: number,
  given: ConnectionOptions | ClientTls,
): Promise<{ text: string; protocol: string; subject: string }> {
  return new Promise((resolve, reject) => {
    let text = '';
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: !('trust' in given), ...given });
    if ('trust' in given) guardDialled(socket, '127.0.0.1', given.trust);
    let protocol = '';
    let subject = '';
    socket.once('secureConnect', () => {
      protocol = String(socket.alpnProtocol);
      subject = socket.getPeerX509Certificate()?.subject ?? '';
    });
    socket.on('data', (chunk) => {
      text += String(chunk);
    });
    socket.once('error', reject);
    socket.once('close', () => resolve({ text, protocol, subject }));
  });
}

function refusals(): Record<string, unknown>[] {
  return lines.filter((one) => String(one['msg']).startsWith('rejected connection'));
}

function nextLine(): Promise<void> {
  return new Promise((resolve) => {
    wake = resolve;
  });
}

async function refusal(): Promise<Record<string, unknown>> {
  for (;;) {
    const [line] = refusals();
    if (line !== undefined) return line;
    await nextLine();
  }
}

function flagsOf(files: Partial<Record<keyof TlsFiles, string>>, prefix = ''): string[] {
  const names: Partial<Record<keyof TlsFiles, string>> = {
    certFile: 'cert-file',
    keyFile: 'key-file',
    trustedCaFile: 'trusted-ca-file',
  };
  return Object.entries(files).map(([key, file]) => `--${prefix}${names[key as keyof TlsFiles]}=${file}`);
}

describe('a port behind TLS', () => {
  it('lets in who trusts its certificate, and answers in HTTP/1.1 whom it can', async () => {
    const port = await guarded(flagsOf(authority.issue('server', ['127.0.0.1'])));
    const ca = readFileSync(authority.caFile);
    expect(await ask(port, { ca, ALPNProtocols: ['h2', 'http/1.1'] })).toMatchObject({
      text: 'hello',
      protocol: 'http/1.1',
      subject: 'CN=server',
    });
    expect(await ask(port, { ca, ALPNProtocols: ['h2'] })).toMatchObject({ text: 'hello', protocol: 'h2' });
  });

  it('shows a new certificate as soon as its files have changed', async () => {
    const port = await guarded(flagsOf(authority.issue('server', ['127.0.0.1'])));
    const ca = readFileSync(authority.caFile);
    const first = createAuthority(folder, 'other');
    await expect(ask(port, { ca: readFileSync(first.caFile) })).rejects.toThrow();
    first.issue('server', ['127.0.0.1']);
    expect(await ask(port, { ca: readFileSync(first.caFile) })).toMatchObject({ text: 'hello' });
    await expect(ask(port, { ca })).rejects.toThrow();
  });

  it('refuses everybody, and says why, while its files are gone', async () => {
    const files = authority.issue('server', ['127.0.0.1']);
    const port = await guarded(flagsOf(files));
    rmSync(files.keyFile);
    await expect(ask(port, { ca: readFileSync(authority.caFile) })).rejects.toThrow();
    expect(lines.map((line) => line['msg'])).toContain('failed to find peer cert files');
  });

  it('demands a certificate of its authority, if it has one', async () => {
    const files = authority.issue('server', ['127.0.0.1']);
    const port = await guarded(flagsOf({ ...files, trustedCaFile: authority.caFile }));
    const ca = readFileSync(authority.caFile);
    const own = authority.issue('client', []);
    const shown = { cert: readFileSync(own.certFile), key: readFileSync(own.keyFile) };
    expect(await ask(port, { ca, ...shown })).toMatchObject({ text: 'hello' });
    await ask(port, { ca }).catch(() => {});
    expect(await refusal()).toMatchObject({
      msg: 'rejected connection on client endpoint',
      error: "tls: client didn't provide a certificate",
    });
  });

  it('trusts an intermediate authority without its root, and still no other', async () => {
    const files = { ...authority.issue('server', ['127.0.0.1']), trustedCaFile: authority.signedByRoot() };
    const port = await guarded(flagsOf(files, 'peer-'), 'peer');
    const tls = openMemberTls(
      await configOf(flagsOf(files, 'peer-')),
      Date.now(),
      recordingLogger(() => {}),
    );
    if (!tls.ok) throw new Error(tls.error);
    expect(await ask(port, tls.value.toPeers())).toMatchObject({ text: 'hello' });
    const stranger = createAuthority(folder, 'stranger').issue('mallory', []);
    const shown = { cert: readFileSync(stranger.certFile), key: readFileSync(stranger.keyFile) };
    const answer = await ask(port, { ca: readFileSync(authority.caFile), ...shown }).catch(() => null);
    expect(answer?.text ?? '').toBe('');
    expect((await refusal())['error']).toContain('x509: certificate signed by unknown authority');
  });

  it('dials a peer that only an intermediate authority of the system vouches for', async () => {
    const flags = flagsOf(authority.issue('server', ['127.0.0.1']), 'peer-');
    const port = await guarded(flags, 'peer');
    vi.stubEnv('SSL_CERT_FILE', authority.signedByRoot());
    const logger = recordingLogger(() => {});
    const tls = openMemberTls(await configOf(flags), Date.now(), logger);
    vi.unstubAllEnvs();
    if (!tls.ok) throw new Error(tls.error);
    expect(await ask(port, tls.value.toPeers())).toMatchObject({ text: 'hello' });
  });

  it.each([
    ['an authority', () => authority.caFile],
    ['only an intermediate authority', () => authority.signedByRoot()],
  ])('trusts a client that %s of the system vouches for, and still no other', async (_, file) => {
    vi.stubEnv('SSL_CERT_FILE', file());
    const flags = flagsOf(authority.issue('server', ['127.0.0.1']));
    const port = await guarded([...flags, '--client-cert-auth']);
    vi.unstubAllEnvs();
    const answerTo = async ({ certFile, keyFile }: Issued) => {
      const shown = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
      return (await ask(port, { ca: readFileSync(authority.caFile), ...shown }).catch(() => null))?.text;
    };
    expect(await answerTo(authority.issue('client', []))).toBe('hello');
    expect(await answerTo(createAuthority(folder, 'stranger').issue('mallory', []))).not.toBe('hello');
    expect((await refusal())['error']).toContain('x509: certificate signed by unknown authority');
  });

  it('trusts no client whose authority may vouch only for servers', async () => {
    const files = authority.issue('server', ['127.0.0.1']);
    const client = authority.issue('client', []);
    const shown = { cert: readFileSync(client.certFile), key: readFileSync(client.keyFile) };
    const answerFor = async (trustedCaFile: string) => {
      const port = await guarded(flagsOf({ ...files, trustedCaFile }));
      const answer = await ask(port, { ca: readFileSync(authority.caFile), ...shown }).catch(() => null);
      server?.close();
      return answer?.text ?? '';
    };
    expect(await answerFor(authority.signedByRoot('clientAuth'))).toBe('hello');
    expect(await answerFor(authority.signedByRoot('serverAuth'))).toBe('');
    expect((await refusal())['error']).toContain('x509: certificate specifies an incompatible key usage');
  });

  it('says whose certificate it does not trust', async () => {
    const files = authority.issue('server', ['127.0.0.1']);
    const port = await guarded(flagsOf({ ...files, trustedCaFile: authority.caFile }));
    const stranger = createAuthority(folder, 'stranger').issue('mallory', []);
    const shown = { cert: readFileSync(stranger.certFile), key: readFileSync(stranger.keyFile) };
    const answer = await ask(port, { ca: readFileSync(authority.caFile), ...shown }).catch(() => null);
    expect(answer?.text ?? '').toBe('');
    expect((await refusal())['error']).toContain('x509: certificate signed by unknown authority');
  });

  it('resumes no session, so that every connection is judged', async () => {
    const files = authority.issue('server', ['127.0.0.1']);
    const port = await guarded(flagsOf({ ...files, trustedCaFile: authority.caFile }));
    const shown = { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
      const options = { host: '127.0.0.1', port, ca: readFileSync(authority.caFile), maxVersion };
      const [session] = await once(connect({ ...options, ...shown }).resume(), 'session');
      const alert = await ask(port, { ...options, session }).catch(remoteAlertText);
      expect(alert).toBe(
        `remote error: tls: ${maxVersion === 'TLSv1.2' ? 'handshake failure' : 'certificate required'}`,
      );
    }
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'tells a peer with a name that is not allowed that its certificate is bad: %s',
    async (maxVersion) => {
      const files = authority.issue('server', ['127.0.0.1']);
      const flags = flagsOf({ ...files, trustedCaFile: authority.caFile }, 'peer-');
      const port = await guarded([...flags, '--peer-cert-allowed-cn=etcd1'], 'peer');
      const shown = { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
      const options = { ca: readFileSync(authority.caFile), ALPNProtocols: ['h2'], ...shown, maxVersion };
      expect(await ask(port, options).catch(errorText)).toBe('remote error: tls: bad certificate');
      expect(await refusal()).toMatchObject({ 'ip-addresses': ['127.0.0.1'], 'dns-names': [] });
    },
  );

  it('says once, and with its address, that it refused a client', async () => {
    const files = authority.issue('server', ['127.0.0.1']);
    const port = await guarded(flagsOf({ ...files, trustedCaFile: authority.caFile }));
    const ca = readFileSync(authority.caFile);
    const stranger = createAuthority(folder, 'stranger').issue('mallory', []);
    await ask(port, { ca, cert: readFileSync(stranger.certFile), key: readFileSync(stranger.keyFile) }).catch(() => {});
    await refusal();
    const accepted = new Promise((resolve) => server?.once('connection', resolve));
    const silent = connectPlain(port, '127.0.0.1');
    await Promise.all([accepted, once(silent, 'connect')]);
    silent.resetAndDestroy();
    while (refusals().length < 2) await nextLine();
    // Whoever is let in comes after everything that the log has to say of the others.
    expect(await ask(port, { ca, cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) })).toMatchObject(
      {
        text: 'hello',
      },
    );
    expect(refusals().map((line) => [line['remote-addr'], line['error']])).toEqual([
      [expect.stringMatching(/^127\.0\.0\.1:\d+$/), expect.stringContaining('unknown authority')],
      [expect.stringMatching(/^127\.0\.0\.1:\d+$/), 'EOF'],
    ]);
  });

  it.each([
    [
      'a name that is not allowed',
      ['--peer-cert-allowed-cn=etcd1,etcd2'],
      [],
      'client certificate authentication failed',
    ],
    [
      'a host that is not allowed',
      ['--peer-cert-allowed-hostname=etcd1.example'],
      ['etcd3.example'],
      'client certificate authentication failed',
    ],
    [
      'an allowed host as its common name alone',
      ['--peer-cert-allowed-hostname=etcd3'],
      [],
      'client certificate authentication failed',
    ],
    ['an address that is not its own', [], ['10.1.2.3'], 'x509: certificate is valid for 10.1.2.3, not 127.0.0.1'],
  ])('refuses a peer with %s', async (_, flags, hosts, error) => {
    const files = authority.issue('server', ['127.0.0.1']);
    const port = await guarded([...flagsOf({ ...files, trustedCaFile: authority.caFile }, 'peer-'), ...flags], 'peer');
    const own = authority.issue('etcd3', hosts);
    const shown = { cert: readFileSync(own.certFile), key: readFileSync(own.keyFile) };
    await ask(port, { ca: readFileSync(authority.caFile), ...shown }).catch(() => null);
    expect(await refusal()).toMatchObject({ msg: 'rejected connection on peer endpoint', error });
  });

  it('refuses a client whose name is not in allowed-cn of the config file', async () => {
    const { certFile, keyFile } = authority.issue('server', ['127.0.0.1']);
    const files = `cert-file: ${certFile}, key-file: ${keyFile}, trusted-ca-file: ${authority.caFile}`;
    const file = join(folder, 'etcd.yml');
    writeFileSync(file, `client-transport-security: {${files}, allowed-cn: [apiserver]}`);
    const port = await guarded([`--config-file=${file}`]);
    const answerTo = async (name: string) => {
      const own = authority.issue(name, []);
      const shown = { cert: readFileSync(own.certFile), key: readFileSync(own.keyFile) };
      return (await ask(port, { ca: readFileSync(authority.caFile), ...shown }).catch(() => null))?.text;
    };
    expect(await answerTo('apiserver')).toBe('hello');
    expect(await answerTo('mallory')).not.toBe('hello');
    expect((await refusal())['error']).toBe('client certificate authentication failed');
  });

  it.skipIf(!hasIpv6)('lets in a peer whose certificate has its IPv6 address', async () => {
    const files = { ...authority.issue('server', ['::1']), trustedCaFile: authority.caFile };
    const port = await guarded(flagsOf(files, 'peer-'), 'peer', undefined, '::1');
    const own = authority.issue('etcd3', ['::1']);
    const shown = { cert: readFileSync(own.certFile), key: readFileSync(own.keyFile) };
    const ca = readFileSync(authority.caFile);
    expect(await ask(port, { host: '::1', ca, ...shown })).toMatchObject({ text: 'hello' });
  });

  it('refuses a client whose certificate is revoked, as soon as the list says so', async () => {
    const files = authority.issue('server', ['127.0.0.1']);
    const flags = flagsOf({ ...files, trustedCaFile: authority.caFile });
    const port = await guarded([...flags, `--client-crl-file=${authority.revoke()}`]);
    const own = authority.issue('client', []);
    const shown = { cert: readFileSync(own.certFile), key: readFileSync(own.keyFile) };
    const ca = readFileSync(authority.caFile);
    expect(await ask(port, { ca, ...shown })).toMatchObject({ text: 'hello' });
    authority.revoke(files, own);
    const answer = await ask(port, { ca, ...shown }).catch(() => null);
    expect(answer?.text ?? '').toBe('');
    const serial = new X509Certificate(shown.cert).serialNumber.toLowerCase();
    expect((await refusal())['error']).toBe(`transport: certificate serial ${serial} revoked`);
  });

  it('refuses everybody, and says how to mend it, while the revocation list is no DER', async () => {
    const files = authority.issue('server', ['127.0.0.1']);
    const flags = flagsOf({ ...files, trustedCaFile: authority.caFile });
    const port = await guarded([...flags, `--client-crl-file=${authority.caFile}`]);
    expect(lines.find(({ hint }) => hint !== undefined)).toMatchObject({ error: 'x509: malformed crl' });
    const shown = { cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) };
    await ask(port, { ca: readFileSync(authority.caFile), ...shown }).catch(() => null);
    expect((await refusal())['error']).toBe('x509: malformed crl');
  });

  it('tells who speaks plain HTTP to it', async () => {
    const port = await guarded(flagsOf(authority.issue('server', ['127.0.0.1'])));
    const socket = connectPlain(port, '127.0.0.1');
    socket.on('error', () => {});
    socket.write('GET /health HTTP/1.1\r\n\r\n');
    expect((await refusal())['error']).toBe('tls: first record does not look like a TLS handshake');
    socket.destroy();
  });

  it.skipIf(!hasIpv6).each([
    // A port for IPv4 and IPv6 sees IPv4 addresses in this form.
    ['::ffff:127.0.0.1', '127.0.0.1', /^127\.0\.0\.1:\d+$/],
    ['::1', '::1', /^\[::1\]:\d+$/],
  ])('on %s names a refused client as etcd does', async (address, target, name) => {
    const port = await guarded(flagsOf(authority.issue('server', [target])), 'client', undefined, address);
    connectPlain(port, target)
      .on('error', () => {})
      .end('GET /health HTTP/1.1\r\n\r\n');
    expect((await refusal())['remote-addr']).toMatch(name);
  });

  it('closes the connection of one that does not finish its handshake', async () => {
    const port = await guarded(flagsOf(authority.issue('server', ['127.0.0.1'])), 'client', 50);
    const socket = connectPlain(port, '127.0.0.1');
    // These are the first bytes of a ClientHello.
    socket.resume().write(Buffer.from('160301', 'hex'));
    await once(socket, 'close');
  });
});

describe('a connection to a peer', () => {
  it('needs no certificate, and does not parse the authorities of the system again each time', async () => {
    const port = await guarded(flagsOf(authority.issue('server', ['127.0.0.1']), 'peer-'), 'peer');
    vi.stubEnv('SSL_CERT_FILE', authority.caFile);
    const tls = openMemberTls(
      await configOf([]),
      Date.now(),
      recordingLogger(() => {}),
    );
    vi.unstubAllEnvs();
    if (!tls.ok) throw new Error(tls.error);
    const options = tls.value.toPeers();
    expect(await ask(port, options)).toMatchObject({ text: 'hello' });
    expect(options.secureContext).toBeDefined();
    expect(tls.value.toPeers().secureContext).toBe(options.secureContext);
  });

  it('that makes its own certificate, too, needs no authority', async () => {
    const flags = ['--peer-auto-tls', '--peer-client-cert-auth', `--peer-trusted-ca-file=${authority.caFile}`];
    const port = await guarded(flags, 'peer');
    expect(lines.map((line) => line['msg'])).toContainEqual(expect.stringContaining('anyone can connect as a peer'));
    const tls = openMemberTls(
      await configOf(flags),
      Date.now(),
      recordingLogger(() => {}),
    );
    if (!tls.ok) throw new Error(tls.error);
    expect(await ask(port, tls.value.toPeers())).toMatchObject({ text: 'hello' });
  });

  it.each([
    ['--peer-cert-allowed-cn=server', 'hello'],
    ['--peer-cert-allowed-cn=etcd1', 'client certificate authentication failed'],
    ['--peer-cert-allowed-hostname=127.0.0.1', 'hello'],
    ['--peer-cert-allowed-hostname=etcd1.example', 'client certificate authentication failed'],
  ])('with %s ends with "%s"', async (flag, outcome) => {
    const flags = flagsOf({ ...authority.issue('server', ['127.0.0.1']), trustedCaFile: authority.caFile }, 'peer-');
    const port = await guarded(flags, 'peer');
    const tls = openMemberTls(
      await configOf([...flags, flag]),
      Date.now(),
      recordingLogger(() => {}),
    );
    if (!tls.ok) throw new Error(tls.error);
    const answer = await ask(port, tls.value.toPeers()).catch((error: Error) => ({ text: error.message }));
    expect(answer.text).toBe(outcome);
  });
});

describe('TLS settings', () => {
  const open = async (flags: readonly string[]) =>
    openMemberTls(
      await configOf(flags),
      Date.now(),
      recordingLogger(() => {}),
    );

  const secure = ['--listen-client-urls=https://127.0.0.1:1', '--advertise-client-urls=https://127.0.0.1:1'];

  it('may name missing files if all clients use plain connections', async () => {
    expect(await open(['--cert-file=nope.crt'])).toMatchObject({ ok: true });
  });

  it('warn that plain connections need no certificate', async () => {
    const config = await configOf(['--client-cert-auth']);
    const tls = needsTls(config)
      ? await openTls(
          config,
          recordingLogger((line) => lines.push(line)),
        )
      : null;
    expect(tls).toMatchObject({ ok: true });
    expect(lines.map((line) => line['msg'])).toEqual([
      'scheme is http or unix while --client-cert-auth is enabled; ignoring client cert auth for this URL',
    ]);
  });

  it('are refused if the file of the authorities holds a key', async () => {
    const files = authority.issue('server', ['127.0.0.1']);
    const flags = flagsOf({ ...files, trustedCaFile: files.keyFile }, 'peer-');
    expect(await open(flags)).toEqual({ ok: false, error: 'x509: malformed tbs certificate' });
  });

  it.each([
    [[...secure, '--cert-file=nope.crt', '--key-file=nope.key'], 'open nope.crt: no such file or directory'],
    [[...secure, '--cert-file=nope.crt'], 'KeyFile and CertFile must both be present[key: , cert: nope.crt]'],
    [
      secure,
      'TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:1 with HTTPS scheme',
    ],
    [
      ['--listen-metrics-urls=https://127.0.0.1:1'],
      'client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url',
    ],
    [
      ['--peer-auto-tls', '--peer-cert-allowed-cn=a,b', '--peer-cert-allowed-hostname=c'],
      'AllowedCNs and AllowedHostnames are mutually exclusive (cns=["a" "b"], hostnames=["c"])',
    ],
    [['--auto-tls', '--self-signed-cert-validity=0'], 'selfSignedCertValidity is invalid,it should be greater than 0'],
  ])('%j is refused in etcd’s words', async (flags, error) => {
    expect(await open(flags)).toEqual({ ok: false, error });
  });
});
