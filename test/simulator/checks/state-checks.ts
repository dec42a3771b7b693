/**
 * Compares the whole state of a member with what its log leads to. Keys, hashes, leases, users and compactions are compared with the model, everything
 * else with what other members had after the same entries.
 */

import { finish } from '../../../src/base/async/work.ts';
import { rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { keyValue } from '../../../src/etcd/proto/mvccpb.ts';
import type { Snapshot } from '../../../src/etcd/proto/raftpb.ts';
import { compareIds, formatId } from '../../../src/server/cluster/ids.ts';
import { membersJson } from '../../../src/server/cluster/member.ts';
import { Membership } from '../../../src/server/cluster/membership.ts';
import { decodeV2Store } from '../../../src/server/cluster/v2-store.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import type { MemberState } from '../../../src/server/member/state/state.ts';
import type { KvHash } from '../../../src/server/mvcc/store-types.ts';
import { answerText, rangeText } from '../model/answers.ts';
import { historyHash } from '../model/history-hash.ts';
import { textOf } from '../model/key-history.ts';
import type { MembershipModel } from '../model/membership-model.ts';
import { readAnswer } from '../model/request-model.ts';
import type { StateModel } from '../model/state-model.ts';
import { grantOf, grantsText } from '../model/users-model.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { readRange } from './read-range.ts';

const lookIntervalMs = 10_000;
/** A range from this key to itself has all keys. */
const zero = Buffer.from([0]);

export class StateChecks {
  readonly #model: StateModel;
  readonly #members: MembershipModel;
  /** What was first seen of each part of the state, by everything on which it depends. */
  readonly #seen = new Map<string, { readonly text: string; readonly who: string }>();
  /** The hashes that the model has, by their revisions. */
  readonly #hashes = new Map<string, number>();
  readonly #looks = new Map<string, { readonly state: MemberState; readonly index: number; readonly atMs: number }>();

  constructor(model: StateModel, members: MembershipModel) {
    this.#model = model;
    this.#members = members;
  }

  /** Checks what a member has found at its start. */
  opened(state: MemberState, name: string, nowMs: number): void {
    this.#looks.set(name, { state, index: state.applied.index, atMs: nowMs });
    this.check(state, `${name} at its start`);
  }

  /** Checks the members and the version in a snapshot. Real members before 3.6 take them from there. */
  checkSnapshot({ data, metadata: { index } }: Snapshot, name: string): void {
    const stored = decodeV2Store(data ?? zero);
    if (!stored.ok) throw new Violation('state', `${name}: ${stored.error}`);
    const { version } = stored.value;
    // As in etcd, a snapshot has the name of a founder only once that has published it.
    const members = stored.value.members.map((one) =>
      one.clientUrls.length > 0 ? one : { ...one, name: this.#members.nameAfter(index, one.id) },
    );
    const membership = new Membership({ clusterId: 0n, localId: 0n, ...stored.value, members });
    const isRight = version === this.#model.after(index).clusterVersion;
    const difference = this.#members.differenceTo(membership, index) ?? (isRight ? null : `has the version ${version}`);
    if (difference !== null) throw new Violation('state', `the snapshot of ${name} at entry ${index} ${difference}`);
  }

  /** Checks that a start from a snapshot of the member's own would find all entries before it in the database. */
  snapshotSaved({ applied, backend }: MemberState, index: number, name: string): void {
    // A snapshot of the leader has brought its own database.
    if (index > applied.index || backend.committedIndex >= index) return;
    throw new Violation(
      'state',
      `${name} has a snapshot at entry ${index}, and a database up to ${backend.committedIndex}`,
    );
  }

  /** Checks a member now and then if it has applied something, and immediately after it has taken over another state. */
  observe(member: LocalMember, name: string, nowMs: number): void {
    const state = member.appliedState;
    const { index } = state.applied;
    const last = this.#looks.get(name);
    if (last?.state === state && (last.index === index || nowMs - last.atMs < lookIntervalMs)) return;
    // While a snapshot is being installed, the old state shares its membership with the new one, which restores it first.
    if (last?.state === state && member.raftView().firstIndex > index + 1) return;
    this.#looks.set(name, { state, index, atMs: nowMs });
    this.check(state, name);
    if (member.store !== state.store) throw new Violation('state', `${name} shows its clients an old state`);
    // While a snapshot is being installed, Raft knows its voters before the state does.
    if (member.raftView().committed > member.appliedIndex()) return;
    const [counted, known] = [member.raftVoters(), state.confState.voters].map(idsText);
    if (counted !== known)
      throw new Violation('state', `${name} counts the votes of ${counted}, where the voters are ${known}`);
  }

  /** Checks a member that has applied everything, and has had time for what follows from it. */
  checkAtEnd({ name, member, memberId, links }: Machine): void {
    if (member === null) return;
    this.check(member.appliedState, `${name} in the end`);
    const members = member.membership.members();
    // One that is still joining, or was removed, knows too little.
    if (!members.some(({ id }) => id === memberId)) return;
    const others = members.filter(({ id }) => id !== memberId);
    const [known, connected] = [others.map(({ id }) => id), links?.peerIds() ?? []].map(idsText);
    if (known !== connected)
      throw new Violation('members', `${name} knows the members ${known}, and reaches ${connected}`);
  }

  check(state: MemberState, who: string): void {
    const { applied, store, lessor, alarms, membership, auth } = state;
    const { index } = applied;
    const expected = this.#model.after(index);
    const compare = (what: string, found: unknown, wanted: unknown): void => {
      if (found !== wanted)
        throw new Violation('state', `after entry ${index}, ${who} has ${what} ${found}, where there is ${wanted}`);
    };
    compare('revision', store.revision, expected.revision);
    compare('compact revision', store.compactRevision, expected.compactRevision);
    for (const revision of new Set([0, Math.max(0, expected.compactRevision)])) {
      const request = rangeRequest.create({ key: zero, rangeEnd: zero, revision });
      const read = readRange(store, request);
      const found = read.ok
        ? rangeText({ ...read.value, kvs: (read.value.packed?.unpack() ?? read.value.kvs).map(keyValue.decode) })
        : answerText.error(read.error.message);
      compare(`keys at revision ${revision}`, found, readAnswer(this.#model.keys, request, expected));
    }
    const raised = alarms.list().map(({ memberId }) => memberId);
    compare('alarms of', `[${raised.map(formatId)}]`, idsText(expected.spaceAlarms));
    compare('cluster version', membership.version(), expected.clusterVersion);
    const { enabled, targetVersion } = membership.downgrade();
    compare(
      'downgrade',
      `${enabled} ${targetVersion}`,
      `${expected.downgradeTarget !== ''} ${expected.downgradeTarget}`,
    );
    compare(
      'live keys',
      store.index.liveKeys,
      state.isChanging ? store.index.liveKeys : this.#model.keys.all(expected.revision).length,
    );
    const { isEnabled, revision: authRevision, accounts, roles } = expected.users;
    const stored = auth.userNames().map((name) => {
      const { password = zero, roles = [] } = auth.user(name) ?? {};
      return [name, textOf(password), roles];
    });
    const modelledUsers = [...accounts].map(([name, { hash, roles }]) => [name, hash, roles]).sort();
    compare('users', `${[auth.isEnabled, auth.revision, stored]}`, `${[isEnabled, authRevision, modelledUsers]}`);
    const storedRoles = auth.roleNames().map((name) => name + grantsText(auth.permissionsOf(name)?.map(grantOf) ?? []));
    const modelledRoles = [...roles].map(([name, grants]) => name + grantsText(grants)).sort();
    compare('roles', `${storedRoles}`, `${modelledRoles}`);
    const difference = this.#members.differenceTo(membership, index);
    if (difference !== null) throw new Violation('members', `after entry ${index}, ${who} ${difference}`);
    const leases = (ids: readonly bigint[], keysOf: (id: bigint) => readonly string[]): string =>
      ids
        .map((id) => `${id}: ${keysOf(id)}`)
        .sort()
        .join('; ');
    const held = leases(
      lessor.all().map(({ id }) => id),
      (id) => {
        const keys: string[] = [];
        finish(lessor.readKeys(id, (key) => keys.push(textOf(key))));
        return keys.sort();
      },
    );
    const modelled = leases(this.#model.leasesAfter(index), (id) => this.#model.keysOfLease(id, expected.revision));
    // While an entry is being applied, keys may already have left their leases. Requests for them wait until it is applied.
    if (!state.isChanging) compare('leases', held, modelled);
    this.#checkSame(state, expected.lastOther, who);
    this.#checkHashes(state, who);
  }

  /** Checks the hash of the history up to a revision that a client was told. */
  hashed({ hash, compactRevision, hashRevision }: KvHash, who: string): void {
    const { keys } = this.#model;
    // Without any key, etcd's hash covers what a compaction has not deleted yet, so members may differ.
    if (keys.all(hashRevision).length === 0) return;
    const what = `from ${compactRevision} to ${hashRevision}`;
    const wanted = this.#hashes.get(what) ?? historyHash(keys, compactRevision, hashRevision);
    this.#hashes.set(what, wanted);
    if (hash !== wanted) throw new Violation('state', `${who} has the hash ${hash} ${what}, where there is ${wanted}`);
  }

  /** Checks the hashes of the compactions, and those at the edges of the history and beyond them. */
  #checkHashes({ store }: MemberState, who: string): void {
    const { revision, compactRevision, compactionHashes } = store;
    for (const left of compactionHashes) {
      this.hashed(left, who);
      const what = `hash of the compaction from ${left.compactRevision} to ${left.hashRevision}`;
      this.#compareWithOthers(what, `${left.hash}`, who);
    }
    for (const asked of [0, compactRevision - 1, compactRevision, revision + 1].filter((one) => one >= 0)) {
      const hash = store.hashKv(asked);
      const isKnown =
        asked === 0 || asked >= compactRevision || compactionHashes.some((one) => one.hashRevision === asked);
      const wanted = asked > revision ? 'future' : isKnown ? asked || revision : 'compacted';
      const found = hash.ok ? hash.value.hashRevision : hash.error;
      if (found !== wanted)
        throw new Violation('state', `${who} answers ${found} for the hash at ${asked}, not ${wanted}`);
      if (hash.ok) this.hashed(hash.value, who);
    }
  }

  /** Checks that a physical compaction has deleted every change up to its revision that nobody can read any more. */
  compacted({ store }: MemberState, revision: number, who: string): void {
    const needed = new Set(this.#model.keys.all(revision).map(({ version }) => version.modRevision));
    const cursor = store.log.cursor(0, 0);
    while (cursor.next() && cursor.main < revision)
      if (!needed.has(cursor.main))
        throw new Violation('compactions', `${who} is compacted to ${revision}, and still holds ${cursor.main}`);
  }

  /** Checks that all members agree on the parts of the state that the model does not contain. */
  #checkSame(state: MemberState, lastOther: number, who: string): void {
    const { membership, alarms, lessor, confState } = state;
    const { voters, learners } = confState;
    const others = [
      `members ${membersJson(membership.members()).trimEnd()}`,
      `removed members ${idsText(membership.removed())}`,
      `alarms [${alarms.list().map(({ memberId, alarm }) => `${formatId(memberId)} ${alarm}`)}]`,
      `times of leases [${lessor
        .all()
        .map(({ id, ttl, remainingTtl }) => `${id} ${ttl} ${remainingTtl}`)
        .sort()}]`,
      `voters ${idsText(voters)}`,
      `learners ${idsText(learners)}`,
    ];
    this.#compareWithOthers(`after entry ${lastOther}`, others.join(', '), who);
  }

  #compareWithOthers(what: string, text: string, who: string): void {
    const first = this.#seen.get(what);
    if (first === undefined) this.#seen.set(what, { text, who });
    else if (first.text !== text)
      throw new Violation('same state', `${what}: ${who} has ${text}, ${first.who} ${first.text}`);
  }
}

/** Returns whether a member has deleted everything that compactions allow it to delete. */
export function hasCompacted({ store }: LocalMember): boolean {
  return store.finishedCompactRevision >= store.compactRevision;
}

/** Returns the same text for the same ids in any order. */
function idsText(ids: readonly bigint[]): string {
  return `[${ids.toSorted(compareIds).map(formatId).join()}]`;
}
