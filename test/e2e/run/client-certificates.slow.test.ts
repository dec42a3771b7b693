/** What a run knows about etcds that require client certificates, that serve clients on unix sockets, or that a script starts. */
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  expectKnown,
  expectKnownByLog,
  expectLeadershipMoves,
  onSocket,
  securedProcfile,
  startRejecting,
  startSecured,
} from '../../support/certificates/secured-cluster.ts';
import { FaultRun } from '../../support/faults/fault-run.ts';
import { bundledEtcd } from '../../support/member/member.ts';

// Started by its path, the bundled etcd is treated like any other: it has no admin socket, and is asked over its client port.
describe('a run of etcds that ask for client certificates', () => {
  it('shows them their own certificate, and knows all of them', async () => {
    await using run = await startSecured([bundledEtcd, bundledEtcd, bundledEtcd]);
    await expectKnown(run);
    await expectLeadershipMoves(run);
  });

  it.each([
    ['shows the bundled etcds, which push, a certificate for their health', 'etcd', {}],
    [
      'shows the certificate of clusterctl.yaml, and checks theirs by its authority',
      bundledEtcd,
      { clients: 'settings' },
    ],
    ['shows the certificate that etcdctl would', bundledEtcd, { clients: 'environment' }],
    ['asks members with certificates of their own making', bundledEtcd, { flags: ['--auto-tls'] }],
    ['asks members at unix sockets', bundledEtcd, { flags: onSocket }],
  ] as const)('%s', async (_, program, options) => {
    await using run = await startSecured([program], options);
    await expectKnown(run);
  });

  it('says why it knows one by its log alone that refuses its certificate, and uses another after a reload', async () => {
    const asked = await startRejecting(bundledEtcd);
    await expectKnownByLog(asked, /may not take|refuses/);
    rmSync(join(asked.folder, 'clusterctl.yaml'));
    expect(await asked.command('run', 'reload')).toEqual({ code: 0, stdout: '', stderr: '' });
    await expectKnown(asked);
    expect(asked.run.stderr).toContain('etcd1 is adjusted');
  });

  it('asks what a script starts, if told where', async () => {
    const { procfile } = await securedProcfile([bundledEtcd], { clients: 'settings' });
    const [, command = '', url = ''] =
      /^etcd1: (.*--advertise-client-urls=(\S+).*)/.exec(readFileSync(procfile, 'utf8')) ?? [];
    writeFileSync(join(dirname(procfile), 'db.sh'), `#!/bin/sh\nexec ${command}\n`, { mode: 0o755 });
    writeFileSync(procfile, 'etcd1: ./db.sh\n');
    // A script might start anything, so the settings must say that it is an etcd.
    const settings = `processes:\n  etcd1: { etcd: { endpoint: '${url}' } }\n`;
    appendFileSync(join(dirname(procfile), 'clusterctl.yaml'), settings);
    await using run = await FaultRun.start({ procfile });
    await expectKnown(run);
  });
});
