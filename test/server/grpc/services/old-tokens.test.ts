/** A signed token cannot be taken back, so the member must know when its login no longer counts. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import { AuthStore } from '../../../../src/server/auth/auth-store.ts';
import { requireAdminWith } from '../../../../src/server/auth/token-owner.ts';
import { hashLoggedPassword } from '../../../../src/server/login/bcrypt.ts';
import { openCalls, outcomesWith } from '../../../support/clients/open-calls.ts';
import { MemoryBackend } from '../../../support/member/memory-backend.ts';
import { type ServedMember, serveFakeMember } from '../../../support/member/served-member.ts';

const old = rpcErrors.authOldRevision.message;

let served: ServedMember;
let auth: AuthStore;

const add = (name: string, to = auth) => to.addUser({ name, password: '', hashedPassword: 'b2xk', options: null });
const changePassword = (name: string, of = auth) => of.changePassword({ name, password: '', hashedPassword: 'bmV3' });
const logIn = (username: string, at = auth) => ({ username, authRevision: at.revision });
/** The tokens of these tests are their claims, without a signature. */
const tokenOf = (username: string) => JSON.stringify(logIn(username));
const outcomes = (token: string, calls = openCalls) => outcomesWith(`http://${served.address}`, token, calls);
const addRole = (name: string) => ({ rpc: 'etcdserverpb.Auth/RoleAdd', request: { name } });

beforeEach(async () => {
  served = await serveFakeMember();
  auth = served.member.auth;
  vi.spyOn(served.member.tokens, 'find').mockImplementation((token) => JSON.parse(token));
  for (const name of ['root', 'admin']) {
    add(name);
    auth.grantRole(name, 'root');
  }
  auth.enable();
});
afterEach(() => served.close());

it("root's old token is good for nothing after the password has changed", async () => {
  const token = tokenOf('root');
  changePassword('root');
  const seen = await outcomes(token);
  expect(openCalls.filter((_call, index) => seen[index] !== old).map(({ rpc }) => rpc)).toEqual([
    'etcdserverpb.Auth/Authenticate',
    'v3electionpb.Election/Observe', // ends without an answer
    'grpc.health.v1.Health/Check',
    'grpc.health.v1.Health/Watch',
  ]);
  expect(requireAdminWith(token, auth, served.member.tokens)).toBe(rpcErrors.authOldRevision);
  expect(await outcomes(tokenOf('root'), [addRole('a')])).toEqual(['ok']);
});

it('the token of a deleted user does not stand for a new user of that name', async () => {
  const token = tokenOf('admin');
  auth.deleteUser('admin');
  expect(await outcomes(token, [{ rpc: 'etcdserverpb.Lease/LeaseGrant', request: { TTL: 9 } }])).toEqual([old]);
  add('admin');
  auth.grantRole('admin', 'root');
  expect(await outcomes(token, [addRole('a')])).toEqual([old]);
});

it('one login is enough to change many users and roles, as in etcd', async () => {
  const token = tokenOf('root');
  changePassword('admin');
  expect(await outcomes(token, [addRole('a'), addRole('b'), addRole('c')])).toEqual(['ok', 'ok', 'ok']);
});

it('a member that lags behind the change of a password changes nothing for the old token', async () => {
  const changes = /Auth\/(?!Authenticate)|Compact|Member(Add|Remove|Update)|Downgrade/;
  vi.spyOn(served.member, 'linearizableRead').mockImplementation((caughtUp) => {
    changePassword('root');
    caughtUp(null);
  });
  for (const call of openCalls.filter(({ rpc, request }) => changes.test(rpc) || 'action' in request))
    expect([call.rpc, ...(await outcomes(tokenOf('root'), [call]))]).toEqual([call.rpc, old]);
});

it('a snapshot or a restart does not revive an old token', () => {
  const database = new MemoryBackend();
  const leader = new AuthStore(database, hashLoggedPassword);
  const restored = (member = new AuthStore(new MemoryBackend(), hashLoggedPassword)) => {
    database.mark(leader.revision, 1);
    database.commitNow();
    member.restore(database);
    return member;
  };
  for (const name of ['root', 'ann']) add(name, leader);
  const follower = restored();
  const logins = [logIn('root', leader), logIn('ann', leader)];
  changePassword('root', leader);
  logins.push(logIn('root', leader));
  restored(follower);
  expect(logins.map((login) => follower.isOutdated(login))).toEqual([true, false, false]);
  expect(logins.map((login) => restored().isOutdated(login))).toEqual([true, true, false]);
});
