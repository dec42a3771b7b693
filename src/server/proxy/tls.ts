/** The TLS between a gRPC proxy and its clients. It is that of a member's client port, set by the proxy's flags. */
import { join } from 'node:path';
import { pathErrorText } from '../../base/go/errno.ts';
import { nodeClock } from '../../base/node-ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { cipherProblem, tlsProblem } from '../config/checks.ts';
import type { TlsFiles } from '../config/config.ts';
import type { Logger } from '../log/logger.ts';
import { openCredentials } from '../tls/credentials.ts';
import { TlsGate } from '../tls/gate.ts';
import type { MemberTls } from '../tls/open.ts';
import { type CertificateFiles, selfSignedFiles } from '../tls/self-signed.ts';
import type { GrpcProxyFlags } from './commands.ts';

/** Returns null if clients connect without TLS. `host` is the one that a self-signed certificate is for. */
export function openProxyTls(
  flags: GrpcProxyFlags,
  host: string,
  logger: Logger,
): Result<Pick<MemberTls, 'gate'> | null, string> {
  const cipherSuites = flags['listen-cipher-suites'];
  const [minVersion, maxVersion] = [flags['tls-min-version'], flags['tls-max-version']];
  const problem =
    tlsProblem({ 'tls-min-version': minVersion, 'tls-max-version': maxVersion, 'cipher-suites': cipherSuites }) ??
    cipherProblem(cipherSuites);
  if (problem !== null) return err(problem);
  const files: TlsFiles = {
    certFile: flags['cert-file'],
    keyFile: flags['key-file'],
    trustedCaFile: flags['trusted-ca-file'],
    crlFile: flags['client-crl-file'],
    auto: flags['auto-tls'],
    clientCertFile: '',
    clientKeyFile: '',
    clientCertAuth: false,
    allowedCommonNames: [],
    allowedHostnames: [],
    skipClientSanVerification: false,
  };
  const made = files.auto && files.certFile === '' && files.keyFile === '' ? selfSigned(flags, host, logger) : ok(null);
  if (!made.ok) return made;
  const opened = openCredentials(files, { cipherSuites, minVersion, maxVersion }, made.value, logger);
  if (!opened.ok) return opened;
  const credentials = opened.value;
  if (credentials === null) {
    const isAsked = files.trustedCaFile !== '' || files.crlFile !== '';
    return isAsked
      ? err('--trusted-ca-file and --client-crl-file need --cert-file and --key-file, or --auto-tls')
      : ok(null);
  }
  const side = { credentials, refusal: 'rejected connection on client endpoint', checksOrigin: false, logger };
  return ok({ gate: (_, protocols, serve) => new TlsGate({ ...side, protocols }, serve) });
}

function selfSigned(flags: GrpcProxyFlags, host: string, logger: Logger): Result<CertificateFiles, string> {
  const years = flags['self-signed-cert-validity'];
  if (years === 0) return err('selfSignedCertValidity is invalid,it should be greater than 0');
  try {
    return ok(selfSignedFiles(join(flags['data-dir'], 'fixtures', 'proxy'), [host], years, nodeClock.now(), logger));
  } catch (error) {
    return err(`cannot make a certificate for --auto-tls: ${pathErrorText(error)}`);
  }
}
