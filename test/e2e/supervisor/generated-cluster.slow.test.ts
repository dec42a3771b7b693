import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { withoutDockerShims } from '../../support/containers/docker-shims.ts';
import { freeClientPort, freePorts } from '../../support/machine/ports.ts';
import { startHarness } from './start-harness.ts';

const { place, clusterctl, runIn, procfile } = startHarness();

describe('a generated cluster', () => {
  const probe = `exec etcd\n`;

  it('tells each member its name, ports, folder and the cluster, the same at every start', async () => {
    const shim = join(place.cwd, 'tools');
    mkdirSync(shim);
    writeFileSync(join(shim, 'etcd'), '#!/bin/sh\nenv | grep ^ETCD_ | sort\n', { mode: 0o755 });
    procfile(`etcd: ${probe}`);
    const envOf = async (...args: string[]) => {
      const run = clusterctl('start', '--etcd', 'tools', ...args);
      expect((await run.ended).code).toBe(0);
      return run.lines.filter((line) => line.includes('ETCD_')).sort();
    };
    // Between two runs, a cluster of another test could take the usual ports.
    const port = await freeClientPort(3);
    const first = await envOf('--members', '3', '--client-port', `${port}`);
    expect(first.filter((line) => line.startsWith('etcd2 | ')).map((line) => line.slice(8).split('=')[0])).toEqual([
      'ETCD_ADVERTISE_CLIENT_URLS',
      'ETCD_DATA_DIR',
      'ETCD_INITIAL_ADVERTISE_PEER_URLS',
      'ETCD_INITIAL_CLUSTER',
      'ETCD_INITIAL_CLUSTER_STATE',
      'ETCD_INITIAL_CLUSTER_TOKEN',
      'ETCD_LISTEN_CLIENT_URLS',
      'ETCD_LISTEN_PEER_URLS',
      'ETCD_NAME',
    ]);
    expect(first).toContain(`etcd2 | ETCD_DATA_DIR=${join(place.cwd, '.clusterctl', 'etcd2')}`);
    expect(await envOf('-m', 'etcd=3')).toEqual(first);
    expect(await envOf('--members', '3', 'etcd2')).toEqual(first.filter((line) => line.startsWith('etcd2')));
    mkdirSync(join(place.cwd, '.clusterctl', 'etcd1'));
    const grown = clusterctl('start', '--members', '5', '--etcd', 'tools');
    expect((await grown.ended).code).toBe(1);
    expect(grown.stderr).toContain('has the members etcd1, etcd2, etcd3, not etcd1, etcd2, etcd3, etcd4, etcd5');
    mkdirSync(join(place.cwd, '.clusterctl/etcd1/member'));
    const renewed = clusterctl('start', '--members', '5', '--fresh', '--etcd', 'tools');
    const { code } = await renewed.ended;
    const deleting = `clusterctl: --fresh: deleting ${join(place.cwd, '.clusterctl/etcd1/member')}\n`;
    expect([renewed.stderr.replace(/^.*hint: --members.*\n/, ''), code]).toEqual([deleting, 0]);
  });

  it('says which of its ports is in use', async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    mkdirSync(join(place.cwd, '.clusterctl'));
    const members = [{ name: 'etcd1', clientPort: port, peerPort: 1 }];
    writeFileSync(join(place.cwd, '.clusterctl/clusters.json'), JSON.stringify({ etcd: { token: 't', members } }));
    const run = clusterctl('start', '--members', '1');
    expect((await run.ended).code).toBe(1);
    expect(run.stderr).toContain(`port ${port} of etcd1 is in use`);
    server.close();
  });

  it('does not touch a damaged state file', async () => {
    mkdirSync(join(place.cwd, '.clusterctl'));
    writeFileSync(join(place.cwd, '.clusterctl/clusters.json'), '{"etcd": {}}');
    const run = clusterctl('start', '--members', '1');
    expect((await run.ended).code).toBe(1);
    expect(run.stderr).toContain('clusters.json is damaged');
    expect(readFileSync(join(place.cwd, '.clusterctl/clusters.json'), 'utf8')).toBe('{"etcd": {}}');
  });

  it('uses the bundled etcd by default and says which etcd it uses', async () => {
    const urls = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const listen = `--listen-client-urls ${urls[0]} --listen-peer-urls ${urls[1]}`;
    procfile(`e: etcd ${listen}\nother: true\n`);
    const run = clusterctl('start');
    await run.ended;
    expect(run.lines).toContain(`e | etcd is ${join(place.installation.folder, 'dist/shims/etcd')} (bundled)`);
    expect(run.lines).toContain(`e | member ${listen}`);
    expect(run.lines.some((line) => line.startsWith('other | etcd is'))).toBe(false);
  });

  it('leaves PATH alone for a system etcd, and refuses a system etcd that is not there', async () => {
    procfile('e: echo $PATH; true etcd\n');
    const system = runIn({}, 'start', '--etcd', 'system');
    await system.ended;
    expect(system.lines.map(withoutDockerShims)).toContain(`e | ${process.env['PATH']}`);
    const missing = clusterctl('start', '--etcd', '/no/such/etcd');
    expect((await missing.ended).code).toBe(1);
    expect(missing.stderr).toContain('clusterctl: there is no etcd at /no/such/etcd');
  });
});
