/**
 * Real etcds that require client certificates or listen on unix sockets: what a run knows about them, and what it reports if it has no
 * valid certificate.
 */
import { describe, it } from 'vitest';
import {
  expectKnown,
  expectKnownByLog,
  expectLeadershipMoves,
  onSocket,
  startRejecting,
  startSecured,
} from '../support/certificates/secured-cluster.ts';
import { debianEtcd, realProgram } from '../support/real-etcd/real-etcd.ts';

const real = realProgram('etcd');

describe.skipIf(real === null)('a run of etcd 3.6 that asks for client certificates (needs REAL_ETCD_DIR)', () => {
  const etcd = real ?? '';

  it("shows the members' own certificate, and knows all of them", async () => {
    await using run = await startSecured([etcd, etcd, etcd]);
    await expectKnown(run);
    await expectLeadershipMoves(run);
  });

  it.each([
    ['shows the certificate of clusterctl.yaml, and checks theirs by its authority', { clients: 'settings' }],
    ['asks members with certificates of their own making', { flags: ['--auto-tls'] }],
    ['asks members at unix sockets', { flags: onSocket }],
  ] as const)('%s', async (_, options) => {
    await using run = await startSecured([etcd], options);
    await expectKnown(run);
  });

  it('says why it knows one by its log alone that refuses its certificate', async () => {
    await expectKnownByLog(
      await startRejecting(etcd),
      /refuses the client certificate|may not take the client certificate/,
    );
  });
});

describe.each([
  { name: 'etcd 3.5', etcd: realProgram('etcd-last-release') },
  { name: "Debian's etcd 3.4", etcd: real === null ? null : debianEtcd() },
])('a run of $name that asks for client certificates', ({ etcd }) => {
  it.skipIf(etcd === null)("shows the members' own certificate, and knows all of them", async () => {
    await using run = await startSecured([etcd ?? '']);
    await expectKnown(run);
  });
});
