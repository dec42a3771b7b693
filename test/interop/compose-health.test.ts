/** The health check of exported members. As 3.6, the bundled member asks for more logins than the release in the image, so a real one runs. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { elsewhere } from '../support/clusters/elsewhere.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const real = realProgram('etcd');

it.skipIf(real === null).each([
  ['3.6', real],
  ['3.7', realProgram('etcd-next')],
] as const)(
  'the check for etcd %s needs a quorum, but no user (needs REAL_ETCD_DIR)',
  async (etcdVersion, etcd) => {
    const { outside, endpoints, run, etcdctl, cwd } = await elsewhere({
      members: 2,
      ...(etcd === null ? { etcdVersion } : { etcd }),
    });
    await run(['export', 'compose', '.', '--members=2', `--etcd-version=${etcdVersion}`]);
    const [, , ...words] = parse(readFileSync(join(cwd, 'compose.yaml'), 'utf8')).services.etcd1.healthcheck.test;
    await etcdctl('user', 'add', 'root:secret');
    await etcdctl('auth', 'enable');
    await etcdctl(...words);
    await outside.cluster.kill('etcd2');
    await expect(etcdctl(...words, `--endpoints=${endpoints[0]}`, '--command-timeout=1s')).rejects.toThrow(
      /deadline|timed out|leader/,
    );
  },
  120_000,
);
