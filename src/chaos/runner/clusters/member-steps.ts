/** Carries out the steps that are about single members of a Raft: `names`, a wait for a state, `writes` and `reads`. */

import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { listed } from '../../../base/text/english.ts';
import type { MemberReports } from '../../../faults/elections/contest.ts';
import { timerMax } from '../../../faults/elections/election.ts';
import type { Link } from '../../../faults/model/link-backend.ts';
import { namesOf, othersThan } from '../../../faults/model/link-resolver.ts';
import type { FaultCommand } from '../../../faults/table.ts';
import { withVotes } from '../../../supervisor/observe/cluster-progress.ts';
import { isMember, type ProcessFacts } from '../../../supervisor/observe/model.ts';
import { electorateAmong } from '../../../supervisor/participant.ts';
import type { StepResult } from '../../result/result.ts';
import { type MemberState, newestLeader, standingsText, type Unmet, unmetState } from '../../scenario/member-state.ts';
import { assignNames, type NamedRoles, type Names, withNames } from '../../scenario/names.ts';
import { type Action, pastSnapshot } from '../../scenario/scenario.ts';
import type { Task } from '../../scenario/schedule.ts';
import { nameableCluster } from '../../tested-clusters.ts';
import type { StepContext } from '../context/step-context.ts';
import { pause } from '../waits.ts';
import { Installs } from './installs.ts';
import { type MemberClient, MemberRequests } from './member-requests.ts';

export type MemberResult = Pick<StepResult, 'outcome' | 'detail' | 'observed' | 'isPartial' | 'unsentWrites'>;
export type MemberAction = Extract<Action, { type: 'names' | 'state' | 'writes' | 'reads' }>;

type Hears = Extract<MemberState, { type: 'hears' }>;
type MemberContext = Pick<StepContext, 'run' | 'clock' | 'interrupted' | 'lostMembers'>;

/** The scenario's keys `askDeposed` and `electionTimeout`. */
interface MemberOptions {
  readonly asksDeposed?: boolean;
  readonly electionTimeoutMs?: number;
}

/** What a wait compares with. */
interface Start {
  readonly standings: MemberReports;
  /** The counters of links, by `keyOf`. */
  readonly traffic: ReadonlyMap<string, number>;
}

const pollMinMs = 10;
/** With `electionTimeout`, slow members are polled only this often in each election timeout. */
const pollsPerTimeout = 100;
const askTimeoutMs = 300;

export class MemberSteps {
  /** The election timeout, once a sequence has measured it. */
  measuredElectionMs: number | null = null;
  readonly requests: MemberRequests;
  readonly #context: MemberContext;
  readonly #installs: Installs;
  #names: Names = new Map();
  #assignments = 0;
  readonly #givenElectionMs: number | null;
  /** For each wait that has not begun: the start of the step before the wait. */
  readonly #before = new WeakMap<MemberState, Start>();
  /** The leaders of each term that a step has reported. */
  readonly #told = new Map<number, Set<string>>();

  constructor(
    context: MemberContext,
    client: MemberClient,
    { asksDeposed = true, electionTimeoutMs }: MemberOptions = {},
  ) {
    this.#givenElectionMs = electionTimeoutMs ?? null;
    this.#context = context;
    this.#installs = new Installs(context.run);
    this.requests = new MemberRequests(context, client, {
      standings: () => this.standings(),
      whyHopeless: async (name) => (asksDeposed ? null : this.#deposition(name)),
      memberOf: async (name) =>
        name === 'leader' && !this.#names.has(name) ? newestLeader(await this.standings()) : this.#membersOf(name)[0],
    });
  }

  /** The election timeout: the measured timeout, or else the scenario's timeout. */
  get electionMs(): number | null {
    return this.measuredElectionMs ?? this.#givenElectionMs;
  }

  /** The voting members. Lint has made sure that there is a cluster. */
  get members(): readonly string[] {
    const { participants, observer } = this.#context.run;
    const cluster = nameableCluster(withVotes(participants, observer.observation()));
    return cluster.ok ? namesOf(electorateAmong(cluster.value).voters) : [];
  }

  /** The members that the steps have named so far. */
  get names(): Names {
    return this.#names;
  }

  /** Returns the commands for the members that the names in this command stand for. */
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

  /**
   * Call this before each step, with the task of the next step. Traffic and campaigns count from the start of the step
   * before a wait.
   */
  async prepareFor(next: Task | undefined): Promise<void> {
    if (next?.type !== 'state') return;
    const { state } = next;
    const traffic = await this.#trafficOf(state.type === 'hears' ? this.#linksOf(state) : []);
    this.#before.set(state, { standings: this.#known, traffic });
  }

  /** A state that is not reached makes the step inconclusive, because the steps after that step would prove nothing. */
  async carryOut(action: MemberAction): Promise<MemberResult & { readonly warning?: Qualifier }> {
    const done = await this.#do(action);
    if (!done.ok) return { outcome: 'inconclusive', detail: `not reached: ${done.error}` };
    const { observed: own = action.type === 'writes' ? done.value.detail : undefined } = done.value;
    const clauses = [...this.newLeaders(), ...(own === undefined ? [] : [own])];
    const warning = this.#warningFor(action);
    return {
      outcome: 'passed',
      ...done.value,
      ...(warning && { warning: qualifier('empty-check', warning) }),
      ...(clauses.length > 0 && { observed: clauses.join(', ') }),
    };
  }

  /** Returns why a step that has just passed cannot have done what it says, or undefined. */
  #warningFor(action: MemberAction): string | undefined {
    if (action.type === 'names') return undefined;
    if (action.type !== 'state') {
      const [member = ''] = this.#membersOf(action.to);
      if (action.withinMs !== null || !this.#inState('stopped').includes(member)) return undefined;
      return `${member} is down, so the ${action.type} cannot reach it (heal it first, or choose another member with to)`;
    }

    const { state } = action;
    if (state.type === 'installed' && !this.#installs.hasFollowed)
      return `this wait checks nothing, because installs are observed only after writes: ${pastSnapshot} (add that step)`;
    if (state.type !== 'hears') return undefined;

    const awaited = this.#linksOf(state).map(keyOf);
    const blocked = this.#context.run.faults
      .faults()
      .flatMap(({ links, isFlapping }) => (isFlapping ? [] : links))
      .find((link) => link.cut && link.messages === undefined && awaited.includes(keyOf(link)));
    if (blocked === undefined) return undefined;
    return `${blocked.from} has sent to ${blocked.to}, but that link is cut (heal it before this wait)`;
  }

  async #do(action: MemberAction): Promise<Result<Omit<MemberResult, 'outcome'>, string>> {
    if (action.type === 'reads') return this.requests.read(action);
    if (action.type === 'writes') {
      if (action.count === pastSnapshot) this.#installs.follow(this.members, this.requests.signal);
      return this.requests.write(action);
    }
    if (action.type === 'names') return detailed(await this.#assign(action.roles, action.withinMs));
    const { state, withinMs } = action;
    return state.type === 'installed'
      ? this.#awaitInstall(state.members.flatMap(this.#membersOf), withinMs)
      : detailed(await this.#awaitState(state, withinMs));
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
    const pollMs = Math.max(pollMinMs, (this.#givenElectionMs === null ? 0 : (this.electionMs ?? 0)) / pollsPerTimeout);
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

  /**
   * Waits until each member has sent something to the leader. A member that has a role may not have reconnected yet.
   */
  async untilConnected(withinMs: number): Promise<Result<unknown, string>> {
    const leader = newestLeader(await this.standings());
    if (leader === undefined) return ok(undefined);
    const others = this.members.filter((name) => name !== leader);
    return this.#awaitTraffic(
      others.map((from) => ({ from, to: leader })),
      withinMs,
    );
  }

  /**
   * Resolves to a clause if this name stands for a member that a step has seen leading, and another member leads a
   * higher term now. Otherwise null, as for a member of etcd that is read without having been elected.
   */
  async #deposition(name: string): Promise<string | null> {
    const [member = ''] = this.#membersOf(name);
    const standings = await this.standings();
    const ledTerms = [...this.#told].flatMap(([term, leaders]) => (leaders.has(member) ? term : []));
    const leader = newestLeader(standings);
    if (leader === undefined || leader === member || ledTerms.length === 0) return null;

    const term = standings.get(leader)?.term ?? 0;
    return term > Math.max(...ledTerms) ? `${leader} leads term ${term}` : null;
  }

  get #known(): MemberReports {
    const { members } = this;
    const processes = this.#context.run.observer.observation().processes.filter(isMember);
    return new Map(processes.flatMap(({ name, member }) => (members.includes(name) ? [[name, member] as const] : [])));
  }

  #inState(wanted: ProcessFacts['state']): readonly string[] {
    const { processes } = this.#context.run.observer.observation();
    return processes.flatMap(({ name, state }) => (state === wanted ? name : []));
  }

  readonly #membersOf = (name: string): readonly string[] => this.#names.get(name) ?? [name];

  /** Each call starts with another follower, because it may matter which of two members dials the other. */
  async #assign(roles: NamedRoles, withinMs: number): Promise<Result<string, string>> {
    const turn = this.#assignments++;
    const witnesses = namesOf(this.#context.run.participants.filter(({ memberKind }) => memberKind === 'witness'));
    let names: Names = new Map();
    const reached = await this.until(withinMs, async (standings) => {
      const paused = this.#inState('paused');
      const awake = new Map([...standings].filter(([name]) => !paused.includes(name)));
      const followers = [...awake].flatMap(([name, { role }]) => (role === 'follower' ? name : []));
      // Or a witness could get the name of a member that has to lead.
      if (witnesses.length > 0 && standings.values().some(({ role }) => role?.endsWith('candidate')))
        return { text: 'an election is in progress', isFinal: false };
      const electable = followers.filter((name) => !witnesses.includes(name));
      const rotated = [
        ...electable.flatMap((_, at) => electable[(at + turn) % electable.length] ?? []),
        ...othersThan(electable, followers),
      ];
      const assigned = assignNames(roles, standings.size, newestLeader(awake), rotated);
      if (!assigned.ok)
        return {
          text: `${assigned.error}: ${standingsText([...standings.keys()], standings, paused)}`,
          isFinal: false,
        };
      names = assigned.value;
      return null;
    });
    if (!reached.ok) return reached;
    this.#names = new Map([...this.#names, ...names]);
    return ok([...names].map(([name, members]) => `${name} is ${listed(members, 'and')}`).join(', '));
  }

  async #awaitState(
    state: Exclude<MemberState, { type: 'installed' }>,
    withinMs: number,
  ): Promise<Result<string, string>> {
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
      if (members.every((name) => this.#context.lostMembers.includes(name)) && state.type === 'role')
        return { text: `${listed(members, 'and')} crashed`, isFinal: true };
      const isStalled = clock.monotonicMs() > stalledMs && termsOf(standings) === firstTerms;
      const unseenCandidates = hidden.filter((name) => standings.get(name)?.term !== earlier.get(name)?.term);
      return unmetState(state, standings, this.#membersOf, { isStalled, unseenCandidates }, this.#inState('paused'));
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

  /** Passes at once if installs cannot be observed, and then does not claim an install. */
  async #awaitInstall(
    members: readonly string[],
    withinMs: number,
  ): Promise<Result<Omit<MemberResult, 'outcome'>, string>> {
    const reached = await this.until(withinMs, async () => {
      const missing = members.find((name) => this.#installs.isLoggedBy(name) && !this.#installs.has(name));
      const text = `no line of ${missing} has matched the pattern installed since the step with ${pastSnapshot}`;
      return missing === undefined ? null : { text, isFinal: false };
    });
    if (!reached.ok) return reached;
    if (!members.every((name) => this.#installs.has(name))) return ok({ detail: 'this was not observed' });
    const detail = `${listed(members, 'and')} installed a snapshot`;
    return ok({ detail, observed: detail });
  }
}

function detailed(done: Result<string, string>): Result<{ readonly detail: string }, string> {
  return done.ok ? ok({ detail: done.value }) : done;
}

function keyOf({ from, to }: Link): string {
  return `${from}>${to}`;
}
