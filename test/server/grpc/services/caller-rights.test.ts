/** For whom a call is made, and how somebody logs in. */
import { createHash } from 'node:crypto';
import { beforeEach, describe, expect, it } from 'vitest';
import { nodeClock } from '../../../../src/base/node-ports.ts';
import { rpcErrors } from '../../../../src/etcd/grpc/status.ts';
import {
  authRoleAddRequest,
  authUserAddRequest,
  authUserGrantRoleRequest,
} from '../../../../src/etcd/proto/etcdserverpb-auth.ts';
import { internalField } from '../../../../src/etcd/proto/raft-internal.ts';
import type { CallContext } from '../../../../src/server/grpc/call.ts';
import { Metadata } from '../../../../src/server/grpc/metadata.ts';
import { CallerRights } from '../../../../src/server/grpc/services/caller-rights.ts';
import { logIn } from '../../../../src/server/grpc/services/login.ts';
import { hashPassword } from '../../../../src/server/login/bcrypt.ts';
import { Passwords } from '../../../../src/server/login/passwords.ts';
import { FakeMember } from '../../../support/member/fake-member.ts';

const hashedPassword = Buffer.from(hashPassword('secret', 4, Buffer.alloc(16))).toString('base64');
const caller = { tellOfCancel: () => {} };

let member: FakeMember;
let fingerprints: string[];
let rights: CallerRights;

/** Changes users and roles. Only root may, and the changes are made in his name. */
function change(field: number, raw: Uint8Array): Promise<void> {
  const root = { username: 'root', authRevision: member.auth.revision };
  return new Promise((done, failed) =>
    member.propose(field, raw, (outcome) => (outcome.ok ? done() : failed(outcome.error)), undefined, root),
  );
}

function addUser(name: string): Promise<void> {
  const request = { name, password: '', hashedPassword, options: null };
  return change(internalField.authUserAdd, authUserAddRequest.encode(request));
}

beforeEach(async () => {
  member = new FakeMember();
  fingerprints = [];
  rights = new CallerRights(member, (fingerprint) => fingerprints.push(fingerprint));
  for (const name of ['root', 'ann']) await addUser(name);
  await change(internalField.authUserGrantRole, authUserGrantRoleRequest.encode({ user: 'root', role: 'root' }));
  await change(internalField.authEnable, Buffer.alloc(0));
});

function call(fields: Readonly<Record<string, string>>, commonName: string | null = null): CallContext {
  const metadata = new Metadata(Object.entries(fields).flat());
  return {
    metadata,
    commonName,
    method: '',
    deadlineMs: null,
    cancelled: false,
    admitted: () => {},
    onCancel: () => {},
  };
}

/** Returns the user for whom a call is made, or the error. */
function callerOf(context: CallContext): string {
  let username = '';
  const refusal = rights.refuse(context, (_permissions, requester) => {
    username = requester.username;
    return null;
  });
  return refusal?.message ?? username;
}

describe('a call is made for', () => {
  beforeEach(() => member.tokens.assign({ username: 'ann', token: 'abc.7', authRevision: 1 }));

  it('the user of its token, however a client sends it', () => {
    expect(callerOf(call({ token: 'abc.7' }))).toBe('ann');
    expect(callerOf(call({ authorization: 'abc.7' }))).toBe('ann');
    expect(callerOf(call({ authorization: 'Bearer abc.7' }))).toBe('ann');
    expect(callerOf(call({ token: 'Bearer abc.7' }))).toBe('ann');
  });

  it('the name in its certificate, unless it has a token or comes through a gateway', () => {
    expect(callerOf(call({}, 'root'))).toBe('root');
    expect(callerOf(call({ token: 'abc.7' }, 'root'))).toBe('ann');
    expect(callerOf(call({ 'grpcgateway-accept': 'application/json' }, 'root'))).toBe('');
    expect(callerOf(call({ token: 'wrong' }, 'root'))).toBe(rpcErrors.invalidAuthToken.message);
  });

  it('nobody, if it says nothing', () => {
    expect(callerOf(call({}))).toBe('');
    expect(rights.refuseStranger(call({}))).toBe(rpcErrors.userEmpty);
    expect(rights.refuseStranger(call({ token: 'abc.7' }))).toBeNull();
  });

  it('nobody, if its token is unknown, and then a log shows only a part of its hash', () => {
    expect(callerOf(call({ token: 'stolen.9' }))).toBe(rpcErrors.invalidAuthToken.message);
    const hash = createHash('sha256').update('stolen.9').digest('hex');
    expect(fingerprints).toEqual([hash.slice(0, 12)]);
  });
});

describe('a login', () => {
  const passwords = new Passwords(4, nodeClock, null);

  it('with the right password gives a token of its user', async () => {
    const token = await logIn(
      { member, passwords, invalidLogin: () => {} },
      { name: 'ann', password: 'secret' },
      caller,
    );
    expect(token.ok && callerOf(call({ token: token.value }))).toBe('ann');
  });

  it('without it is refused, and reported without the password', async () => {
    const reports: string[][] = [];
    const ports = { member, passwords, invalidLogin: (...report: string[]) => void reports.push(report) };
    for (const name of ['ann', 'nobody']) {
      const token = await logIn(ports, { name, password: 'wrong' }, caller);
      expect(token).toEqual({ ok: false, error: rpcErrors.authFailed });
    }
    const { message } = rpcErrors.authFailed;
    expect(reports).toEqual([
      ['ann', message],
      ['nobody', message],
    ]);
  });

  it('is checked again if users or roles change meanwhile', async () => {
    let checks = 0;
    const ports = {
      member,
      invalidLogin: () => {},
      passwords: {
        isRight: async (password: string, hash: Uint8Array) => {
          if (++checks === 1) await change(internalField.authRoleAdd, authRoleAddRequest.encode({ name: 'x' }));
          return passwords.isRight(password, hash);
        },
      },
    };
    const token = await logIn(ports, { name: 'ann', password: 'secret' }, caller);
    expect([token.ok, checks]).toEqual([true, 2]);
  });

  it('never puts the password into the log', async () => {
    await logIn({ member, passwords, invalidLogin: () => {} }, { name: 'ann', password: 'secret' }, caller);
    expect(member.proposed.some((entry) => entry.includes('secret'))).toBe(false);
  });
});
