/**
 * Carries out faults on members that run elsewhere, by the user's commands. An exit code of 0 proves nothing: a fault
 * counts once the members have shown its effect, and a heal once its member is back.
 */

import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import type { MemberStatus } from '../../etcd/member-status.ts';
import type { RemoteMember } from '../../supervisor/observe/remote-member.ts';
import type { Plan } from '../model/kind.ts';
import { type Outcome, type Steps, success } from '../model/tools.ts';
import { type FaultPlan, withTimes } from '../planning/plan.ts';
import { type FaultCommands, type FaultLines, remoteProblem } from './commands.ts';
import { FaultShell } from './shell.ts';

const askMs = 1_000;
/** Short enough to see a member that is down only for a restart. */
const pollMs = 25;
/** Upper bounds for an election, and for all members to learn its winner. */
const electionMs = 5_000;
const newsMs = 250;
/** A member that is silent for less than this may only be slow. */
const silenceMs = 5_000;

const returnPollMs = 250;
/** Under these faults, a member must not respond. */
const silencingTypes: readonly string[] = ['kill', 'stop', 'pause'];

/** These replace the texts that speak of signals. */
const actions: Readonly<Record<string, string>> = { kill: 'killed', pause: 'paused' };

export class RemoteFaults {
  /** A sentence for each member that has responded again before its fault was healed. */
  readonly returns: string[] = [];
  readonly #members: readonly RemoteMember[];
  readonly #commands: FaultCommands;
  readonly #cwd: string;
  readonly #faults = new Set<RemoteFault>();

  /** The commands run in `cwd`. */
  constructor(members: readonly RemoteMember[], commands: FaultCommands, cwd: string) {
    this.#members = members;
    this.#commands = commands;
    this.#cwd = cwd;
  }

  /** Returns a sentence for each fault that may still have its effect, with the command that heals it. */
  get unhealed(): readonly string[] {
    return [...this.#faults].flatMap(({ unhealed }) => unhealed ?? []);
  }

  /** Returns the plan as commands carry it out, or as it is if it hits no member of the cluster. */
  adopt(plan: FaultPlan): Result<FaultPlan, string> {
    const { command, targets, links = [] } = plan;
    const hit = [...targets, ...links.map(({ from }) => from)];
    if (!this.#members.some(({ spec }) => hit.includes(spec.name))) return ok(plan);
    const problem = remoteProblem(command, this.#commands);
    if (problem !== null) return err(problem);
    const action = actions[command.type];
    const text = action === undefined ? plan.text : withTimes(`${plan.process} is ${action}`, command);
    return ok({ ...plan, text, isRemote: true });
  }

  steps({ command: { type }, targets: [name] }: Pick<Plan, 'command' | 'targets'>): Steps {
    const member = this.#members.find(({ spec }) => spec.name === name);
    const lines = this.#commands.kinds.get(type);
    if (member === undefined || lines === undefined) throw new Error(`${type} ${name} has not been adopted`);
    const others = this.#members.filter((other) => other !== member);
    const fault = new RemoteFault({ type, member, others, lines, withinMs: this.#commands.withinMs, cwd: this.#cwd });
    this.#faults.add(fault);
    const healing = new AbortController();
    let watched = Promise.resolve();
    return {
      begin: async (signal) => {
        const begun = await fault.begin(signal);
        if (begun.ok) watched = this.#noteReturn(type, member, AbortSignal.any([signal, healing.signal]));
        return begun;
      },
      end: async () => {
        healing.abort();
        await watched;
        const healed = await fault.heal();
        if (healed.ok) this.#faults.delete(fault);
        return healed;
      },
    };
  }

  /** Asks a member that should be silent until `signal` aborts. A service manager may start it again by itself. */
  async #noteReturn(type: string, member: RemoteMember, signal: AbortSignal): Promise<void> {
    if (!silencingTypes.includes(type)) return;
    const aborted = once(signal, 'abort').then(() => null);
    for (await pause(returnPollMs, signal); !signal.aborted; await pause(returnPollMs, signal)) {
      const answer = await Promise.race([member.ask(askMs), aborted]);
      if (answer?.ok !== true) continue;
      const advice = 'make the command keep the member down, for example by stopping its service manager';
      this.returns.push(`${member.spec.name} came back by itself before its ${type} was healed: ${advice}`);
      return;
    }
  }
}

interface Task {
  readonly type: string;
  readonly member: RemoteMember;
  readonly others: readonly RemoteMember[];
  readonly lines: FaultLines;
  readonly withinMs: number;
  readonly cwd: string;
}

class RemoteFault {
  readonly #task: Task;
  readonly #shell: FaultShell;
  readonly #name: string;
  /** `tried`: the command has failed, perhaps halfway. `undone`: the heal has run, but the member is not back yet. */
  #stage: 'harmless' | 'tried' | 'done' | 'undone' = 'harmless';
  /** Since when the member has not responded, and has known no leader, on the monotonic clock. */
  #silentMs: number | null = null;
  #leaderlessMs: number | null = null;

  constructor(task: Task) {
    this.#task = task;
    this.#name = task.member.spec.name;
    this.#shell = new FaultShell(task.cwd, variablesOf(task.member), task.withinMs);
  }

  get unhealed(): string | null {
    const { type, member, lines } = this.#task;
    if (this.#stage === 'harmless' || lines.heal === undefined) return null;
    const variables = Object.entries(variablesOf(member)).map(([name, value]) => `${name}=${shellWord(value)}`);
    return `${type} ${this.#name} is not healed; to heal it, run: ${variables.join(' ')} sh -c ${shellWord(lines.heal)}`;
  }

  async begin(signal: AbortSignal): Promise<Outcome> {
    const { type, lines, withinMs } = this.#task;
    const before = await this.#before();
    if (!before.ok) return err(`no effect could be observed: ${before.error}`);
    if (signal.aborted) return success;
    this.#stage = 'tried';
    if (lines.heal !== undefined) this.#shell.postGuard(lines.heal);
    // The member may be back before the command returns.
    let hasShown = false;
    const look = async () => {
      hasShown ||= (await this.#isGone()) || (type === 'partition' && (await this.#isCutOff()));
    };
    const exited = new AbortController();
    const [ran] = await Promise.all([
      this.#shell.run(lines.run).finally(() => exited.abort()),
      this.#until(() => look().then(() => (hasShown ? success : err(''))), exited.signal),
    ]);
    if (!ran.ok) return err(`the command for ${type} ${ran.error}`);
    this.#stage = 'done';
    const shown = await this.#until(async () => {
      if (!hasShown) await look();
      if (hasShown) return this.#deposed(before.value);
      return err(`${this.#name} still ${type === 'partition' ? 'knows a leader' : 'answers'}`);
    }, signal);
    if (shown.ok || signal.aborted) return success;
    return err(`the command for ${type} exited with 0, but had no effect within ${withinMs / 1000} s: ${shown.error}`);
  }

  /** Can be repeated if it fails. */
  async heal(): Promise<Outcome> {
    const { type, lines, withinMs } = this.#task;
    if (this.#stage === 'harmless') return success;
    if (this.#stage !== 'undone' && lines.heal !== undefined) {
      const ran = await this.#shell.run(lines.heal);
      // If the fault's command has failed, the heal often fails too. That is harmless if the member is back.
      const isNeedless = !ran.ok && this.#stage === 'tried' && (await this.#isBack()).ok;
      if (!ran.ok && !isNeedless) return err(`the command that heals ${type} ${ran.error}`);
    }
    this.#stage = 'undone';
    this.#shell.dismissGuard();
    const back = await this.#until(() => this.#isBack(), new AbortController().signal);
    if (back.ok) this.#stage = 'harmless';
    return back.ok ? back : err(`${this.#name} is not back ${withinMs / 1000} s after ${type}: ${back.error}`);
  }

  /** Resolves to the status of the member, unless it looks as if it had the fault already. */
  async #before(): Promise<Result<MemberStatus, string>> {
    const { type, member } = this.#task;
    const timeoutMs = Math.min(silenceMs, this.#task.withinMs);
    const answer = await pollUntil(() => member.ask(askMs), { timeoutMs, pause: () => sleep(newsMs) });
    if (!answer.ok) return err(`${this.#name} does not answer: ${answer.error.text}`);
    return type === 'partition' && answer.value.leader === '0' ? err(`${this.#name} knows no leader`) : answer;
  }

  /** Resolves to whether the member refuses connections, or has been silent for longer than load explains. */
  async #isGone(): Promise<boolean> {
    const { member } = this.#task;
    const askedMs = performance.now();
    const answer = await member.ask(askMs);
    this.#silentMs = answer.ok ? null : (this.#silentMs ?? askedMs);
    if (answer.ok || !member.isSilent) return false;
    return answer.error.type === 'unreachable' || performance.now() - (this.#silentMs ?? askedMs) > silenceMs;
  }

  /** Whether the member knows no leader although others do, or for longer than an election explains. */
  async #isCutOff(): Promise<boolean> {
    const { member } = this.#task;
    const nowMs = performance.now();
    this.#leaderlessMs = member.last?.leader === '0' ? (this.#leaderlessMs ?? nowMs) : null;
    if (this.#leaderlessMs === null) return false;
    if (nowMs - this.#leaderlessMs > electionMs) return true;
    const isLed = (await this.#otherWho(({ leader }) => leader !== '0' && leader !== member.id)) !== null;
    // It may be about to hear of a leader that is new.
    if (isLed) await sleep(newsMs);
    const again = await member.ask(askMs);
    return isLed && again.ok && again.value.leader === '0';
  }

  /** Fails while others follow the member as before. Then only our way to it has been hit. */
  async #deposed({ memberId, leader, term }: MemberStatus): Promise<Outcome> {
    const follower =
      leader === memberId ? await this.#otherWho((status) => status.leader === leader && status.term === term) : null;
    return follower === null ? success : err(`${follower} still follows ${this.#name}`);
  }

  /** Succeeds if the member responds, and knows a leader if the others do. */
  async #isBack(): Promise<Outcome> {
    const answer = await this.#task.member.ask(askMs);
    if (!answer.ok) return err(answer.error.text);
    const led = answer.value.leader === '0' ? await this.#otherWho((status) => status.leader !== '0') : null;
    return led === null ? success : err(`it knows no leader, although ${led} does`);
  }

  /** Resolves to the name of another member whose status matches, or to null. */
  async #otherWho(matches: (status: MemberStatus) => boolean): Promise<string | null> {
    const { others } = this.#task;
    await Promise.all(others.map((other) => other.ask(askMs)));
    return others.find(({ last }) => last !== null && matches(last))?.spec.name ?? null;
  }

  #until(poll: () => Promise<Outcome>, signal: AbortSignal): Promise<Outcome> {
    return pollUntil(poll, { timeoutMs: this.#task.withinMs, pause: () => pause(pollMs, signal), signal });
  }
}

/** All of these are plain words, so they stay text even if a command passes them on to another shell, as ssh does. */
function variablesOf({ id, spec: { etcdName = id, endpoint } }: RemoteMember): Record<string, string> {
  const host = new URL(endpoint.url).hostname.replace(/^\[|\]$/g, '');
  return { MEMBER: etcdName, MEMBER_ID: id, MEMBER_HOST: host, MEMBER_URL: endpoint.url };
}
