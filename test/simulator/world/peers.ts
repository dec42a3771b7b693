/** The connections of a simulated member to the others over the simulated network: Raft's messages, snapshots, and questions. */
import { RevocableCaller } from '../../../src/base/async/caller.ts';
import { err, ok, type Result } from '../../../src/base/result.ts';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { FetchMembers } from '../../../src/server/cluster/bootstrap.ts';
import type { KvHashReport } from '../../../src/server/member/api.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import type { PeerHashError, Peers, RemoteAnswer } from '../../../src/server/member/peers.ts';
import type { LeaseAnswer } from '../../../src/server/member/state/lease-keeper.ts';
import { RenewalBatches, renewAtOnce } from '../../../src/server/peer/questions/renewal-batches.ts';
import { type PeerNetwork, SimLinks } from './links.ts';
import type { Machine } from './machine.ts';
import { questionsOf } from './questions.ts';

/** How long members wait for answers. */
const answerTimeoutMs = 1_000;

const host = { name: 'machines.example', address: '127.0.0.1' };

/** Returns the URL of a machine with a name for its address. */
export function withHostName(url: string): string {
  return url.replace(host.address, host.name);
}

export function peersOf(local: Machine, net: PeerNetwork): Peers {
  const ask = questionsOf(local, net.world, net.network);
  const askMember = <T>(id: bigint, question: (member: LocalMember) => Promise<T>, timeoutMs = answerTimeoutMs) =>
    ask(net.machineOf(id), timeoutMs, question);
  const askLease = async <T>(
    leader: bigint,
    timeoutMs: number,
    question: (member: LocalMember, done: (answer: LeaseAnswer<T>) => void) => void,
  ): Promise<RemoteAnswer<T>> => {
    const asked = (member: LocalMember) => new Promise<LeaseAnswer<T>>((done) => question(member, done));
    const answer = await askMember(leader, asked, timeoutMs);
    return answer === null || answer.type === 'notPrimary' || answer.type === 'failed' ? { type: 'failed' } : answer;
  };
  const batches = new RenewalBatches(
    (leader, body, timeoutMs) =>
      askLease<Buffer>(leader.id, timeoutMs, ({ leases }, done) =>
        done({ type: 'found', value: renewAtOnce(leases.keeper, Buffer.from(body)) }),
      ),
    (callback) => net.world.endOfTurn(callback, local),
  );
  const findMembers: FetchMembers = async (peers) => {
    const asked = net.machines.filter(({ url }) =>
      peers.flat().some((one) => one === url || one === withHostName(url)),
    );
    const found = await Promise.all(
      asked.map((machine) =>
        ask(machine, answerTimeoutMs, async ({ clusterId, membership }) => ({
          clusterId,
          members: membership.members(),
        })),
      ),
    );
    return found.filter((answer) => answer !== null);
  };
  return {
    connect: () => new SimLinks(local, net, ask),
    findRunning: findMembers,
    findCluster: findMembers,
    resolveHost: async (name) => (name === host.name ? ok(host.address) : err('no such host')),
    clusterVersion: ({ id }) => askMember(id, async (member) => member.clusterVersion()),
    isDowngrading: ({ id }) => askMember(id, async (member) => member.downgrade().enabled),
    versions: (members) =>
      Promise.all(members.map(({ id }) => askMember(id, async (member) => member.release.version))),
    hashes: (members, { revision, timeoutMs }) =>
      Promise.all(
        members.map(async ({ id, peerUrls }) => {
          const answer = await askMember(id, (member) => hashOf(member, revision), timeoutMs);
          return { id, endpoints: peerUrls, answer: answer ?? err('failed') };
        }),
      ),
    promoteAt: async (leader, id, token, caller) => {
      const asker = new RevocableCaller();
      const giveUp = (): void => {
        const peer = net.machineOf(leader.id);
        if (peer !== null) net.network.send(local.number, peer.number, () => peer.run(() => asker.giveUp()));
      };
      caller.tellOfCancel({ callCancelled: giveUp });
      const answer = await askMember(leader.id, (member) => member.promoteHere(id, token ?? '', asker));
      if (answer === null) giveUp();
      return answer ?? err(rpcErrors.noLeader);
    },
    leases: {
      renew: async (leader, id, timeoutMs) => {
        const deadlineMs = net.world.nowMs + timeoutMs;
        const ttl = await batches.renew(leader, id, timeoutMs);
        if (ttl > 0) return { type: 'found', value: ttl };
        const leftMs = deadlineMs - net.world.nowMs;
        if (leftMs <= 0) return { type: 'failed' };
        return askLease<number>(leader.id, leftMs, (member, done) => member.leases.keeper.renew(id, done));
      },
      timeToLive: (leader, request, timeoutMs) =>
        askLease(leader.id, timeoutMs, (member, done) => member.leases.keeper.timeToLive(request, done)),
    },
  };
}

function hashOf(member: LocalMember, revision: number): Promise<Result<KvHashReport, PeerHashError>> {
  return new Promise((resolve) =>
    member.hashKv(revision, (outcome) => {
      if (outcome.ok) resolve(ok(outcome.value));
      else if (outcome.error === rpcErrors.compacted) resolve(err('compacted'));
      else resolve(err(outcome.error === rpcErrors.futureRevision ? 'future' : 'failed'));
    }),
  );
}
