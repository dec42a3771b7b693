import { mkdtempSync, rmSync } from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { nodeClock } from '../../../src/base/node-ports.ts';
import type { Clock } from '../../../src/base/ports.ts';
import type { LogFields } from '../../../src/server/log/record.ts';
import { findCluster, findRunning } from '../../../src/server/peer/questions/members.ts';
import { Requester } from '../../../src/server/peer/requester.ts';

/** What a member asks that has never run, as far as anybody knows. */
const never = () => false;
const asking = { requester: new Requester(nodeClock), clock: nodeClock };

describe('asking peers for their members', () => {
  const servers: http.Server[] = [];
  const folder = mkdtempSync(join(tmpdir(), 'clusterctl-members-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  afterEach(async () => {
    await Promise.all(servers.splice(0).map((server) => new Promise((resolve) => server.close(resolve))));
  });

  async function serve(body: string, clusterId: string): Promise<string> {
    const server = http.createServer((_, response) => {
      response.writeHead(200, { 'X-Etcd-Cluster-Id': clusterId, Connection: 'close' }).end(body);
    });
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  it('skips those that do not answer well', async () => {
    const warnings: string[] = [];
    const warn = (message: string, fields: LogFields = {}) => warnings.push(`${message} ${fields['error']}`);
    const fetchMembers = findCluster(asking, { warn });
    const urls = [
      `unix://${folder}/nobody`,
      await serve('xyz', 'a'),
      await serve('[]', ''),
      await serve('[{"id":18446744073709551615,"peerURLs":["http://x:1"]}]\n', 'ef37ad9dc622a7c4'),
    ];
    const [answer] = await fetchMembers([urls], never);
    expect(answer?.clusterId).toBe(0xef37ad9dc622a7c4n);
    expect(answer?.members[0]?.id).toBe(2n ** 64n - 1n);
    warnings.length = 0;
    expect(await fetchMembers([urls.slice(0, 3)], never)).toEqual([]);
    expect(warnings.sort()).toEqual([
      `failed to get cluster response Get "unix://${folder}/nobody/members": dial unix ${folder}/nobody: connect: no such file or directory`,
      'failed to parse cluster ID invalid syntax',
      `failed to unmarshal cluster response invalid character 'x' looking for beginning of value`,
    ]);
    expect(await fetchMembers([], never)).toEqual([]);
  });

  it('of a founder waits for those that are about to listen, or still read their data', async () => {
    const socket = join(folder, 'late');
    const late = http.createServer((_, response) => {
      response.writeProcessing();
      setTimeout(() => response.setHeader('X-Etcd-Cluster-Id', 'b').end('[]\n'), 1_200);
    });
    const asked = findRunning(asking, () => undefined)([[await serve('[]', 'a')], [`unix://${socket}`]], never);
    servers.push(late);
    setTimeout(() => late.listen(socket), 100);
    expect((await asked).map(({ clusterId }) => clusterId)).toEqual([0xan, 0xbn]);
  });

  it('of a founder goes on until half of them have said something', async () => {
    const reasons: (readonly string[])[] = [];
    // Timeouts end a hundred times sooner, so that the peer listens too late for the first attempts.
    const clock: Clock = { ...nodeClock, after: (ms, callback) => nodeClock.after(ms / 100, callback) };
    const fetchMembers = findRunning({ ...asking, clock }, (errors) => reasons.push(errors));
    const socket = join(folder, 'later');
    const nobody = `unix://${folder}/nobody`;
    const later = http.createServer((_, response) => response.setHeader('X-Etcd-Cluster-Id', 'b').end('[]\n'));
    servers.push(later);
    const asked = fetchMembers([[`unix://${socket}`], [nobody]], never);
    await expect.poll(() => reasons).toEqual([Array(2).fill(expect.stringContaining('no such file or directory'))]);
    later.listen(socket);
    expect((await asked)[0]?.clusterId).toBe(0xbn);
    expect(reasons).toHaveLength(1);
    // One that is itself starting says so.
    const starting = http.createServer((_, response) => response.writeHead(503).end('starting'));
    servers.push(starting);
    await new Promise<void>((resolve) => starting.listen(join(folder, 'starting'), resolve));
    const withTwoDeadUrls = [`${nobody}1`, `${nobody}2`, `unix://${folder}/starting`];
    expect(await fetchMembers([[nobody], withTwoDeadUrls], never)).toEqual([]);
  });

  it('of a founder does not count a peer of another cluster', async () => {
    const reasons: string[] = [];
    const url = await serve('[]', 'a');
    const own = <T>(answers: readonly T[]) => (reasons.length === 0 ? [] : answers);
    await findRunning(asking, (errors) => reasons.push(...errors))([[url]], never, own);
    expect(reasons).toEqual([`${url} belongs to the cluster a, which has another token`]);
  });

  it('of a founder is over when one of them knows that it has run, although most are gone', async () => {
    const clock: Clock = { ...nodeClock, after: (ms, callback) => nodeClock.after(ms / 100, callback) };
    const gone = ['1', '2', '3'].map((name) => [`unix://${folder}/gone${name}`]);
    const fetchMembers = findRunning({ ...asking, clock }, () => undefined);
    const answers = await fetchMembers([[await serve('[]', 'a')], ...gone], (known) => known.length > 0);
    expect(answers.map(({ clusterId }) => clusterId)).toEqual([0xan]);
  });

  it('of a founder remembers what one of them said that is gone since', async () => {
    const clock: Clock = { ...nodeClock, after: (ms, callback) => nodeClock.after(ms / 100, callback) };
    const sockets = ['x', 'y', 'z'].map((name) => join(folder, name));
    const tellers = ['a', 'b', 'c'].map((clusterId) =>
      http.createServer((_, response) => response.setHeader('X-Etcd-Cluster-Id', clusterId).end('[]\n')),
    );
    servers.push(...tellers.slice(1));
    const listen = (at: number) =>
      new Promise<void>((resolve) => void tellers[at]?.listen(sockets[at], () => resolve()));
    await listen(0);
    let isThere = true;
    const asked = findRunning({ ...asking, clock }, () => undefined)(
      [...sockets.map((socket) => [`unix://${socket}`]), [`unix://${folder}/w`]],
      (known) => {
        if (isThere && known.length > 0) {
          isThere = false;
          tellers[0]?.close(() => void listen(1).then(() => listen(2)));
          tellers[0]?.closeAllConnections();
        }
        return false;
      },
    );
    expect((await asked).map(({ clusterId }) => clusterId).sort()).toEqual([0xan, 0xbn, 0xcn]);
  });
});
