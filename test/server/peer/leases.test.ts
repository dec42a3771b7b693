/** What the peer port answers about leases, and the client for that. The texts are those of etcd 3.6.5. */
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { nodeClock } from '../../../src/base/node-ports.ts';
import { leaseInternalRequest, leaseKeepAliveRequest } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import type { MemberRecord } from '../../../src/server/cluster/member.ts';
import { answerRenewal, answerRenewals, answerTimeToLive } from '../../../src/server/peer/questions/lease-answers.ts';
import { internalLeasesPath, leasesPath, PeerLeases } from '../../../src/server/peer/questions/leases.ts';
import { renewalsPath } from '../../../src/server/peer/questions/renewal-batches.ts';
import { Requester } from '../../../src/server/peer/requester.ts';
import { nobodyListens } from '../../support/machine/nobody.ts';
import { LeaseBench } from '../../support/member/lease-bench.ts';

const nobody = await nobodyListens();
afterAll(() => nobody.remove());

let bench: LeaseBench;
let server: http.Server;
let url: string;
/** The paths that were asked for. */
let paths: string[];
let isReal: boolean;
const requester = new Requester(nodeClock);

beforeEach(async () => {
  bench = new LeaseBench({ recovery: 'etcd' });
  bench.lessor.grant(7n, 60);
  paths = [];
  isReal = false;
  server = http.createServer((request, response) => {
    const { keeper } = bench.leases;
    paths.push(request.url ?? '');
    if (request.url === renewalsPath && isReal) response.writeHead(404).end();
    else if (request.url === renewalsPath) void answerRenewals(keeper, request, response);
    else if (request.url === leasesPath) void answerRenewal(keeper, request, response);
    else void answerTimeToLive(keeper, request, response);
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(async () => {
  requester.close();
  server.closeAllConnections();
  await new Promise((done) => server.close(done));
});

async function ask(path: string, body: Uint8Array | string, method = 'POST'): Promise<string> {
  const init = method === 'GET' ? { method } : { method, body };
  const response = await fetch(`${url}${path}`, init);
  const bytes = Buffer.from(await response.arrayBuffer());
  const isMessage = response.headers.get('content-type') === 'application/protobuf';
  return `${response.status} ${isMessage ? bytes.toString('hex') : bytes.toString()}`;
}

const renewal = (id: bigint) => leaseKeepAliveRequest.encode({ id });
const question = (id: bigint, keys = false) => leaseInternalRequest.encode({ request: { id, keys } });

describe('the leader', () => {
  it('answers renewals with the bytes of etcd', async () => {
    expect(await ask(leasesPath, renewal(7n))).toBe('200 1007183c');
    expect(await ask(leasesPath, renewal(8n))).toBe('404 lease not found\n');
    expect(await ask(leasesPath, Buffer.from('ff', 'hex'))).toBe('400 error unmarshalling request\n');
    expect(await ask(leasesPath, '', 'GET')).toBe('405 Method Not Allowed\n');
  });

  it('reads no more of a request than one can need', async () => {
    for (const path of [leasesPath, internalLeasesPath])
      expect(await ask(path, Buffer.alloc(70_000))).toBe('413 request body too large\n');
  });

  it('answers what is left of a lease with the bytes of etcd', async () => {
    expect(await ask(internalLeasesPath, question(7n))).toBe('200 0a080a001007183c203c');
    expect(await ask(internalLeasesPath, question(8n))).toBe('404 lease not found\n');
    expect(await ask(internalLeasesPath, Buffer.from('ff', 'hex'))).toBe('400 error unmarshalling request\n');
    bench.lessor.keyLeaseChanged(Buffer.from('k'), 7n);
    expect(await ask(internalLeasesPath, question(7n, true))).toBe('200 0a0b0a001007183c203c2a016b');
  });

  it('says that it is late when it has not applied what is committed within a second', async () => {
    bench.committed = 5;
    let told: readonly string[] | null = null;
    const asking = Promise.all([ask(leasesPath, renewal(7n)), ask(internalLeasesPath, question(7n))]);
    void asking.then((answers) => {
      told = answers;
    });
    while (told === null) await bench.clock.advance(50);
    const text = '408 waiting for node to catch up its applied index has timed out\n';
    expect(told).toEqual([text, text]);
  });
});

describe('a member that does not lead', () => {
  it('says so to whoever believes that it does', async () => {
    bench.lead(2n);
    expect(await ask(leasesPath, renewal(7n))).toBe('400 not a primary lessor\n');
    expect(await ask(internalLeasesPath, question(7n))).toBe('500 not a primary lessor\n');
  });
});

describe('asking the leader', () => {
  const leaderAt = (...peerUrls: readonly string[]): MemberRecord => ({
    id: 1n,
    name: 'leader',
    peerUrls,
    clientUrls: [],
    isLearner: false,
  });

  it('gives what it says, over the first of its URLs that answers', async () => {
    const leases = new PeerLeases(requester, nodeClock);
    const leader = leaderAt(nobody.url, url);
    expect(await leases.renew(leader, 7n, 5_000)).toEqual({ type: 'found', value: 60 });
    expect(await leases.renew(leader, 8n, 5_000)).toEqual({ type: 'notFound' });
    bench.lessor.keyLeaseChanged(Buffer.from('k'), 7n);
    expect(await leases.timeToLive(leader, { id: 7n, keys: true }, 5_000)).toEqual({
      type: 'found',
      value: { ttl: 60, grantedTtl: 60, packedKeys: [Buffer.from('2a016b', 'hex')] },
    });
    bench.lead(2n);
    expect(await leases.renew(leader, 7n, 5_000)).toEqual({ type: 'failed' });
    expect(await leases.renew(leaderAt(nobody.url), 7n, 5_000)).toEqual({ type: 'failed' });
  });

  it('does not flood it: of many renewals, all are answered over few connections', async () => {
    const connections = new Set<unknown>();
    server.on('connection', (socket) => connections.add(socket));
    const leases = new PeerLeases(requester, nodeClock);
    const answers = await Promise.all(Array.from({ length: 300 }, () => leases.renew(leaderAt(url), 7n, 15_000)));
    expect(answers.every(({ type }) => type === 'found')).toBe(true);
    expect(connections.size).toBeLessThanOrEqual(64 + 16);
  });
});

describe('the renewals of one turn', () => {
  const found = (value: number) => ({ type: 'found', value });
  const renewer = (): ((...ids: bigint[]) => Promise<unknown[]>) => {
    const leases = new PeerLeases(requester, nodeClock);
    const leader: MemberRecord = { id: 1n, name: 'a', peerUrls: [url], clientUrls: [], isLearner: false };
    bench.lessor.grant(-9n, 90);
    return (...ids) => Promise.all(ids.map((id) => leases.renew(leader, id, 20_000)));
  };

  it('go in one request, after which only the unknown lease is asked for alone', async () => {
    const renew = renewer();
    await bench.clock.advance(30_000);
    await renew(-9n); // lets a quorum confirm the leader
    expect(await renew(7n, 8n, -9n)).toEqual([found(60), { type: 'notFound' }, found(90)]);
    expect(paths).toEqual([leasesPath, renewalsPath, leasesPath]);
    expect(await ask(internalLeasesPath, question(7n))).toBe('200 0a080a001007183c203c'); // all of its 60 s are left
  });

  it('are not acknowledged by a member that has lost its leadership', async () => {
    const renew = renewer();
    bench.lead(2n);
    expect(await renew(7n, -9n)).toEqual([{ type: 'failed' }, { type: 'failed' }]);
  });

  it('go one by one to a real member, which is asked for more only once', async () => {
    isReal = true;
    const renew = renewer();
    for (let round = 0; round < 2; round++) expect(await renew(7n, -9n)).toEqual([found(60), found(90)]);
    expect(paths).toEqual([renewalsPath, leasesPath, leasesPath, leasesPath, leasesPath]);
  });
});
