/** The certificates that --client-crl-file or --peer-crl-file revokes (etcd client/pkg/transport/listener_tls.go, checkCRL). */
import { existsSync } from 'node:fs';
import type { Certificate } from '../../base/certificates/parse.ts';
import { readBytes } from '../../base/files/text-file.ts';
import { pathErrorText } from '../../base/go/errno.ts';
import { err, type Result } from '../../base/result.ts';
import type { Logger } from '../log/logger.ts';
import { stampOf } from './file-stamp.ts';
import { revokedSerials, serialText } from './revocation-list.ts';

export class RevokedCertificates {
  readonly #file: string;
  #stamp = '';
  #serials: Result<ReadonlySet<string>, string> = err('not read yet');

  /** Warns if the list cannot be used now. It may appear later. */
  constructor(file: string, logger: Logger) {
    this.#file = file;
    const serials = this.#read();
    if (serials.ok) return;
    logger.warn('every client is refused until the certificate revocation list can be read', {
      path: file,
      error: serials.error,
      hint: `the list must be in DER: openssl crl -in ${file} -outform der -out NEW_FILE`,
    });
  }

  /**
   * Returns why a client with these certificates is refused, or null. The file is read again when it has changed. Without a readable list,
   * everybody is refused, as in etcd. So is a client that presents a revoked authority.
   */
  problemOf(presented: readonly Certificate[]): string | null {
    const serials = this.#read();
    if (!serials.ok) return serials.error;
    for (const one of presented) {
      const serial = serialText(one.serial.toString(16));
      if (serials.value.has(serial)) return `transport: certificate serial ${serial} revoked`;
    }
    return null;
  }

  #read(): Result<ReadonlySet<string>, string> {
    try {
      const stamp = existsSync(this.#file) ? stampOf(this.#file) : '';
      if (stamp === '' || stamp !== this.#stamp) {
        this.#serials = revokedSerials(readBytes(this.#file));
        this.#stamp = stamp;
      }
      return this.#serials;
    } catch (error) {
      this.#stamp = '';
      return err(pathErrorText(error));
    }
  }
}
