/**
 * An administrator turns authentication on, and users log in. They use keys and leases, change users, roles and passwords, and go on using
 * old tokens at any member. Whether a request succeeds must follow from the password and the rights at some moment of its call.
 */
import type { Random } from '../../../src/base/ports.ts';
import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import type { AuthInfo } from '../../../src/etcd/proto/raft-internal.ts';
import type { Cluster } from '../cluster.ts';
import { answerText } from '../model/answers.ts';
import { flawsOf } from '../model/request-flaws.ts';
import { refuseLeased } from '../model/rights-model.ts';
import type { Moment } from '../model/state-model.ts';
import { grantType, type Users } from '../model/users-model.ts';
import { oneOf } from '../one-of.ts';
import { Violation } from '../violation.ts';
import { hashOf } from '../world/services.ts';
import { type AuthRequest, AuthRequests, auth, authText } from './auth-requests.ts';
import { type CallOptions, hurry, type Reply } from './channel.ts';
import { callOf, checkRefusal, type KeyOp, read, write } from './checked-calls.ts';
import { Requests } from './requests.ts';
import { Script } from './script.ts';

/** How many users begin soon after a burst of requests or an upheaval, within which time, and how many requests each makes. */
const sessions = 3;
const sessionsMs = 600;
const sessionRequests = 6;
/** The permissions that the first role gets. */
const firstGrants = 4;
/** Users keep this many tokens. */
const loginsMax = 4;
const hurriedOneIn = 8;
const timeoutMaxMs = 2_000;
const ttl = 5;

/** Errors of the Auth service that can only come from the log. */
const loggedErrors: ReadonlySet<RpcError> = new Set([
  rpcErrors.rootUserNotExist,
  rpcErrors.rootRoleNotExist,
  rpcErrors.userExists,
  rpcErrors.roleExists,
  rpcErrors.roleNotFound,
  rpcErrors.roleEmpty,
  rpcErrors.roleNotGranted,
  rpcErrors.permissionNotGiven,
  rpcErrors.permissionNotGranted,
  rpcErrors.invalidAuthManagement,
]);

interface Login {
  readonly name: string;
  readonly password: string;
  readonly token: string;
  readonly reply: Reply<unknown>;
  /** The states of the members before the login. A member forgets simple tokens when it gets another state. */
  readonly states: readonly unknown[];
}

/** What a user has asked for, and what has come of it. */
interface Use {
  readonly reply: Reply<unknown> | null;
  /** Whether the member may answer without knowing everything that is committed. */
  readonly mayLag: boolean;
  /** Returns why the request must be refused in a state, or null. */
  refusal(moment: Moment, requester: AuthInfo): RpcError | null;
}

export class UserClients {
  /** The number of requests that have succeeded with a token. */
  accepted = 0;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #script: Script;
  readonly #keys: Requests;
  readonly #requests: AuthRequests;
  #logins: readonly Login[] = [];
  #isStopped = false;

  constructor(cluster: Cluster, random: Random, keys: readonly string[]) {
    this.#cluster = cluster;
    this.#random = random;
    this.#script = new Script(cluster, random);
    this.#keys = new Requests(random, keys);
    this.#requests = new AuthRequests(random, this.#keys);
  }

  begin(): void {
    this.#script.run(this.#setUp());
  }

  stop(): void {
    this.#isStopped = true;
  }

  get #now(): Moment {
    const { model } = this.#cluster.checks;
    return model.after(model.appliedIndex);
  }

  async #setUp(): Promise<void> {
    const script = this.#script;
    const insist = ({ path, request }: AuthRequest, isTrue: (users: Users) => boolean) =>
      script.insist(path, request, () => this.#isStopped || isTrue(this.#now.users));
    const addUser = async (user: string, role: string): Promise<void> => {
      await insist(auth('RoleAdd', { name: role }), ({ roles }) => role === 'root' || roles.has(role));
      await insist(this.#requests.addUser(user), ({ accounts }) => accounts.has(user));
      await insist(auth('UserGrantRole', { user, role }), ({ accounts }) => accounts.get(user)?.roles[0] === role);
    };
    await Promise.all([addUser('root', 'root'), addUser('guest', 'red')]);
    for (let left = firstGrants; left > 0; left--) script.run(this.#ask(this.#requests.grant('red'), {}).then(ignore));
    await insist(auth('AuthEnable', {}), ({ isEnabled }) => isEnabled);
    const beginSessions = (): void => {
      for (let left = sessions; left > 0; left--) script.run(this.#session());
    };
    this.#cluster.onBurst.add(beginSessions);
    this.#cluster.onUpheaval.add(beginSessions);
    beginSessions();
  }

  async #session(): Promise<void> {
    await this.#script.pause(sessionsMs);
    let login = this.#random.below(3) === 0 ? undefined : oneOf(this.#logins, this.#random);
    for (let left = sessionRequests; left > 0 && !this.#isStopped; left--) {
      const options = hurry(this.#random, hurriedOneIn, timeoutMaxMs);
      const { users } = this.#now;
      // Without a token, the certificate of root counts.
      if (this.#random.below(5) === 0 || !users.isEnabled) await this.#ask(this.#requests.any(users), options);
      else if (login === undefined) login = await this.#logIn(options);
      else if (!this.#check(login, await this.#askAnything({ ...options, token: login.token }))) login = undefined;
    }
  }

  async #ask({ path, request, key }: AuthRequest, options: CallOptions): Promise<Reply<unknown> | null> {
    const reply = await this.#script.ask(path, request, options);
    if (reply === null) return null;
    const { clients } = this.#cluster.checks;
    const { asked, outcome } = reply;
    if (outcome.ok) clients.answered(asked, authText(outcome.value), key);
    else if (loggedErrors.has(outcome.error)) clients.answered(asked, answerText.error(outcome.error.message), key);
    checkRefusal(this.#cluster, reply);
    if (outcome.ok && path === '/etcdserverpb.Auth/UserChangePassword')
      for (const login of this.#logins) if (login.name === key) this.#script.run(this.#tryOldToken(login));
    return reply;
  }

  /** Uses a token right after its password has changed, while some members do not know that yet. Every user may ask for their own roles. */
  async #tryOldToken(login: Login): Promise<void> {
    this.#check(login, await this.#administer(auth('UserGet', { name: login.name }), { token: login.token }));
  }

  async #administer(request: AuthRequest, options: CallOptions): Promise<Use> {
    // The answer is compared with that of the entry, which also depends on the user's rights.
    const reply = await this.#ask(request, options);
    return { reply, mayLag: false, refusal: () => (reply?.outcome.ok === false ? reply.outcome.error : null) };
  }

  async #logIn(options: CallOptions): Promise<Login | undefined> {
    const name = this.#requests.name();
    const password = this.#requests.passwordsOf(name).at(this.#random.below(4) === 0 ? -2 : -1) ?? 'none';
    const states = this.#cluster.running().map(({ member }) => member?.appliedState);
    const reply = await this.#script.ask('/etcdserverpb.Auth/Authenticate', { name, password }, options);
    if (reply === null) return undefined;
    const { asked, outcome } = reply;
    const isRight = ({ users }: Moment): boolean => hasPassword(users, { name, password });
    if (!outcome.ok) {
      if (outcome.error === rpcErrors.authFailed)
        this.#expect(asked.committedIndex, (moment) => !isRight(moment), `${name} fails with the right password`);
      return undefined;
    }
    this.#expect(asked.committedIndex, isRight, `${name} logs in with a wrong password`);
    const login = { name, password, token: outcome.value.token, reply, states };
    this.#logins = [...this.#logins, login].slice(-loginsMax);
    return login;
  }

  async #askAnything(options: CallOptions): Promise<Use> {
    const script = this.#script;
    const { model } = this.#cluster.checks;
    const action = this.#random.below(12);
    if (action < 8) return this.#askForKeys(options);
    if (action < 10) return this.#administer(this.#requests.any(this.#now.users), options);
    if (action < 11) {
      const leased = ({ revision }: Moment) =>
        model.keys.all(revision).flatMap(({ key, version }) => (version.lease === 0n ? [] : [key]));
      const reply = await script.ask('/etcdserverpb.Lease/LeaseLeases', {}, options);
      return { reply, mayLag: true, refusal: (at, user) => refuseLeased(at.users, user, grantType.read, leased(at)) };
    }
    const granted = await script.ask('/etcdserverpb.Lease/LeaseGrant', { ttl }, {});
    const id = granted?.outcome.ok === true ? granted.outcome.value.id : 1n;
    const reply = await script.make((machine, done) =>
      write(this.#cluster, machine, '/etcdserverpb.Lease/LeaseRevoke', { id }, options, done),
    );
    const body = { type: 'leaseRevoke', request: { id } } as const;
    return { reply, mayLag: false, refusal: (moment, user) => model.refuseUser(moment, body, user) };
  }

  async #askForKeys(options: CallOptions): Promise<Use> {
    const cluster = this.#cluster;
    const { model } = cluster.checks;
    const { revision } = this.#now;
    const leases = model.leasesAfter(model.appliedIndex);
    const known = { revision, leases, at: (key: string) => model.keys.at(key, revision) };
    const keys = this.#keys;
    const action = this.#random.below(8);
    let op: KeyOp;
    if (action < 3) op = { type: 'range', request: keys.range(known, action === 0) };
    else if (action < 5) op = { type: 'put', request: keys.put(known) };
    else if (action < 6) op = { type: 'deleteRange', request: keys.delete() };
    else op = { type: 'txn', request: keys.txn(known) };
    if (flawsOf(op).length > 0) return this.#askForKeys(options);
    const { path, request } = callOf(op);
    const reply = await this.#script.make((machine, done) => {
      if (op.type === 'range') read(cluster, machine, op.request, options, done);
      else if (path !== '/etcdserverpb.KV/Range') write(cluster, machine, path, request, options, done);
    });
    return { reply, mayLag: action === 0, refusal: (moment, user) => model.refuseUser(moment, op, user) };
  }

  /** Checks what has come of a request with a token. Returns false if the token is refused. */
  #check(login: Login, { reply, mayLag, refusal }: Use): boolean {
    if (reply === null) return true;
    const { name } = login;
    const { asked, outcome } = reply;
    const user = { username: name, authRevision: Number.POSITIVE_INFINITY };
    if (outcome.ok) {
      this.accepted++;
      // A member that believes that authentication is off does not look at tokens.
      if (this.#wasTrue(asked.appliedIndex, ({ users }) => !users.isEnabled)) return true;
      const since = mayLag ? asked.appliedIndex : asked.committedIndex;
      this.#expect(since, ({ users }) => hasPassword(users, login), `a token outlives the password of ${name}`);
      // In the middle of an entry, the keys of leases are not those of any moment.
      if (!reply.isChanging)
        this.#expect(since, (at) => refusal(at, user) === null, `${name} succeeds without the right`);
      return true;
    }
    const { error } = outcome;
    if (error === rpcErrors.permissionDenied && !reply.isChanging)
      this.#expect(asked.appliedIndex, (at) => refusal(at, user) === error, `${name} is denied a right`);
    if (error !== rpcErrors.invalidAuthToken && error !== rpcErrors.authOldRevision) return true;
    const { revision } = this.#now.users;
    const knowsToken =
      asked.appliedIndex >= login.reply.appliedIndex && login.states.includes(reply.member.appliedState);
    if (knowsToken)
      this.#expect(login.reply.asked.appliedIndex, ({ users }) => users.revision < revision, `${name} loses a token`);
    this.#logins = this.#logins.filter((one) => one !== login);
    return false;
  }

  /** Checks that something was true at some moment since an entry. */
  #expect(sinceIndex: number, isTrue: (moment: Moment) => boolean, problem: string): void {
    if (!this.#wasTrue(sinceIndex, isTrue)) throw new Violation('users', problem);
  }

  #wasTrue(sinceIndex: number, isTrue: (moment: Moment) => boolean): boolean {
    const { model } = this.#cluster.checks;
    for (let index = Math.min(sinceIndex, model.appliedIndex); index <= model.appliedIndex; index++)
      if (isTrue(model.after(index))) return true;
    return false;
  }
}

function hasPassword({ accounts }: Users, { name, password }: Pick<Login, 'name' | 'password'>): boolean {
  return accounts.get(name)?.hash === hashOf(password);
}

function ignore(): void {}
