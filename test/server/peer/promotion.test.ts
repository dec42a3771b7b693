/** A member that does not lead asks the leader to promote a learner, in the name of its client. */
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Caller, RevocableCaller } from '../../../src/base/async/caller.ts';
import { nodeClock } from '../../../src/base/node-ports.ts';
import { err, ok } from '../../../src/base/result.ts';
import { rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { AuthStore } from '../../../src/server/auth/auth-store.ts';
import { requireAdminWith } from '../../../src/server/auth/token-owner.ts';
import { hashLoggedPassword } from '../../../src/server/login/bcrypt.ts';
import { Promotions } from '../../../src/server/member/consensus/promotions.ts';
import { answerPromotion, promoteAt } from '../../../src/server/peer/questions/promotion.ts';
import { Requester } from '../../../src/server/peer/requester.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { MemoryBackend } from '../../support/member/memory-backend.ts';

const requester = new Requester(nodeClock);
const auth = new AuthStore(new MemoryBackend(), hashLoggedPassword);
const tokens = {
  find: (token: string) => (token === 'wrong' ? null : { username: token, authRevision: auth.revision }),
};
/** Replaces the leader's decision. */
let decide: ((asker: Caller) => void) | null = null;
const member = {
  clusterId: 1n,
  promoteHere: async (_id: bigint, token: string, asker: Caller) => {
    if (decide !== null) {
      decide(asker);
      return new Promise(() => {});
    }
    const refusal = requireAdminWith(token, auth, tokens);
    return refusal === null ? ok([]) : err(refusal);
  },
};
const server = http.createServer((request, response) => {
  const [, id = ''] = /^\/members\/promote\/(.*)$/.exec(request.url ?? '') ?? [];
  answerPromotion(member as never, id, request, response); // only the parts of a member that are needed here
});

beforeAll(() => new Promise<void>((done) => server.listen(0, '127.0.0.1', done)));
afterAll(async () => {
  requester.close();
  server.closeAllConnections();
  await new Promise((done) => server.close(done));
});

function leader() {
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { id: 1n, name: 'leader', peerUrls: [url], clientUrls: [], isLearner: false };
}

async function refusal(token: string | null, caller = new RevocableCaller()): Promise<string | null> {
  const outcome = await promoteAt(requester, leader(), 2n, token, caller);
  return outcome.ok ? null : outcome.error.message;
}

function demandUsers(): void {
  if (auth.isEnabled) return;
  for (const name of ['root', 'ann'])
    auth.addUser({ name, password: '', hashedPassword: '', options: { noPassword: true } });
  auth.grantRole('root', 'root');
  expect(auth.enable()).toBeNull();
}

it('the leader promotes only for root, while authentication is on', async () => {
  expect(await refusal(null)).toBeNull();
  demandUsers();
  expect(await refusal(null)).toBe('etcdserver: user name is empty');
  expect(await refusal('wrong')).toBe('etcdserver: invalid auth token');
  expect(await refusal('ann')).toBe('member promote: unknown error(etcdserver: permission denied)');
  expect(await refusal('root')).toBeNull();
  expect(await refusal('Bearer root')).toBeNull();
});

it('a client whom the leader does not know hears that at once, and not that the request timed out', async () => {
  demandUsers();
  const promotions = new Promotions(
    { clock: new ManualClock() },
    {
      localId: 3n,
      membership: { member: leader },
      driver: { leaderId: 1n },
      reconfiguration: { promote: async () => err(rpcErrors.notLeader) },
      timeouts: { requestMs: 7000 },
      peers: { promoteAt: (...question) => promoteAt(requester, ...question) },
    },
  );
  expect(await promotions.promote(2n, undefined, 'wrong')).toEqual(err(rpcErrors.invalidAuthToken));
  // A certificate names the user only to the member that the client is connected to.
  expect(await promotions.promote(2n, undefined, null)).toEqual(err(rpcErrors.notLeader));
  expect(await promotions.promote(2n, undefined, 'root')).toEqual(ok([]));
});

it('the leader learns when the client gives up', async () => {
  const client = new RevocableCaller();
  let answer: Promise<string | null> | null = null;
  await new Promise<void>((hasHeard) => {
    decide = (asker) => {
      asker.tellOfCancel({ callCancelled: hasHeard });
      client.giveUp();
    };
    answer = refusal(null, client);
  });
  expect(await answer).toBe('etcdserver: no leader');
  decide = null;
});
