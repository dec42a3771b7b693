/**
 * Passes faults to bundled members, which carry them out themselves. Commands go over their admin sockets. The faults
 * are also written to files beside the sockets, for members that start later. Both ends of a link get its rules, so a
 * cut holds even while one end is restarting.
 */

import { replaceFile } from '../../base/files/replace-file.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import {
  type AdminClockRule,
  type AdminCommands,
  type AdminDiskRule,
  type AdminLinkRule,
  type AdminStatus,
  adminOrdersSuffix,
} from '../../etcd/admin-protocol.ts';
import { type AdminCommand, askMember } from '../../supervisor/etcd/admin-client.ts';
import type { Link, LinkBackend, LinkObservation, LinkRule } from '../model/link-backend.ts';
import { isAwake } from '../model/live-state.ts';
import type { FaultProcesses, ProcessHandle } from '../model/processes.ts';
import { type DiskRule, firstFailure, type MemberBackend, type Outcome, success } from '../model/tools.ts';

/** The request timeout. A live member takes a few milliseconds, or a few hundred on a busy machine. */
const answerTimeoutMs = 2_000;
/** A transfer takes at most an election timeout. etcd's default for that is one second, and its maximum is 50. */
const transferTimeoutMs = 60_000;
/** Losing the power takes a moment, in which a member notes what it writes. */
const powerTimeoutMs = 5_000;

type FaultCommand = Extract<AdminCommand, { op: 'set-links' | 'set-disk' | 'set-clock' }>;

/** The bundled members are the processes that have an admin socket. This does nothing with the others. */
export class AdminBackend implements LinkBackend, MemberBackend {
  readonly #processes: FaultProcesses;
  readonly #knownIds: () => Promise<ReadonlyMap<string, string>>;
  /** The last known member ids, keyed by process name. */
  readonly #ids = new Map<string, string>();
  /** The start count at which each member last reported its id. A replacement has another id. */
  readonly #startsAtId = new Map<string, number>();
  /**
   * The path of each member's admin socket, keyed by process name. A member that a reload has removed stays here:
   * another reload may bring it back, and then it reads the file beside its socket.
   */
  readonly #sockets = new Map<string, string>();
  /** The desired faults of each member, by process name. */
  #links: ReadonlyMap<string, readonly AdminLinkRule[]> = new Map();
  readonly #disks = new Map<string, AdminDiskRule>();
  readonly #clocks = new Map<string, AdminClockRule>();
  /** The last command of each kind that each member was sent. The same command is not sent twice. */
  readonly #sent = new Map<string, string>();
  /** Counters reset with each process, so the totals of earlier processes are added. */
  readonly #totals = new Map<string, { base: number; last: number }>();

  /**
   * `knownIds` returns the ids of members that are not bundled or are down, keyed by process name, as far as others
   * have heard of them.
   */
  constructor(processes: FaultProcesses, knownIds: () => Promise<ReadonlyMap<string, string>>) {
    this.#processes = processes;
    this.#knownIds = knownIds;
  }

  supports(name: string): Outcome {
    const process = this.#process(name);
    if (process === undefined) return err(`there is no process ${name}`);
    return process.adminSocket === null ? err(`${name} is not a bundled member`) : success;
  }

  async setLinks(rules: readonly LinkRule[]): Promise<Outcome> {
    const known = await this.#learnIds(new Set(rules.flatMap(({ from, to }) => [from, to])));
    if (!known.ok) return known;
    const links = new Map<string, AdminLinkRule[]>();
    for (const rule of rules) {
      const { from, to } = rule;
      const [sends, receives] = [this.#hasAdmin(from), this.#hasAdmin(to)];
      if (!sends && !receives) return err(`${from} and ${to} are not bundled members`);
      if (sends) push(links, from, adminRuleOf(rule, this.#ids.get(to) ?? '', 'out'));
      // Only the sender delays and loses messages. If both ends did, the effect would be too large.
      const incoming = adminRuleOf(rule, this.#ids.get(from) ?? '', 'in');
      if (!sends) push(links, to, incoming);
      else if (receives && (rule.cut || rule.delayMs > 0))
        push(links, to, { ...incoming, delayMs: 0, jitterMs: 0, loss: 0, responseDelayMs: rule.delayMs });
    }
    this.#links = links;
    return this.#sendAll((name) => ({ op: 'set-links', rules: this.#links.get(name) ?? [] }));
  }

  async setDisk(name: string, rule: DiskRule | null): Promise<Outcome> {
    const bundled = rule === null ? success : this.supports(name);
    if (!bundled.ok) return bundled;
    if (rule === null) this.#disks.delete(name);
    else this.#disks.set(name, { syncDelayMs: rule.slowMs, syncError: rule.error, isFull: rule.isFull });
    return this.#sendAll((member) =>
      member === name ? { op: 'set-disk', rule: this.#disks.get(name) ?? null } : null,
    );
  }

  async setClock(name: string, rule: AdminClockRule | null): Promise<Outcome> {
    const bundled = rule === null ? success : this.supports(name);
    if (!bundled.ok) return bundled;
    if (rule === null) this.#clocks.delete(name);
    else this.#clocks.set(name, rule);
    return this.#sendAll((member) => (member === name ? { op: 'set-clock', rule } : null));
  }

  async losePower(name: string): Promise<Result<number | null, string>> {
    const bundled = this.supports(name);
    if (!bundled.ok) return bundled;
    const reply = await askMember(this.#process(name)?.adminSocket ?? '', { op: 'lose-power' }, powerTimeoutMs);
    if (reply.type === 'silent') return ok(null);
    if (reply.type !== 'answer')
      return err(`${name} does not respond on its admin socket: wait until it is ready, or leave out --lose-unsynced`);
    return reply.answer.ok ? ok(reply.answer.lostBytes ?? 0) : err(reply.answer.error);
  }

  async syncsHit(name: string): Promise<number | null> {
    const status = await this.status(name);
    return status === null ? null : this.#rising(`syncs ${name}`, status.syncsHit);
  }

  /** Returns what a member reports about itself, or null if it is unreachable. */
  async status(name: string): Promise<AdminStatus | null> {
    const process = this.#process(name);
    if (process === undefined || process.adminSocket === null || !isAwake(process)) return null;
    const reply = await askMember(process.adminSocket, { op: 'status', everyMs: 0 }, answerTimeoutMs);
    const status = reply.type === 'answer' && reply.answer.ok ? (reply.answer.status ?? null) : null;
    if (status !== null) {
      this.#ids.set(name, status.memberId);
      this.#startsAtId.set(name, process.starts);
    }
    return status;
  }

  async moveLeader(from: string, to: string): Promise<Outcome> {
    const known = await this.#learnIds(new Set([from, to]));
    if (!known.ok) return known;
    const path = this.#process(from)?.adminSocket ?? null;
    if (path === null) return err(`${from} is not a bundled member`);
    const command = { op: 'move-leader', to: this.#ids.get(to) ?? '' } as const;
    const reply = await askMember(path, command, transferTimeoutMs);
    if (reply.type !== 'answer') return err(`${from} does not answer`);
    return reply.answer.ok ? success : err(reply.answer.error.replaceAll(command.to, to));
  }

  async observed(among?: ReadonlySet<string>): Promise<readonly LinkObservation[]> {
    const isMeant = ({ name, adminSocket }: ProcessHandle) => adminSocket !== null && (among?.has(name) ?? true);
    const members = this.#processes.all().filter(isMeant);
    const statuses = await Promise.all(members.map(async ({ name }) => ({ name, status: await this.status(name) })));
    const names = new Map([...this.#ids].map(([name, id]) => [id, name]));
    const links = new Map<string, Required<Omit<LinkObservation, 'isRelayed'>>>();
    const add = (from: string, to: string, passed: number, hit: number, released: number) => {
      const sum = links.get(`${from}>${to}`) ?? { passed: 0, hit: 0, released: 0 };
      const counters = { passed: sum.passed + passed, hit: sum.hit + hit, released: sum.released + released };
      links.set(`${from}>${to}`, { from, to, ...counters });
    };
    for (const { name, status } of statuses) {
      for (const link of status?.links ?? []) {
        const peer = names.get(link.peer);
        if (peer === undefined) continue;
        const count = (what: `${'out' | 'in'}${'Passed' | 'Hit' | 'Late'}`) =>
          this.#rising(`${what} ${name} ${peer}`, link[what]);
        add(name, peer, count('outPassed'), count('outHit'), count('outLate'));
        // The sender has already counted what went through.
        add(peer, name, this.#hasAdmin(peer) ? 0 : count('inPassed'), count('inHit'), count('inLate'));
      }
    }
    return [...links.values()];
  }

  async probe(links: readonly Link[]): Promise<readonly Link[]> {
    const peers = new Map<string, string[]>();
    for (const { from, to } of links) {
      const id = this.#ids.get(to);
      if (id !== undefined) push(peers, from, id);
    }
    await Promise.all(
      [...peers].map(async ([name, ids]) => {
        const process = this.#process(name);
        if (process === undefined || process.adminSocket === null || !isAwake(process)) return;
        await askMember(process.adminSocket, { op: 'probe', peers: ids }, answerTimeoutMs);
      }),
    );
    return links.filter(({ from }) => this.#hasAdmin(from));
  }

  #process(name: string): ProcessHandle | undefined {
    return this.#processes.all().find((process) => process.name === name);
  }

  #hasAdmin(name: string): boolean {
    return this.supports(name).ok;
  }

  /** Finds out the ids of members. A member that is down keeps the id that it had. */
  async #learnIds(names: ReadonlySet<string>): Promise<Outcome> {
    const isKnown = (name: string) =>
      this.#ids.has(name) && this.#startsAtId.get(name) === (this.#process(name)?.starts ?? 0);
    await Promise.all([...names].map((name) => (isKnown(name) ? null : this.status(name))));
    if ([...names].some((name) => !this.#ids.has(name))) {
      for (const [name, id] of await this.#knownIds()) if (!this.#ids.has(name)) this.#ids.set(name, id);
    }
    const unknown = [...names].find((name) => !this.#ids.has(name));
    return unknown === undefined
      ? success
      : err(`${unknown} has not reported its id yet: wait until it has started once`);
  }

  /** A file that cannot be written is reported at the next fault, which writes it again. */
  rewriteOrders(): void {
    for (const [name, path] of this.#sockets) writeOrders(path, this.#ordersFor(name));
  }

  #ordersFor(name: string): AdminCommands {
    return {
      links: this.#links.get(name) ?? [],
      disk: this.#disks.get(name) ?? null,
      clock: this.#clocks.get(name) ?? null,
    };
  }

  /** Sends each member its command, and writes all its faults to a file in case it starts later. */
  async #sendAll(commandFor: (name: string) => FaultCommand | null): Promise<Outcome> {
    for (const { name, adminSocket } of this.#processes.all()) {
      if (adminSocket !== null) this.#sockets.set(name, adminSocket);
    }
    const outcomes = await Promise.all(
      [...this.#sockets].map(async ([name, path]) => {
        const command = commandFor(name);
        if (command === null) return success;
        const [kind, text] = [`${command.op} ${name}`, JSON.stringify(command)];
        if (text === (this.#sent.get(kind) ?? JSON.stringify(withoutFault(command.op)))) return success;
        // The file comes before the command: a member that is not there yet reads it once it listens.
        const written = writeOrders(path, this.#ordersFor(name));
        if (!written.ok) return err(`${name}: ${written.error}`);
        this.#sent.set(kind, text);
        const process = this.#process(name);
        if (process === undefined || process.adminSocket === null || process.state === 'stopped') return success;
        const asked = askMember(path, command, answerTimeoutMs);
        // A suspended member reads the command when it is resumed.
        if (process.paused) return success;
        const reply = await asked;
        const now = this.#process(name);
        const isSure = reply.type === 'absent' || (reply.type === 'answer' && reply.answer.ok);
        // The next command is sent even if it is the same.
        if (!isSure) this.#sent.set(kind, '');
        if (reply.type === 'silent' && now !== undefined && isAwake(now))
          return err(
            `${name} did not confirm the fault within ${answerTimeoutMs / 1000} s: see clusterctl logs ${name}`,
          );
        return reply.type === 'answer' && !reply.answer.ok ? err(`${name}: ${reply.answer.error}`) : success;
      }),
    );
    return firstFailure(outcomes);
  }

  /** Adds up the counters of successive processes, so that the result only rises. */
  #rising(key: string, value: number): number {
    const total = this.#totals.get(key) ?? { base: 0, last: 0 };
    if (value < total.last) total.base += total.last;
    total.last = value;
    this.#totals.set(key, total);
    return total.base + value;
  }
}

/** Returns the command that describes a member without faults. */
function withoutFault(op: FaultCommand['op']): FaultCommand {
  return op === 'set-links' ? { op, rules: [] } : { op, rule: null };
}

function adminRuleOf(rule: LinkRule, peer: string, direction: 'in' | 'out'): AdminLinkRule {
  const { cut, mode, delayMs, jitterMs, loss, messages = null } = rule;
  return { peer, direction, cut: cut ? mode : null, delayMs, jitterMs, loss, messages };
}

function push<V>(map: Map<string, V[]>, key: string, value: V): void {
  map.set(key, [...(map.get(key) ?? []), value]);
}

/** Writes the whole file or nothing, because a member may read it at any moment. */
function writeOrders(path: string, orders: AdminCommands): Outcome {
  const file = path + adminOrdersSuffix;
  try {
    replaceFile(file, JSON.stringify(orders), 0o600);
    return success;
  } catch (error) {
    return err(`cannot write its fault rules: ${messageOf(error)}`);
  }
}
