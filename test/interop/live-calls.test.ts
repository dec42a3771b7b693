/**
 * The recorded calls that cannot be replayed: they depend on who leads, send no valid message, or need members that are down. They are made
 * here, to three real and three bundled members at the same time, which must answer alike.
 */
import { request as httpRequest } from 'node:http';
import { Client, credentials, type ServiceError } from '@grpc/grpc-js';
import type { Cluster, Member } from 'clusterctl';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { untilStorageVersion } from '../support/clients/calls.ts';
import { TestClient } from '../support/clients/client.ts';
import { leaderLost } from '../support/clients/leases.ts';
import { TestWatch } from '../support/clients/watch.ts';
import { memberOf } from '../support/clusters/clusters.ts';
import { startWritten } from '../support/clusters/procfile.ts';
import { freePorts } from '../support/machine/ports.ts';
import { tokenOfSortedIds } from '../support/real-etcd/ctl-replay.ts';
import { realProgram } from '../support/real-etcd/real-etcd.ts';

const realEtcd = realProgram('etcd') ?? '';
const key = Buffer.from('a');

interface Subject {
  readonly cluster: Cluster;
  readonly peerUrls: readonly string[];
}

let subjects: readonly Subject[] = [];
beforeAll(async () => {
  if (realEtcd === '') return;
  const start = async (program: string) => {
    const ports = await freePorts(6);
    // Members are listed by their ids.
    const cluster = await startWritten([program, program, program], { ports, token: tokenOfSortedIds(ports) });
    await untilStorageVersion(cluster.members, '3.6.0');
    return { cluster, peerUrls: [1, 3, 5].map((at) => `http://127.0.0.1:${ports[at]}`) };
  };
  subjects = await Promise.all([realEtcd, 'etcd'].map(start));
});
afterAll(() => Promise.all(subjects.map(({ cluster }) => cluster.close())));

/** Asks both clusters, and expects the same from them. */
async function expectAlike(ask: (cluster: Cluster, subject: Subject) => Promise<unknown>): Promise<void> {
  const asked = subjects.map(async (subject) => plain(subject, await ask(subject.cluster, subject)));
  const [real, bundled] = await Promise.all(asked);
  expect(bundled).toEqual(real);
}

/** Replaces ids and ports, and takes out the sizes, terms and indexes, which differ between any two clusters. */
function plain({ cluster, peerUrls }: Subject, answer: unknown): unknown {
  let text = JSON.stringify(answer)
    .replace(/(\\?"(?:raft_?[tT]erm|raftIndex|raftAppliedIndex|dbSize|dbSizeInUse)\\?":\\?")\d+/g, '$1N')
    .replace(/(\\?"(?:cluster_id|member_id|ID|id|leader)\\?":(?:\\?")?)\d{5,}/g, '$1ID')
    .replace(/Deadline exceeded after [^"]*/g, 'context deadline exceeded') // Either side may notice it first.
    .replace(/("x-etcd-cluster-id":")[0-9a-f]+/g, '$1ID')
    .replace(/, (?=\\"|\{)/g, ','); // Whether Go's JSON has blanks depends on its build.
  for (const [i, endpoint] of cluster.endpoints.entries()) text = text.replaceAll(endpoint, `client${i}`);
  for (const [i, peerUrl] of peerUrls.entries()) text = text.replaceAll(peerUrl, `peer${i}`);
  return JSON.parse(text);
}

async function withClient<T>(member: Member, use: (client: TestClient) => Promise<T>): Promise<T> {
  const client = new TestClient(member.endpoint);
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** Sends bytes to a method, and resolves to the error. */
function callRaw(member: Member, path: string, message: Buffer): Promise<unknown> {
  const client = new Client(new URL(member.endpoint).host, credentials.createInsecure());
  const bytes = (value: Buffer): Buffer => value;
  return new Promise((done) => {
    const finish = (error: ServiceError | null): void => {
      client.close();
      done([error?.code, error?.details]);
    };
    client.makeUnaryRequest(path, bytes, bytes, message, finish);
  });
}

/** Sends an empty request to a method that streams its answers, and resolves to the first ones. */
async function streamRaw(member: Member, path: string, count = Number.POSITIVE_INFINITY): Promise<Buffer[]> {
  const client = new Client(new URL(member.endpoint).host, credentials.createInsecure());
  const bytes = (value: Buffer): Buffer => value;
  const stream = client.makeServerStreamRequest(path, bytes, bytes, Buffer.alloc(0));
  stream.on('error', () => {}); // It was cancelled.
  const answers: Buffer[] = [];
  for await (const answer of stream) if (answers.push(answer) >= count) break;
  stream.cancel();
  client.close();
  return answers;
}

interface Answered {
  readonly status: number | undefined;
  readonly headers: Readonly<Record<string, unknown>>;
  /** The lines are sorted, because some come in any order. */
  readonly text: string;
}

interface Page {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

function ask(url: string, { method = 'GET', headers = {}, body = '' }: Page = {}): Promise<Answered> {
  return new Promise((done, fail) => {
    const call = httpRequest(url, { method, headers, agent: false }, (response) => {
      const { date, connection, 'content-length': length, ...rest } = response.headers;
      let text = '';
      response.setEncoding('latin1').on('data', (chunk: string) => {
        text += chunk;
      });
      response.on('end', () =>
        done({ status: response.statusCode, headers: rest, text: text.split('\n').sort().join('\n') }),
      );
    });
    call.on('error', fail);
    call.end(body);
  });
}

const post = (url: string, request: object, headers = {}) =>
  ask(url, { method: 'POST', headers, body: JSON.stringify(request) });

describe.skipIf(realEtcd === '')('real and bundled members (needs REAL_ETCD_DIR)', () => {
  it.each([
    ['/grpc.reflection.v1.ServerReflection/ServerReflectionInfo', ''],
    ['/etcdserverpb.KV/Nope', ''],
    ['/etcdserverpb.KV/Range', '0aff'],
  ])('refuse %s with "%s" alike', (path, message) =>
    expectAlike((cluster) => callRaw(memberOf(cluster, 0), path, Buffer.from(message, 'hex'))),
  );

  it('say the same about leaders that cannot be moved', () =>
    expectAlike(async (cluster) => {
      const move = { targetID: '5' };
      const moved = cluster.members.map((member) =>
        withClient(member, (client) => client.call('etcdserverpb.Maintenance/MoveLeader', move)),
      );
      return (await Promise.all(moved)).map((one) => JSON.stringify(one)).sort();
    }));

  it('return a large value as it was written', () =>
    expectAlike((cluster) =>
      withClient(memberOf(cluster, 1), async (client) => {
        await client.put('big', 'x'.repeat(1_500_000));
        return client.get('big');
      }),
    ));

  it('cut a snapshot into the same pieces', () =>
    expectAlike(async (cluster) => {
      const pieces = await streamRaw(memberOf(cluster, 0), '/etcdserverpb.Maintenance/Snapshot');
      // The piece itself comes with some bytes for the version and for what remains.
      const told = pieces.map(
        (piece) => `${Math.floor(piece.length / 32)} ${/\d\.\d\.\d$/.exec(piece.toString('latin1'))?.[0]}`,
      );
      return [told.includes('1024 3.6.0'), told.at(-1)];
    }));

  it('tell those who watch their health that they serve', () =>
    expectAlike(async (cluster) => (await streamRaw(memberOf(cluster, 0), '/grpc.health.v1.Health/Watch', 1)).join()));

  it('answer the gateway alike for three members', async () => {
    const listed = '/v3/cluster/member/list';
    for (const request of [{}, { linearizable: true }])
      await expectAlike((cluster) => post(`${memberOf(cluster, 0).endpoint}${listed}`, request));
    await expectAlike(async (cluster) => {
      const { text, ...head } = await post(`${memberOf(cluster, 0).endpoint}/v3/maintenance/snapshot`, {});
      return { ...head, names: [...new Set(text.match(/(?<=")\w+(?=":)/g))].sort() };
    });
  });

  it('answer alike on the peer port', async () => {
    const paths = [
      'version',
      'members',
      'health',
      'raft',
      'raft/stream/msgapp',
      'v3/kv/range',
      'leases',
      'metrics',
      '',
    ];
    for (const path of [...paths, 'downgrade/enabled', 'members/hashkv', 'members/promote/1234'])
      await expectAlike((_, { peerUrls }) => ask(`${peerUrls[0]}/${path}`));
  });
});

describe.skipIf(realEtcd === '')('a real and a bundled member without the others', () => {
  let survivors: ReadonlyMap<Cluster, Member>;
  beforeAll(async () => {
    const left = subjects.map(async ({ cluster }) => {
      const leader = await cluster.leader();
      const [survivor, other] = cluster.members.filter(({ name }) => name !== leader.name);
      if (survivor === undefined || other === undefined) throw new Error('no members');
      await Promise.all([leader, other].map(({ name }) => cluster.kill(name)));
      await withClient(survivor, leaderLost);
      return [cluster, survivor] as const;
    });
    survivors = new Map(await Promise.all(left));
  });

  const alike = (question: (member: Member) => Promise<unknown>) =>
    expectAlike((cluster) => question(survivors.get(cluster) ?? memberOf(cluster, 0)));

  it('answers every kind of call alike', () =>
    alike((member) =>
      withClient(member, (client) => {
        const call = (method: string, request: object, metadata = {}, deadlineMs = 8_000) =>
          client.call(`etcdserverpb.${method}`, request, { deadlineMs, metadata });
        const insists = { hasleader: 'true' };
        const watch = async () => {
          const opened = await TestWatch.open(member, 'a', insists);
          // A bundled member that has just lost its leader waits for the next one before it refuses.
          await opened.until(() => opened.failure !== null);
          opened.close();
          return opened.failure;
        };
        return Promise.all([
          // A member gives up a round of reads after 7 s. This one may have to wait for the next round, so the client gives up before both.
          call('KV/Range', { key }, {}, 5_000),
          ...[call('KV/Range', { key, serializable: true }), call('KV/Put', { key })],
          ...[
            call('KV/Range', { key }, insists),
            call('Maintenance/Status', {}),
            call('Lease/LeaseGrant', { TTL: 60 }),
          ],
          call('Cluster/MemberAdd', { peerURLs: ['http://127.0.0.1:1'] }),
          ...[call('Cluster/MemberRemove', { ID: '5' }), call('Cluster/MemberList', {})],
          ...[call('Lease/LeaseTimeToLive', { ID: '4002' }), call('Lease/LeaseLeases', {}), watch()],
          client.exchange('etcdserverpb.Lease/LeaseKeepAlive', { ID: '4002' }, { deadlineMs: 8_000 }),
        ]);
      }),
    ));

  it('answers every kind of HTTP request alike', () =>
    alike(({ endpoint }) =>
      Promise.all([
        ...['health', 'health?serializable=true', 'livez', 'readyz'].map((path) => ask(`${endpoint}/${path}`)),
        ask(`${endpoint}/readyz?verbose&exclude=linearizable_read`),
        post(`${endpoint}/v3/kv/put`, { key: 'cQ==', value: 'dg==' }),
        post(`${endpoint}/v3/kv/range`, { key: 'cQ==' }),
        post(`${endpoint}/v3/kv/range`, { key: 'cQ==' }, { 'Grpc-Metadata-hasleader': 'true' }),
        post(`${endpoint}/v3/maintenance/status`, {}),
      ]),
    ));
});
