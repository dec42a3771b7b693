/** Checks the certificates of others against --peer-cert-allowed-cn and --…-cert-allowed-hostname. */
import { hostProblem } from '../../base/certificates/names.ts';
import type { Certificate } from '../../base/certificates/parse.ts';

/** Only one of the lists may have names. If none has, every certificate is allowed. */
export interface AllowedNames {
  readonly allowedCommonNames: readonly string[];
  readonly allowedHostnames: readonly string[];
}

/** Returns why a certificate is not allowed, or null. */
export function refuseName(
  certificate: Certificate,
  { allowedCommonNames, allowedHostnames }: AllowedNames,
): string | null {
  const isAllowed =
    allowedCommonNames.length > 0
      ? allowedCommonNames.includes(certificate.commonName)
      : allowedHostnames.length === 0 || allowedHostnames.some((host) => hostProblem(certificate, host) === null);
  return isAllowed ? null : 'client certificate authentication failed';
}
