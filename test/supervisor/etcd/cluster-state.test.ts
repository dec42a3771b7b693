import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  loadOrCreateCluster,
  moveMember,
  renewCluster,
  withNewMember,
} from '../../../src/supervisor/etcd/cluster-state.ts';
import { ClusterStore } from '../../../src/supervisor/etcd/clusters-file.ts';
import { releasePort } from '../../../src/supervisor/ports/claims.ts';
import { freeClientPort, freePorts } from '../../support/machine/ports.ts';

describe('the state of generated clusters', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'clusterctl-state-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const fabric = { route: 'fabric', scheme: 'https' } as const;
  const direct = { route: 'direct', scheme: 'http' } as const;
  const names = ['etcd1', 'etcd2'];

  it('keeps ports, token and the links of peers as they were at first', async () => {
    const made = await loadOrCreateCluster(new ClusterStore(folder), 'etcd', names, [], fabric);
    expect(made.ok && made.value.peers).toEqual(fabric);
    expect(await loadOrCreateCluster(new ClusterStore(folder), 'etcd', names, [], direct)).toEqual(made);
  });

  it('takes no port of a cluster that runs, though its members may be down', async () => {
    const other = mkdtempSync(join(tmpdir(), 'clusterctl-state-'));
    const portsIn = async (where: string) => {
      const made = await loadOrCreateCluster(new ClusterStore(where), 'etcd', names, [], direct);
      return made.ok ? made.value.members.flatMap(({ clientPort, peerPort }) => [clientPort, peerPort]) : [];
    };
    const [one, two] = await Promise.all([portsIn(folder), portsIn(other)]);
    rmSync(other, { recursive: true, force: true });
    expect(new Set([...one, ...two]).size).toBe(8);
  });

  it('takes no port of a cluster that is not running, and gives a folder the same ports again', async () => {
    const known = join(folder, 'known');
    const portChoice = { first: null, start: 0, known };
    const portsIn = async (where: string) => {
      const made = await loadOrCreateCluster(
        new ClusterStore(join(folder, where)),
        'etcd',
        names,
        [],
        direct,
        portChoice,
      );
      const ports = made.ok ? made.value.members.map(({ clientPort }) => clientPort) : [];
      for (const port of ports) await releasePort(port); // the run that used the port is over
      return ports;
    };
    const [one, two] = [await portsIn('one'), await portsIn('two')];
    expect(new Set([...one, ...two]).size).toBe(4);
    expect([await portsIn('one'), await portsIn('two')]).toEqual([one, two]);
    // A cluster whose folder is gone keeps no ports.
    rmSync(join(folder, 'one'), { recursive: true });
    expect(await portsIn('three')).toEqual(one);
  });

  it('takes the ports that are requested, or says what is wrong with the ports', async () => {
    const first = await freeClientPort(1);
    const at = (port: number) => ({ first: port, start: 0, known: null });
    const made = await loadOrCreateCluster(new ClusterStore(folder), 'etcd', ['etcd1'], [], direct, at(first));
    expect(made.ok && made.value.members).toEqual([{ name: 'etcd1', clientPort: first, peerPort: first + 1 }]);
    const moved = await loadOrCreateCluster(new ClusterStore(folder), 'etcd', ['etcd1'], [], direct, at(first + 10));
    expect(moved.ok ? '' : moved.error).toContain(`has client port ${first}: leave out --client-port`);
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = server.address();
    const taken = typeof address === 'object' && address !== null ? address.port : 0;
    const refused = await loadOrCreateCluster(new ClusterStore(folder), 'other', ['a'], [], direct, at(taken));
    await new Promise((resolve) => server.close(resolve));
    expect(refused.ok ? '' : refused.error).toMatch(/^port \d+ for a is in use.*: choose another --client-port$/);
  });

  it('does not give a new member the port that another member has left', async () => {
    const first = await freeClientPort(3);
    const portChoice = { first, start: 0, known: null };
    expect(
      await loadOrCreateCluster(new ClusterStore(folder), 'etcd', ['a', 'b'], [], direct, portChoice),
    ).toMatchObject({ ok: true });
    expect(await moveMember(new ClusterStore(folder), 'a', new Set(), portChoice)).toMatchObject({ ok: true });
    expect(await withNewMember(new ClusterStore(folder), 'etcd', 'c', portChoice)).toMatchObject({
      value: `http://127.0.0.1:${first + 21}`,
    });
  });

  it('loads two clusters with their first --client-port, and no other, after a member has moved twice', async () => {
    const portChoice = { first: await freeClientPort(2), start: 0, known: null };
    const load = (name: string, first = portChoice.first) =>
      loadOrCreateCluster(new ClusterStore(folder), name, [name], [], direct, { ...portChoice, first });
    await load('a');
    await load('b');

    await moveMember(new ClusterStore(folder), 'a', new Set(), portChoice);
    await moveMember(new ClusterStore(folder), 'a', new Set(), portChoice);

    expect(await load('a')).toMatchObject({ value: { members: [{ originalClientPort: portChoice.first }] } });
    expect(await load('b')).toMatchObject({ ok: true });
    expect(await load('a', 1_000)).toMatchObject({ ok: false });
  });

  it('loads a cluster with its first --client-port if 0.8.0 has moved its first member', async () => {
    const first = await freeClientPort(3);
    const members = [
      { name: 'etcd1', clientPort: first + 20, peerPort: first + 21 },
      { name: 'etcd2', clientPort: first + 10, peerPort: first + 11 },
    ];
    writeFileSync(join(folder, 'clusters.json'), JSON.stringify({ etcd: { token: 't', members } }));
    const loaded = await loadOrCreateCluster(new ClusterStore(folder), 'etcd', names, [], direct, {
      first,
      start: 0,
      known: null,
    });
    expect(loaded).toMatchObject({ value: { members } });
  });

  it('takes the same order for two clusters of a folder again, and for other ports once the clusters begin anew', async () => {
    const start = async (port: number) => {
      const portChoice = { first: port, start: 0, known: null };
      const all: unknown[] = [];
      for (const name of ['a', 'b']) {
        const made = await loadOrCreateCluster(new ClusterStore(folder), name, [name], [], direct, portChoice);
        const ports = made.ok ? made.value.members.map(({ clientPort }) => clientPort) : [];
        for (const port of ports) await releasePort(port);
        all.push(made.ok ? ports[0] : made.error);
      }
      return all;
    };
    const [first, second] = [await freeClientPort(2), await freeClientPort(2)];
    expect(await start(first)).toEqual([first, first + 10]);
    expect(await start(first)).toEqual([first, first + 10]);
    for (const name of ['a', 'b']) {
      const renewed = await renewCluster(new ClusterStore(folder), name, direct, second, () => {});
      expect(renewed.ok, JSON.stringify(renewed)).toBe(true);
    }
    expect(await start(second)).toEqual([second, second + 10]);
    mkdirSync(join(folder, 'a/member'), { recursive: true });
    const refused = await renewCluster(new ClusterStore(folder), 'a', direct, 70_000, () => {});
    expect(refused.ok ? '' : refused.error).toMatch(/^nothing is deleted: port 70000 for a is out of range/);
    expect(existsSync(join(folder, 'a/member'))).toBe(true);
  });

  it('knows the clusters of before there was a fabric: their peers reach each other directly', async () => {
    const members = names.map((name, at) => ({ name, clientPort: 12_379 + 10 * at, peerPort: 12_380 + 10 * at }));
    writeFileSync(join(folder, 'clusters.json'), JSON.stringify({ etcd: { token: 't', members } }));
    const kept = await loadOrCreateCluster(new ClusterStore(folder), 'etcd', names, [], fabric);
    expect(kept).toEqual({ ok: true, value: { token: 't', members, peers: direct } });
    expect(JSON.parse(readFileSync(join(folder, 'clusters.json'), 'utf8')).etcd).not.toHaveProperty('peers');
  });

  it('begins anew without the records of its members, and says so; what else is there stays', async () => {
    const ports = await freePorts(4);
    const port = (at: number) => ports[at] ?? 0;
    const members = names.map((name, at) => ({ name, clientPort: port(2 * at), peerPort: port(2 * at + 1) }));
    writeFileSync(join(folder, 'clusters.json'), JSON.stringify({ etcd: { token: 't', members } }));
    const records = names.map((name) => join(folder, name, 'member'));
    for (const one of [...records, join(folder, 'other/member')]) mkdirSync(one, { recursive: true });
    writeFileSync(join(folder, 'etcd2/notes'), '');
    const output: string[] = [];
    const renew = () => renewCluster(new ClusterStore(folder), 'etcd', fabric, null, (text) => output.push(text));

    const server = createServer().listen(port(1), '127.0.0.1');
    await once(server, 'listening');
    const refused = await renew();
    expect(refused.ok ? '' : refused.error).toContain('nothing is deleted: port');
    expect(existsSync(records[0] ?? '')).toBe(true);
    await new Promise((resolve) => server.close(resolve));

    expect(await renew()).toEqual({ ok: true, value: undefined });
    expect(output).toEqual([`deleting ${records.join(', ')}`]);
    expect(readdirSync(folder).sort()).toEqual(['clusters.json', 'etcd2', 'other']);
    const made = await loadOrCreateCluster(new ClusterStore(folder), 'etcd', names, [], direct);
    expect(made.ok && made.value).toEqual({ token: expect.not.stringMatching(/^t$/), members, peers: fabric });
  });

  it('says what to do if the state folder cannot be written', async () => {
    symlinkSync(join(folder, 'nowhere/at/all'), join(folder, 'state'));
    const made = await loadOrCreateCluster(new ClusterStore(join(folder, 'state')), 'etcd', names, [], direct);
    expect(made.ok ? '' : made.error).toContain('choose a folder that you can write to with --state-dir');
  });

  it('does not guess what damaged links were', async () => {
    const damaged = { etcd: { token: 't', members: [], peers: { route: 'fabrics', scheme: 'http' } } };
    writeFileSync(join(folder, 'clusters.json'), JSON.stringify(damaged));
    const kept = await loadOrCreateCluster(new ClusterStore(folder), 'etcd', names, [], direct);
    expect(kept.ok ? '' : kept.error).toContain('is damaged');
  });
});
