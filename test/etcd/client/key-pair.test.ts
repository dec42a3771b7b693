/** etcdctl refuses files that are no certificate with its key, as the real one does. Commands without a time limit would wait for ever. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { etcdctl } from '../../../src/cli/etcd-tools/etcdctl/commands.ts';
import { checkKeyPair } from '../../../src/etcd/client/key-pair.ts';
import { createAuthority } from '../../support/certificates/certificates.ts';
import { runTool } from '../../support/real-etcd/tool-host.ts';

const folder = mkdtempSync(join(tmpdir(), 'clusterctl-test-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const authority = createAuthority(folder);
const [{ certFile, keyFile }, other] = [authority.issue('one', []), authority.issue('other', [])];
const [cert, key, otherKey] = [certFile, keyFile, other.keyFile].map((file) => readFileSync(file, 'utf8'));

it.each([
  ['a pair', cert, key, null],
  ['a pair in one file', `${key}${cert}`, `${cert}${key}`, null],
  ['a pair with other line ends', cert?.replaceAll('\n', '\r\n'), key?.replaceAll('\n', '\r\n'), null],
  ['a pair with spaces at the ends of lines', cert?.replaceAll('\n', ' \n'), key?.replaceAll('\n', ' \n'), null],
  ['no certificate', 'text', key, 'tls: failed to find any PEM data in certificate input'],
  ['no key', cert, '', 'tls: failed to find any PEM data in key input'],
  ['the key of another', cert, otherKey, 'tls: private key does not match public key'],
  ['a certificate as key', cert, cert, 'tls: found a certificate rather than a key in the PEM for the private key'],
])('%s', (_what, certText = '', keyText = '', problem = null) => {
  const checked = checkKeyPair(Buffer.from(certText), Buffer.from(keyText));
  expect(checked.ok ? null : checked.error).toBe(problem);
});

it('etcdctl ends at once', async () => {
  const file = join(folder, 'text');
  writeFileSync(file, 'text');
  const words = ['lease', 'list', '--endpoints=unix:///nowhere', '--cert', file, '--key', keyFile];
  const stderr = 'Error: tls: failed to find any PEM data in certificate input\n';
  expect(await runTool(etcdctl, words)).toMatchObject({ code: 128, stderr });
});
