/** Carries out the steps that are about single members of a Raft: `names`, a wait for a role or term, and `writes`. */
import { counted, listed } from '../../../base/english.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type MemberReports, timerMax } from '../../../faults/elections/election.ts';
import type { Link } from '../../../faults/model/link-backend.ts';
import { namesOf, othersThan } from '../../../faults/model/link-resolver.ts';
import type { FaultCommand } from '../../../faults/table.ts';
import { withVotes } from '../../../supervisor/observe/cluster-progress.ts';
import { isMember } from '../../../supervisor/observe/model.ts';
import { electorateAmong } from '../../../supervisor/participant.ts';
import type { WriteOptions, Written } from '../../load/chosen-writes.ts';
import type { StepResult } from '../../result/result.ts';
import { type MemberState, newestLeader, standingsText, type Unmet, unmetState } from '../../scenario/member-state.ts';
import { assignNames, type NamedRoles, type Names, withNames } from '../../scenario/names.ts';
import type { Action } from '../../scenario/scenario.ts';
import type { Task } from '../../scenario/schedule.ts';
import { steerableRaft } from '../../tested-clusters.ts';
import type { StepContext } from '../context/step-context.ts';
import { pause } from '../waits.ts';

/** The writes that a step sends through the load. */
export interface MemberWriter {
  /**
   * Sends `count` writes to a member. Resolves to the number of acknowledged ones and the last error, when all have
   * ended. `signal` abandons them. Null if the load cannot write there.
   */
  sendWrites(member: string, count: number, options: WriteOptions): Promise<Written> | null;
}

export type MemberResult = Pick<StepResult, 'outcome' | 'detail' | 'observed'>;
export type MemberAction = Extract<Action, { type: 'names' | 'state' | 'writes' }>;

type Hears = Extract<MemberState, { type: 'hears' }>;
type MemberContext = Pick<StepContext, 'run' | 'clock' | 'interrupted'>;

/** What a wait compares with. */
interface Start {
  readonly standings: MemberReports;
  /** The counters of links, by `keyOf`. */
  readonly traffic: ReadonlyMap<string, number>;
}

const pollMs = 10;
const askTimeoutMs = 300;
/** How long writes that are not awaited get to reach the member, or to be refused. */
const sendMs = 100;
const writeRetryMs = 50;

export class MemberSteps {
  /** The election timeout, once a sequence has measured it. */
  electionMs: number | null = null;
  readonly #context: MemberContext;
  readonly #writer: MemberWriter;
  #names: Names = new Map();
  #assignments = 0;
  /** For each wait that has not begun: the start of the step before it. */
  readonly #before = new WeakMap<MemberState, Start>();
  /** The leaders of each term that a step has reported. */
  readonly #told = new Map<number, Set<string>>();
  #writes = new AbortController();
  readonly #pending = new Set<Promise<unknown>>();

  constructor(context: MemberContext, writer: MemberWriter) {
    this.#context = context;
    this.#writer = writer;
  }

  /** The voting members. Lint has made sure that there is a Raft. */
  get members(): readonly string[] {
    const { participants, observer } = this.#context.run;
    const raft = steerableRaft(withVotes(participants, observer.observation()));
    return raft.ok ? namesOf(electorateAmong(raft.value).voters) : [];
  }

  /** The members that the steps have named so far. */
  get names(): Names {
    return this.#names;
  }

  /** Returns the commands for the members that the names in this one stand for. */
  commandsOf(command: FaultCommand): readonly FaultCommand[] {
    const { electionMs: electionTimeoutMs } = this;
    const timed = command.type === 'elect' && electionTimeoutMs !== null ? { electionTimeoutMs, ...command } : command;
    return this.#names.size === 0 ? [timed] : withNames(timed, this.#names);
  }

  /** Replaces each `$NAME` in a sentence with its members. */
  withMembers(sentence: string): string {
    return sentence.replace(/\$([A-Za-z][\w-]*)/g, (text, name: string) =>
      this.#names.has(name) ? listed(this.#membersOf(name), 'and') : text,
    );
  }

  /** Call this before each step, with the task of the next. Traffic and campaigns count from the start of the step before a wait. */
  async prepareFor(next: Task | undefined): Promise<void> {
    if (next?.type !== 'state') return;
    const { state } = next;
    const traffic = await this.#trafficOf(state.type === 'hears' ? this.#linksOf(state) : []);
    this.#before.set(state, { standings: this.#known, traffic });
  }

  /** A state that is not reached makes the step inconclusive, because the steps after it would prove nothing. */
  async carryOut(action: MemberAction): Promise<MemberResult> {
    const done = await (action.type === 'names'
      ? this.#assign(action.roles, action.withinMs)
      : action.type === 'state'
        ? this.#awaitState(action.state, action.withinMs)
        : this.#write(action));
    if (!done.ok) return { outcome: 'inconclusive', detail: `not reached: ${done.error}` };
    const clauses = [...this.newLeaders(), ...(action.type === 'writes' ? [done.value] : [])];
    return { outcome: 'passed', detail: done.value, ...(clauses.length > 0 && { observed: clauses.join(', ') }) };
  }

  /** Returns a clause for each leader that no step has reported yet. */
  newLeaders(): readonly string[] {
    return [...this.#known].flatMap(([name, { role, term }]) => {
      if (role !== 'leader' || term === null) return [];
      const told = this.#told.get(term) ?? new Set();
      if (told.has(name)) return [];
      this.#told.set(term, told.add(name));
      return `${name} led term ${term}${told.size > 1 ? ' too' : ''}`;
    });
  }

  /** Polls the roles until `unmetIn` finds nothing missing. Fails with what is missing in the end. */
  async until(
    withinMs: number,
    unmetIn: (standings: MemberReports) => Promise<Unmet | null>,
  ): Promise<Result<void, string>> {
    const { clock, interrupted } = this.#context;
    for (const endMs = clock.monotonicMs() + withinMs; ; await pause(pollMs, interrupted, clock)) {
      const isLate = clock.monotonicMs() >= endMs;
      const unmet = await unmetIn(await this.standings());
      if (unmet === null) return ok(undefined);
      if (unmet.isFinal || interrupted.aborted) return err(unmet.text);
      if (isLate) return err(`after ${Math.round(withinMs)} ms, ${unmet.text}`);
    }
  }

  async standings(): Promise<MemberReports> {
    await this.#context.run.observer.refreshRoles(this.members, askTimeoutMs);
    return this.#known;
  }

  /** Waits until each member has sent something to the leader. One that has a role may not have reconnected yet. */
  async untilConnected(withinMs: number): Promise<Result<unknown, string>> {
    const leader = newestLeader(await this.standings());
    if (leader === undefined) return ok(undefined);
    const others = this.members.filter((name) => name !== leader);
    return this.#awaitTraffic(
      others.map((from) => ({ from, to: leader })),
      withinMs,
    );
  }

  /** Abandons the writes that still wait for a response, and lets the load go on. */
  async endWrites(): Promise<void> {
    this.#writes.abort();
    this.#writes = new AbortController();
    await Promise.all(this.#pending);
  }

  get #known(): MemberReports {
    const { members } = this;
    const processes = this.#context.run.observer.observation().processes.filter(isMember);
    return new Map(processes.flatMap(({ name, member }) => (members.includes(name) ? [[name, member] as const] : [])));
  }

  readonly #membersOf = (name: string): readonly string[] => this.#names.get(name) ?? [name];

  /** Each call starts with another follower, because it may matter which of two members dials the other. */
  async #assign(roles: NamedRoles, withinMs: number): Promise<Result<string, string>> {
    const turn = this.#assignments++;
    const witnesses = namesOf(this.#context.run.participants.filter(({ memberKind }) => memberKind === 'witness'));
    let names: Names = new Map();
    const reached = await this.until(withinMs, async (standings) => {
      const followers = [...standings].flatMap(([name, { role }]) => (role === 'follower' ? name : []));
      // Or a witness could get the name of a member that has to lead.
      if (witnesses.length > 0 && [...standings.values()].some(({ role }) => role?.endsWith('candidate')))
        return { text: 'an election is in progress', isFinal: false };
      const electable = followers.filter((name) => !witnesses.includes(name));
      const rotated = [
        ...electable.flatMap((_, at) => electable[(at + turn) % electable.length] ?? []),
        ...othersThan(electable, followers),
      ];
      const assigned = assignNames(roles, standings.size, newestLeader(standings), rotated);
      if (assigned.ok) names = assigned.value;
      return assigned.ok ? null : { text: assigned.error, isFinal: false };
    });
    if (!reached.ok) return reached;
    this.#names = new Map([...this.#names, ...names]);
    return ok([...names].map(([name, members]) => `${name} is ${listed(members, 'and')}`).join(', '));
  }

  async #awaitState(state: MemberState, withinMs: number): Promise<Result<string, string>> {
    const members = state.members.flatMap(this.#membersOf);
    const before = this.#before.get(state);
    this.#before.delete(state);
    if (state.type === 'hears') return this.#awaitTraffic(this.#linksOf(state), withinMs, before?.traffic);
    const { clock } = this.#context;
    const stalledMs = clock.monotonicMs() + timerMax * (this.electionMs ?? Number.POSITIVE_INFINITY);
    const termsOf = (standings: MemberReports) => members.map((name) => standings.get(name)?.term).join();
    const firstTerms = termsOf(this.#known);
    const earlier = before?.standings ?? this.#known;
    const hidden = this.#context.run.supervisor.processes.flatMap(({ spec }) =>
      spec.membership?.patterns.candidate === null ? spec.name : [],
    );
    const unwatchLogs = state.type === 'log' ? this.#context.run.observer.watchRaftLogs() : undefined;
    const reached = await this.until(withinMs, async (standings) => {
      const isStalled = clock.monotonicMs() > stalledMs && termsOf(standings) === firstTerms;
      const unseenCandidates = hidden.filter((name) => standings.get(name)?.term !== earlier.get(name)?.term);
      return unmetState(state, standings, this.#membersOf, { isStalled, unseenCandidates });
    }).finally(unwatchLogs);
    return reached.ok ? ok(standingsText(members, this.#known)) : reached;
  }

  async #awaitTraffic(
    links: readonly Link[],
    withinMs: number,
    known: Start['traffic'] = new Map(),
  ): Promise<Result<string, string>> {
    // The step before may have given the names to other members.
    const before = new Map([...(await this.#trafficOf(links.filter((link) => !known.has(keyOf(link))))), ...known]);
    const reached = await this.until(withinMs, async () => {
      const counts = await this.#trafficOf(links);
      const silent = links.find((link) => (counts.get(keyOf(link)) ?? 0) <= (before.get(keyOf(link)) ?? 0));
      return silent === undefined ? null : { text: `${silent.from} has sent nothing to ${silent.to}`, isFinal: false };
    });
    return reached.ok ? ok(links.map(({ from, to }) => `${from} has sent to ${to}`).join(', ')) : reached;
  }

  #linksOf({ members, other }: Hears): readonly Link[] {
    return members.flatMap(this.#membersOf).flatMap((to) => this.#membersOf(other).map((from) => ({ from, to })));
  }

  async #trafficOf(links: readonly Link[]): Promise<Start['traffic']> {
    const { faults } = this.#context.run;
    return new Map(await Promise.all(links.map(async (link) => [keyOf(link), await faults.traffic([link])] as const)));
  }

  async #write({ count, to, isAlone, withinMs }: Extract<Action, { type: 'writes' }>): Promise<Result<string, string>> {
    const { clock, interrupted } = this.#context;
    const endMs = clock.monotonicMs() + (withinMs ?? sendMs);
    let [left, problem] = [count, 'nobody leads'];
    do {
      const member =
        to === 'leader' && !this.#names.has(to) ? newestLeader(await this.standings()) : this.#membersOf(to)[0];
      if (member !== undefined) {
        const written = await this.#send(member, left, { isBurst: withinMs === null, isAlone }, endMs);
        if (!written.ok) return written;
        left -= written.value?.acknowledged ?? 0;
        if (left === 0) return ok(`${member} acknowledged ${counted(count, 'write')}`);
        if (withinMs === null && written.value === null) return ok(`${member} left writes without a response`);
        problem = `${member} has acknowledged ${count - left} of ${counted(count, 'write')} (${written.value?.error ?? 'no response'})`;
      }
      await pause(writeRetryMs, interrupted, clock);
    } while (withinMs !== null && clock.monotonicMs() < endMs && !interrupted.aborted);
    return err(problem);
  }

  /** Resolves to null if some writes still wait at `endMs`. They go on until `endWrites`. */
  async #send(
    member: string,
    count: number,
    options: Omit<WriteOptions, 'signal'>,
    endMs: number,
  ): Promise<Result<Written | null, string>> {
    const { clock, interrupted } = this.#context;
    const sent = this.#writer.sendWrites(member, count, { ...options, signal: this.#writes.signal });
    if (sent === null) return err(`the load cannot write to ${member}`);
    const ended = new AbortController();
    const pending: Promise<Written> = sent.finally(() => {
      this.#pending.delete(pending);
      ended.abort();
    });
    this.#pending.add(pending);
    await pause(endMs - clock.monotonicMs(), AbortSignal.any([ended.signal, interrupted]), clock);
    return ok(ended.signal.aborted ? await pending : null);
  }
}

function keyOf({ from, to }: Link): string {
  return `${from}>${to}`;
}
