/**
 * An administrator turns authentication on, and users log in. They change passwords and rights, and go on using old tokens at any member.
 * Nothing may succeed with a password or a right that was lost before the request.
 */
import type { Random } from '../../../src/base/ports.ts';
import { newRangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import type { Cluster } from '../cluster.ts';
import type { Account, Users } from '../model/users-model.ts';
import { oneOf } from '../one-of.ts';
import { Violation } from '../violation.ts';
import { hashOf } from '../world/services.ts';
import { type CallOptions, hurry, type Reply } from './channel.ts';
import { Script } from './script.ts';

/** The guest has all rights while it has the role root, and otherwise none. */
const names = ['root', 'guest'] as const;
/** How many things users do soon after a burst of requests or an upheaval, and within which time. */
const actions = 6;
const actionsMs = 600;
/** Users keep this many tokens. */
const loginsMax = 4;
const hurriedOneIn = 8;
const timeoutMaxMs = 2_000;
const ttl = 5;
const key = Buffer.from('secret');

interface Login {
  readonly name: string;
  readonly password: string;
  readonly token: string;
}

export class UserClients {
  /** The number of requests that have succeeded with a token. */
  accepted = 0;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #script: Script;
  /** The passwords that each user was given, or may have been. */
  readonly #passwords = new Map<string, readonly string[]>(names.map((name) => [name, [name]]));
  #logins: readonly Login[] = [];
  #isStopped = false;

  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
    this.#script = new Script(cluster, random);
  }

  begin(): void {
    this.#script.run(this.#setUp());
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #setUp(): Promise<void> {
    const script = this.#script;
    const { model } = this.#cluster.checks;
    const until = (isTrue: (users: Users) => boolean) => () =>
      this.#isStopped || isTrue(model.after(model.appliedIndex).users);
    for (const name of names) {
      const exists = until(({ accounts }) => accounts.has(name));
      const isRoot = until(({ accounts }) => accounts.get(name)?.isRoot === true);
      await script.insist('/etcdserverpb.Auth/UserAdd', { name, password: name }, exists);
      await script.insist('/etcdserverpb.Auth/UserGrantRole', { user: name, role: 'root' }, isRoot);
    }
    const isEnabled = until((users) => users.isEnabled);
    await script.insist('/etcdserverpb.Auth/AuthEnable', {}, isEnabled);
    const actSoon = (): void => {
      for (let count = actions; count > 0 && !this.#isStopped; count--) script.run(this.#act());
    };
    this.#cluster.onBurst.add(actSoon);
    this.#cluster.onUpheaval.add(actSoon);
    actSoon();
  }

  async #act(): Promise<void> {
    await this.#script.pause(actionsMs);
    const login = oneOf(this.#logins, this.#random);
    const name = oneOf(names, this.#random) ?? 'root';
    const options = hurry(this.#random, hurriedOneIn, timeoutMaxMs);
    if (login === undefined || this.#random.below(4) === 0) return this.#logIn(name, options);
    if (this.#random.below(8) === 0) return this.#revoke(login, options);
    const reply = await this.#use(name, { ...options, token: login.token });
    if (reply?.outcome.ok !== true) return;
    this.accepted++;
    this.#expectPassword(reply, login, `a token of ${login.name} is accepted`);
    this.#expect(reply, login.name, ({ isRoot }) => isRoot, `a request of ${login.name} succeeds without the right`);
  }

  async #logIn(name: string, options: CallOptions): Promise<void> {
    const password = oneOf(this.#passwords.get(name)?.slice(-2) ?? [], this.#random) ?? '';
    const reply = await this.#script.ask('/etcdserverpb.Auth/Authenticate', { name, password }, options);
    if (reply?.outcome.ok !== true) return;
    const login = { name, password, token: reply.outcome.value.token };
    this.#expectPassword(reply, login, `${name} logs in`);
    this.#logins = [...this.#logins, login].slice(-loginsMax);
  }

  /** Ends a lease without keys, which any user may do. */
  async #revoke(login: Login, options: CallOptions): Promise<void> {
    const granted = await this.#script.ask('/etcdserverpb.Lease/LeaseGrant', { ttl }, options);
    if (granted?.outcome.ok !== true) return;
    const { id } = granted.outcome.value;
    const reply = await this.#script.ask('/etcdserverpb.Lease/LeaseRevoke', { id }, { ...options, token: login.token });
    if (reply?.outcome.ok === true) this.#expectPassword(reply, login, `${login.name} ends a lease`);
  }

  /** Makes a request that needs the role root. It may concern the user with this name. */
  #use(name: string, options: CallOptions): Promise<Reply<unknown> | null> {
    const script = this.#script;
    const action = this.#random.below(10);
    if (action < 2) return script.ask('/etcdserverpb.KV/Put', { key }, options);
    if (action < 4) return script.ask('/etcdserverpb.KV/Range', newRangeRequest({ key }), options);
    if (action < 6) return script.ask('/etcdserverpb.Auth/UserList', {}, options);
    if (action < 7) return script.ask('/etcdserverpb.Auth/UserGrantRole', { user: 'guest', role: 'root' }, options);
    if (action < 8) return script.ask('/etcdserverpb.Auth/UserRevokeRole', { name: 'guest', role: 'root' }, options);
    const earlier = this.#passwords.get(name) ?? [];
    const password = `${name} ${earlier.length}`;
    this.#passwords.set(name, [...earlier, password]);
    return script.ask('/etcdserverpb.Auth/UserChangePassword', { name, password }, options);
  }

  #expectPassword(reply: Reply<unknown>, { name, password }: Login, what: string): void {
    this.#expect(reply, name, ({ hash }) => hash === hashOf(password), `${what} after the password has changed`);
  }

  /** Checks that something was true of a user at some moment of a call. */
  #expect({ asked }: Reply<unknown>, name: string, isTrue: (account: Account) => boolean, problem: string): void {
    const { model } = this.#cluster.checks;
    for (let index = Math.min(asked.committedIndex, model.appliedIndex); index <= model.appliedIndex; index++) {
      const account = model.after(index).users.accounts.get(name);
      if (account !== undefined && isTrue(account)) return;
    }
    throw new Violation('users', problem);
  }
}
