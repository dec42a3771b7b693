/**
 * Compares the whole state of a member with what its log leads to. Keys, leases, users and compactions are compared with the model, everything
 * else with what other members had after the same entries.
 */
import { finish } from '../../../src/base/work.ts';
import { newRangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { decodeKeyValue } from '../../../src/etcd/proto/mvccpb.ts';
import { readRange } from '../../../src/server/apply/range.ts';
import { compareIds, formatId } from '../../../src/server/cluster/ids.ts';
import { membersJson } from '../../../src/server/cluster/member.ts';
import type { Membership } from '../../../src/server/cluster/membership.ts';
import type { KvHashReport } from '../../../src/server/member/api.ts';
import type { LocalMember } from '../../../src/server/member/member.ts';
import type { MemberState } from '../../../src/server/member/state/state.ts';
import { answerText, rangeText } from '../model/answers.ts';
import { textOf } from '../model/key-history.ts';
import { readAnswer } from '../model/request-model.ts';
import type { StateModel } from '../model/state-model.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';

const lookIntervalMs = 10_000;
/** A range from this key to itself has all keys. */
const zero = Buffer.from([0]);

export class StateChecks {
  readonly #model: StateModel;
  readonly #differenceTo: (membership: Membership, index: number) => string | null;
  /** What was first seen of each part of the state, by everything on which it depends. */
  readonly #seen = new Map<string, { readonly text: string; readonly who: string }>();

  readonly #looks = new Map<string, { readonly state: MemberState; readonly index: number; readonly atMs: number }>();

  /** `differenceTo` returns what is wrong with the membership after an entry, or null. */
  constructor(model: StateModel, differenceTo: (membership: Membership, index: number) => string | null) {
    this.#model = model;
    this.#differenceTo = differenceTo;
  }

  /** Checks what a member has found at its start. */
  opened(state: MemberState, name: string, nowMs: number): void {
    this.#looks.set(name, { state, index: state.applied.index, atMs: nowMs });
    this.check(state, `${name} at its start`);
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
      const request = newRangeRequest({ key: zero, rangeEnd: zero, revision });
      const read = readRange(store, request);
      const found = read.ok
        ? rangeText({ ...read.value, kvs: (read.value.packed?.unpack() ?? read.value.kvs).map(decodeKeyValue) })
        : answerText.error(read.error.message);
      compare(`keys at revision ${revision}`, found, readAnswer(this.#model.keys, request, expected));
    }
    const raised = alarms.list().map(({ memberId }) => memberId);
    compare('alarms of', idsText(raised), idsText(expected.spaceAlarms));
    compare('cluster version', membership.version(), expected.clusterVersion);
    const { isEnabled, revision: authRevision, accounts } = expected.users;
    const stored = auth.userNames().map((name) => {
      const { password = zero, roles = [] } = auth.user(name) ?? {};
      return [name, textOf(password), roles.includes('root')];
    });
    const modelledUsers = [...accounts].map(([name, { hash, isRoot }]) => [name, hash, isRoot]).sort();
    compare('users', `${[auth.isEnabled, auth.revision, stored]}`, `${[isEnabled, authRevision, modelledUsers]}`);
    const difference = this.#differenceTo(membership, index);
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
  }

  /** Checks the hash of the history up to a revision that a client was told. */
  hashed({ hash, compactRevision, hashRevision }: KvHashReport, who: string): void {
    // See `#checkSame`.
    if (this.#model.keys.all(hashRevision).length > 0)
      this.#compareWithOthers(`hash from ${compactRevision} to ${hashRevision}`, `${hash}`, who);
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
    const { membership, alarms, lessor, confState, store } = state;
    const { voters, learners } = confState;
    const others = [
      `members ${membersJson(membership.members()).trimEnd()}`,
      `removed members ${idsText(membership.removed())}`,
      `version ${membership.version()}`,
      `downgrade ${JSON.stringify(membership.downgrade())}`,
      `alarms [${alarms.list().map(({ memberId, alarm }) => `${formatId(memberId)} ${alarm}`)}]`,
      `times of leases [${lessor
        .all()
        .map(({ id, ttl, remainingTtl }) => `${id} ${ttl} ${remainingTtl}`)
        .sort()}]`,
      `voters ${idsText(voters)}`,
      `learners ${idsText(learners)}`,
    ];
    this.#compareWithOthers(`after entry ${lastOther}`, others.join(', '), who);
    const hash = store.hashKv(0);
    // Without any key, etcd's hash covers what a compaction has not deleted yet, so members may differ.
    const all = store.range({ key: zero, rangeEnd: zero, limit: 0, revision: 0, countOnly: true });
    if (hash.ok && all.ok && all.value.count > 0)
      this.#compareWithOthers(`hash from ${store.compactRevision} to ${store.revision}`, `${hash.value.hash}`, who);
    for (const { hash: left, compactRevision, hashRevision } of store.compactionHashes)
      this.#compareWithOthers(`hash of the compaction from ${compactRevision} to ${hashRevision}`, `${left}`, who);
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
