/** A founder that its peers can dial, while they reject its own connections because of its certificate. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createAuthority, type Issued } from '../../support/certificates/certificates.ts';
import { freePorts } from '../../support/machine/ports.ts';
import { bundledEtcd, TestMember } from '../../support/member/member.ts';
import { until } from '../../support/until.ts';

it('a founder whose connections are rejected serves clients, but not after it has lost its data', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-founder-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const authority = createAuthority(folder);
  const trusted = authority.issue('trusted', ['127.0.0.1']);
  const stranger = authority.issue('stranger', ['127.0.0.1']);
  const ports = await freePorts(6);
  const peerUrl = (number: number): string => `https://127.0.0.1:${ports[number]}`;
  const create = (number: number, client: Issued): TestMember => {
    const flags = [
      `--initial-cluster=m0=${peerUrl(0)},m1=${peerUrl(1)},m2=${peerUrl(2)}`,
      `--peer-cert-file=${trusted.certFile}`,
      `--peer-key-file=${trusted.keyFile}`,
      `--peer-client-cert-file=${client.certFile}`,
      `--peer-client-key-file=${client.keyFile}`,
      `--peer-trusted-ca-file=${authority.caFile}`,
      '--peer-client-cert-auth',
      '--peer-cert-allowed-cn=trusted',
    ];
    const name = `m${number}`;
    const endpoint = `http://127.0.0.1:${ports[3 + number]}`;
    const member = new TestMember({
      name,
      binary: bundledEtcd,
      flags,
      dataDir: join(folder, name),
      endpoint,
      peerUrl: peerUrl(number),
    });
    onTestFinished(() => member.close());
    return member;
  };
  const [rejected, first, second] = [create(0, stranger), create(1, trusted), create(2, trusted)];
  await Promise.all([rejected, first, second].map((member) => member.start().ready));
  const put = await fetch(`${rejected.endpoint}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' });
  expect(put.status).toBe(200);

  rejected.process?.kill('SIGKILL');
  await until(() => rejected.process === null);
  rmSync(rejected.dataDir, { recursive: true });
  rejected.log = '';
  first.log = '';
  rejected.start();
  // The founder asks four times a second, and would accept invitations after one second.
  await until(() => first.log.split('rejected connection').length > 10 || rejected.process === null);
  expect(rejected.log).toContain('waiting for other founders');
  expect(rejected.log).not.toContain('starting etcd server');
});
