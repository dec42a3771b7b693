import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { keptCertificates, makeCertificates } from '../../../src/run/state/certificates.ts';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-certificates-'));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

// While authentication is on, etcd takes a common name for a user, and its JSON gateway refuses everybody who has one.
it('lets programs log in through the JSON gateway, because the certificate of clients names no user', () => {
  makeCertificates(folder);
  const { cert = '', cacert = '' } = keptCertificates(folder)?.client ?? {};
  const client = new X509Certificate(readFileSync(cert));
  expect(client.subject).toBe('O=clusterctl');
  expect(client.verify(new X509Certificate(readFileSync(cacert)).publicKey)).toBe(true);
});
