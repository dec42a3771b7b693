/**
 * Watches one member of a cluster that `clusterctl.yaml` declares: asks the member for its role again and again, or
 * reads the role from its log.
 */
import { pause } from '../../base/async/pause.ts';
import { type Membership, processVariable, type RoleQuery, reportsCommit } from '../config/clusters.ts';
import type { ProcessSpec } from '../process/spec.ts';
import { unknownMember } from './member-facts.ts';
import type { MemberSource, SourceListener } from './member-source.ts';
import type { MemberFacts } from './model.ts';
import { answerReader, lineReader, type ReportedRole } from './role-answers.ts';

export interface DeclaredListener extends SourceListener {
  /** The member does not answer any more, so what the member has said does not count. */
  onSilent(): void;
}

/** A member has no role after this many failed attempts in a row. A single failure may be a coincidence. */
const failuresUntilSilent = 2;
/**
 * A role in a log holds until the next line says otherwise. The role is repeated at this interval, as if the member had
 * been asked.
 */
const repeatMs = 250;
/** How long a line may take from the change that it reports to the supervisor. */
const lineLagMs = 500;

const unknownRole: ReportedRole = { role: null, term: null, problem: null };

export class DeclaredMember implements MemberSource {
  readonly links = new Map();
  readonly membership: Membership;
  /** From the member's last response, if no pattern has matched the response. See `ReportedRole`. */
  unmatched: string | undefined;
  readonly #name: string;
  readonly #listener: DeclaredListener;
  readonly #readLines: ReturnType<typeof lineReader> | null;
  #facts: MemberFacts;
  /** Whether the member leads with the term of its candidacy, because its log line had none. */
  #isTermUnconfirmed = false;
  /** Null while the process does not run. */
  #spec: ProcessSpec | null = null;
  /** Aborted when the process ends or is suspended. */
  #awake = new AbortController();
  /** Ends the pause before the next request, whose end `#answered` reports. */
  #wanted = new AbortController();
  #answered = Promise.withResolvers<void>();

  constructor(name: string, membership: Membership, listener: DeclaredListener) {
    const { cluster, question, patterns } = membership;
    this.membership = membership;
    this.#name = name;
    this.#listener = listener;
    this.#readLines = question === null ? lineReader(patterns) : null;
    this.#facts = {
      ...unknownMember('').facts,
      memberId: name,
      clusterId: cluster,
      source: question?.type ?? 'log',
      ...(reportsCommit(question?.commitPath, patterns) && { hasCommit: true }),
    };
  }

  get facts(): MemberFacts {
    return this.#facts;
  }

  started(spec: ProcessSpec): void {
    this.#spec = spec;
    // A process that has logged nothing has not claimed to lead.
    this.#note(this.#readLines === null ? unknownRole : { ...unknownRole, role: 'follower' });
    this.setPaused(false);
  }

  exited(): void {
    this.#spec = null;
    this.#awake.abort();
    this.#note({ ...unknownRole, term: this.#facts.term });
  }

  setPaused(isPaused: boolean): void {
    this.#awake.abort();
    if (isPaused || this.#spec === null) return;
    this.#awake = new AbortController();
    const { signal } = this.#awake;
    const { question } = this.membership;
    void (question === null ? this.#keepRepeating(signal) : this.#keepAsking(question, this.#spec, signal));
  }

  /**
   * Resolves when a request that begins after this call has ended. Never resolves if the process ends or is suspended
   * first.
   */
  async askNow(): Promise<void> {
    if (this.membership.question === null || this.#awake.signal.aborted) return;
    this.#wanted.abort();
    await this.#answered.promise;
  }

  readLog(block: Buffer): void {
    if (this.#readLines === null || this.#spec === null) return;
    for (const reading of this.#readLines(block.toString('utf8').split(/\r?\n/).slice(0, -1))) {
      if (!reading.ok) {
        this.#fallSilent(reading.error);
        continue;
      }
      const { role, term, commit = this.#facts.raftIndex } = reading.value;
      // A line without a term leaves a member in the term that it had, which for a leader must be the term of its
      // candidacy.
      const keepsTerm = role !== 'leader' || this.#facts.role === 'candidate' || this.#facts.role === 'leader';
      this.#isTermUnconfirmed = role === 'leader' && term === null && keepsTerm && this.#facts.term !== null;
      this.#note({ ...reading.value, commit, term: term ?? (keepsTerm ? this.#facts.term : null) });
      if (!this.#awake.signal.aborted) this.#sample(Number.NEGATIVE_INFINITY, reading.value);
    }
  }

  /**
   * Ends this member's claim or candidacy if no log line would, and if another member has since come to lead: in a
   * later term, or without terms at a later time.
   */
  yieldTo(leader: MemberFacts): void {
    const { role, term, raftIndex: commit, updatedMs } = this.#facts;
    if (this.#readLines === null || this.membership.patterns.follower !== null || leader === this.#facts) return;
    if (role !== 'leader' && role !== 'candidate') return;
    const isLater =
      term === null || leader.term === null
        ? leader.updatedMs > updatedMs
        : leader.term > term || (leader.term === term && role === 'candidate');
    if (!isLater) return;
    this.#note({ ...unknownRole, role: 'follower', term, commit });
    if (!this.#awake.signal.aborted) this.#sample(Number.NEGATIVE_INFINITY);
  }

  async #keepAsking(
    question: RoleQuery,
    { cwd, env, readyEnv, checkLauncher }: ProcessSpec,
    signal: AbortSignal,
  ): Promise<void> {
    signal.addEventListener('abort', () => this.#wanted.abort());
    const { askRole } = await import('./ask-role.ts');
    const read = answerReader(question, this.membership.patterns);
    const environment = { cwd, env: { ...env, ...readyEnv, [processVariable]: this.#name }, launcher: checkLauncher };
    let failures = 0;
    while (!signal.aborted) {
      const [askedMs, indexAskedMs, answered] = [performance.now(), Date.now(), this.#answered];
      [this.#wanted, this.#answered] = [new AbortController(), Promise.withResolvers<void>()];
      const answer = await askRole(question, environment, signal);
      if (signal.aborted) return;
      const reading = answer.ok ? read(answer.value) : answer;
      failures = reading.ok ? 0 : failures + 1;
      this.unmatched = reading.ok ? reading.value.unmatched : undefined;
      if (reading.ok) {
        this.#note(reading.value, this.#facts.hasCommit && indexAskedMs);
        this.#sample(askedMs, reading.value);
      } else if (failures >= failuresUntilSilent) this.#fallSilent(reading.error);
      answered.resolve();
      await pause(question.intervalMs, this.#wanted.signal);
    }
  }

  async #keepRepeating(signal: AbortSignal): Promise<void> {
    // The pipes have been read since the round before, however long this thread was busy.
    let readMs = Number.NEGATIVE_INFINITY;
    for (await pause(repeatMs, signal); !signal.aborted; await pause(repeatMs, signal)) {
      if (this.#facts.role !== null) this.#sample(readMs - lineLagMs);
      readMs = performance.now();
    }
  }

  #fallSilent(problem: string): void {
    this.#note({ ...unknownRole, problem });
    this.#listener.onSilent();
  }

  #note({ role, term, commit: raftIndex = null, problem: clientError }: ReportedRole, indexAskedMs?: number): void {
    const facts = this.#facts;
    const isSame = facts.role === role && facts.term === term && facts.raftIndex === raftIndex;
    if (isSame && facts.clientError === clientError && facts.indexAskedMs === indexAskedMs) return;
    const leader = role === 'leader' ? this.#name : null;
    this.#facts = { ...facts, role, term, raftIndex, indexAskedMs, leader, clientError, updatedMs: Date.now() };
    this.#listener.onFacts();
  }

  /** A candidate counts only with a term that it has just `reported` itself. */
  #sample(askedMs: number, reported?: ReportedRole): void {
    const { role, term } = this.#facts;
    const { cluster } = this.membership;
    const heardMs = performance.now();
    const campaigns = reported?.role === 'candidate' && reported.term !== null;
    this.#listener.onSample({
      process: this.#name,
      cluster,
      leads: role === 'leader',
      campaigns,
      term,
      ...(role === 'leader' && this.#isTermUnconfirmed && { isTermUnconfirmed: true }),
      askedMs,
      heardMs,
    });
  }
}
