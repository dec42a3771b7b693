/**
 * The certificate that a member presents and the authorities that it trusts. Certificate and key are read again when their files change,
 * so that they can be rotated without a restart. The authorities are read once, as in etcd (client/pkg/transport/listener.go, TLSInfo).
 */

import { createSecureContext, type SecureContext, type SecureContextOptions, type SecureVersion } from 'node:tls';
import { pem } from '../../base/certificates/certificate.ts';
import { judgedContext } from '../../base/certificates/handshake.ts';
import { hostProblem } from '../../base/certificates/names.ts';
import type { Certificate } from '../../base/certificates/parse.ts';
import type { Trust } from '../../base/certificates/verdict.ts';
import { authoritiesOf, readAuthorities } from '../../base/files/authorities.ts';
import { readBytes } from '../../base/files/text-file.ts';
import { errnoCode, pathErrorText } from '../../base/go/errno.ts';
import { goQuote } from '../../base/go/quote.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { TlsConfig, TlsFiles } from '../config/config.ts';
import type { Logger } from '../log/logger.ts';
import { type TlsSource, trustOnly } from '../peer/agent.ts';
import { openSslCiphers } from './cipher-names.ts';
import { stampOf } from './file-stamp.ts';
import { RevokedCertificates } from './revoked-certificates.ts';
import type { CertificateFiles } from './self-signed.ts';

/** The credentials of one of a member's two sides, clients or peers. */
export interface Credentials {
  /**
   * Returns the options for incoming connections. It is the same object until the files change. While the files cannot be used, this logs
   * a warning and throws.
   */
  serverOptions(): SecureContextOptions;
  /** Which clients are accepted. Null if they need no certificate. */
  readonly clients: Trust | null;
  /** The authorities of the CA file in PEM. Clients are told their names, to choose a certificate. */
  readonly announced: readonly string[];
  readonly skipClientSanVerification: boolean;
  /** The certificates that are refused although an authority signed them. Null if there is no list of them. */
  readonly revoked: RevokedCertificates | null;
  /** Returns the options for the next outgoing connection. Throws while the files cannot be used. */
  readonly clientOptions: TlsSource;
}

type Pair = Readonly<Record<'cert' | 'key', Buffer>>;

/** Reads all files once. Returns null if there is no certificate: then only plain connections can be served. The error names the file. */
export function openCredentials(
  files: TlsFiles,
  config: Pick<TlsConfig, 'cipherSuites' | 'minVersion' | 'maxVersion'>,
  made: CertificateFiles | null,
  logger: Logger,
): Result<Credentials | null, string> {
  const { certFile, keyFile } = made ?? files;
  if (certFile === '' && keyFile === '') return ok(null);
  if (certFile === '' || keyFile === '')
    return err(`KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`);
  const clientFiles = { certFile: files.clientCertFile, keyFile: files.clientKeyFile };
  if ((clientFiles.certFile === '') !== (clientFiles.keyFile === '')) {
    return err(
      `ClientKeyFile and ClientCertFile must both be present or both absent: key: ${clientFiles.keyFile}, cert: ${clientFiles.certFile}]`,
    );
  }
  const { allowedCommonNames, allowedHostnames } = files;
  if (allowedCommonNames.length > 0 && allowedHostnames.length > 0) {
    const [names, hosts] = [allowedCommonNames, allowedHostnames].map((list) => list.map(goQuote).join(' '));
    return err(`AllowedCNs and AllowedHostnames are mutually exclusive (cns=[${names}], hostnames=[${hosts}])`);
  }
  const settings = judgedContext({
    minVersion: secureVersion(config.minVersion) ?? 'TLSv1.2',
    ...(config.maxVersion !== '' && { maxVersion: secureVersion(config.maxVersion) }),
    ...(config.cipherSuites.length > 0 && { ciphers: openSslCiphers(config.cipherSuites) }),
  });
  try {
    const named = files.trustedCaFile === '' ? null : readAuthorities(files.trustedCaFile);
    const own = new ReloadedPair(certFile, keyFile);
    const forDialling = clientFiles.certFile === '' ? own : new ReloadedPair(clientFiles.certFile, clientFiles.keyFile);
    const server = new ReloadedContext(own, settings, 'peer', logger);
    const client = new ReloadedContext(forDialling, settings, 'client', logger);
    server.load();
    if (forDialling !== own) client.load();
    const trust: Trust = { trusted: authoritiesOf(named), refuse: (leaf) => refuseName(leaf, files) };
    return ok({
      serverOptions: () => server.current().options,
      clients: named !== null || files.clientCertAuth ? trust : null,
      announced: named?.map(({ der }) => pem('CERTIFICATE', der)) ?? [],
      skipClientSanVerification: files.skipClientSanVerification,
      revoked: files.crlFile === '' ? null : new RevokedCertificates(files.crlFile, logger),
      // No authority vouches for self-signed certificates. Between peers that use them etcd checks none either.
      clientOptions: () => ({
        secureContext: client.current().context,
        trust: made === null ? trust : { trusted: null },
      }),
    });
  } catch (error) {
    return err(pathErrorText(error));
  }
}

function secureVersion(name: string): SecureVersion | undefined {
  return name === 'TLS1.2' ? 'TLSv1.2' : name === 'TLS1.3' ? 'TLSv1.3' : undefined;
}

/** Returns the source of options for connections to https URLs if the member has no certificate of its own on that side. */
export function openAuthorities({ trustedCaFile }: TlsFiles): Result<TlsSource, string> {
  try {
    return ok(trustOnly(authoritiesOf(trustedCaFile === '' ? null : readAuthorities(trustedCaFile))));
  } catch (error) {
    return err(pathErrorText(error));
  }
}

class ReloadedPair {
  readonly certFile: string;
  readonly keyFile: string;
  #stamp = '';
  #pair: Pair | null = null;

  constructor(certFile: string, keyFile: string) {
    this.certFile = certFile;
    this.keyFile = keyFile;
  }

  /** Returns the same object until a file has changed. Throws the OS error. */
  read(): Pair {
    const first = this.#pair === null ? this.#load() : null;
    const stamp = [this.certFile, this.keyFile].map(stampOf).join();
    if (this.#pair === null || stamp !== this.#stamp) {
      this.#pair = first ?? this.#load();
      this.#stamp = stamp;
    }
    return this.#pair;
  }

  #load(): Pair {
    return { cert: readBytes(this.certFile), key: readBytes(this.keyFile) };
  }
}

interface MadeContext {
  readonly options: SecureContextOptions;
  readonly context: SecureContext;
}

class ReloadedContext {
  readonly #pair: ReloadedPair;
  readonly #settings: SecureContextOptions;
  readonly #whose: 'peer' | 'client';
  readonly #logger: Logger;
  #from: Pair | null = null;
  #made: MadeContext | null = null;

  constructor(pair: ReloadedPair, settings: SecureContextOptions, whose: 'peer' | 'client', logger: Logger) {
    this.#pair = pair;
    this.#settings = settings;
    this.#whose = whose;
    this.#logger = logger;
  }

  /** Returns the same object until the files change. Throws while they cannot be used. */
  load(): MadeContext {
    const pair = this.#pair.read();
    if (this.#made !== null && pair === this.#from) return this.#made;
    const options = { ...this.#settings, ...pair };
    this.#made = { options, context: createSecureContext(options) };
    this.#from = pair;
    return this.#made;
  }

  /** Does the same as `load`, and logs a warning before it throws. */
  current(): MadeContext {
    try {
      return this.load();
    } catch (error) {
      const problem =
        errnoCode(error) === 'ENOENT'
          ? `failed to find ${this.#whose} cert files`
          : `failed to create ${this.#whose} certificate`;
      const { certFile, keyFile } = this.#pair;
      this.#logger.warn(problem, { 'cert-file': certFile, 'key-file': keyFile, error: String(error) });
      throw error;
    }
  }
}

/** Only one of the lists may have names. If none has, every certificate is allowed. */
export interface AllowedNames {
  readonly allowedCommonNames: readonly string[];
  readonly allowedHostnames: readonly string[];
}

/** Returns why --peer-cert-allowed-cn or --…-cert-allowed-hostname does not allow a certificate, or null. */
function refuseName(certificate: Certificate, { allowedCommonNames, allowedHostnames }: AllowedNames): string | null {
  const isAllowed =
    allowedCommonNames.length > 0
      ? allowedCommonNames.includes(certificate.commonName)
      : allowedHostnames.length === 0 || allowedHostnames.some((host) => hostProblem(certificate, host) === null);
  return isAllowed ? null : 'client certificate authentication failed';
}
