/** Carries out the policy's decision on each call of a test: the call goes to its server, to a replacement, or nowhere. */
import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import type { CallVerdict } from '../../../faults/proxy/tap/call-judge.ts';
import { type Participant, unrelayedCaller } from '../../../supervisor/participant.ts';
import type { Target } from '../../../supervisor/ports/quiet-check.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { isOfThisMachine } from '../../../supervisor/services/network.ts';
import { hasAddress, type Service } from '../../../supervisor/services/service.ts';
import type { OutsideCall } from '../../../supervisor/services/undeclared.ts';
import { openCalls } from '../../addresses/outside-calls.ts';
import type { CallerRole } from '../policy/policy.ts';
import type { Caller, Judgement } from '../servers/call-guard.ts';
import type { OutsideServer } from '../servers/named-servers.ts';
import { closedCall, missedCall, refusedCall, remedyOfMiss } from '../servers/refusals.ts';
import type { Replacement } from '../servers/replacements.ts';
import { entryAt } from './moved-ports.ts';
import type { Survey } from './survey.ts';

export interface RouterContext {
  processes(): readonly SupervisedProcess[];
  participants(): readonly Participant[];
  /** Returns the refusal of a call if `start` runs one of the test's entries at this port, or else null. */
  copyText(caller: string, port: number): string | null;
  services(): readonly Service[];
  /** Resolves when the run has the current result of `services`. */
  publishServices(): Promise<void>;
  /** A blocker ends the test. */
  report(item: Qualifier): void;
}

interface Route {
  readonly verdict: CallVerdict;
  /** False for a refusal, and where nothing listens yet, because a server of development may come up there. */
  readonly isFinal: boolean;
}

/** The caller of a replacement whose connection has not been found among those of the processes. */
const unknownProcess = 'a program of the test';
const refusal: Route = { verdict: { type: 'refuse' }, isFinal: false };
const finalRoute = (verdict: CallVerdict): Route => ({ verdict, isFinal: true });

export class CallRouter {
  readonly #survey: Survey;
  readonly #context: RouterContext;
  /** The final verdicts for programs without the tap, which keeps its own. */
  readonly #verdicts = new Map<string, CallVerdict>();

  constructor(survey: Survey, context: RouterContext) {
    [this.#survey, this.#context] = [survey, context];
  }

  /** Call this when the files have been read again. */
  forgetVerdicts(): void {
    this.#verdicts.clear();
  }

  /** `name` is null before the processes exist. */
  callerOf(name: string | null): Caller {
    const { processes, participants, copyText } = this.#context;
    const isProcess = name === null || name === unknownProcess || processes().some(({ spec }) => spec.name === name);
    return {
      role: isProcess ? 'process' : 'command',
      isOfRun: (address) => participants().some((one) => one.isService !== true && hasAddress(one, address)),
      hasDevelopmentCopyAt: (port) => name !== null && copyText(name, port) !== null,
    };
  }

  /** Decides where a call under the tap goes. It ends the test if the policy refuses the call. Never rejects. */
  async judgeTapped(caller: string, target: Target): Promise<CallVerdict> {
    const { verdict } = await this.#route(caller, target, async (replacement) => ({
      type: 'port',
      port: replacement.address.port,
      service: this.#survey.replacements.serviceOf(replacement),
    }));
    const moved = 'path' in target ? undefined : entryAt(this.#survey.entryMoves, target);
    if (moved === undefined) return verdict;
    const name = this.#context.services().find((one) => hasAddress(one, moved.to))?.name ?? moved.name;
    return { type: 'port', port: moved.to.port, service: name === caller ? null : name };
  }

  /** The same for a preloaded file, which asks before every connection. */
  async judgePreloaded(caller: string, target: Target): Promise<CallVerdict> {
    const key = JSON.stringify([caller, target]);
    const known = this.#verdicts.get(key);
    if (known !== undefined) return known;
    const { verdict, isFinal } = await this.#route(caller, target, async (replacement) => ({
      type: 'port',
      port: (await this.#survey.replacements.addressFor(replacement, caller)).port,
      service: null,
    }));
    if (isFinal) this.#verdicts.set(key, verdict);
    return verdict;
  }

  /** Call this for a connection that a process without the tap has open. It ends the test if that has gone to an outside server. */
  async judgeOpenCall({ caller, host, port }: OutsideCall): Promise<void> {
    const target = { host, port };
    const key = JSON.stringify([caller, target]);
    if (!(isLocalhost(host) || isOfThisMachine(host)) || this.#verdicts.get(key)?.type === 'direct') return;
    if (this.#survey.replacements.at(target) !== undefined) return;
    const { decision, ownership, server, kind } = await this.#survey.guard.judge(target, this.callerOf(caller));
    if (decision !== 'direct') this.#context.report(missedCall(caller, server, remedyOfMiss(server, kind)));
    else if (ownership !== 'absent') this.#verdicts.set(key, { type: 'direct' });
  }

  /** Judges a connection that the replacement at this port has accepted. */
  async judgeConnection(server: OutsideServer, role: CallerRole, port: number): Promise<Judgement> {
    const calls = role === 'command' ? null : await openCalls(this.#context.processes());
    const caller =
      calls === null ? unrelayedCaller : (calls.find((call) => call.port === port)?.caller ?? unknownProcess);
    return this.#judgeReplaced(caller, server);
  }

  async #route(
    caller: string,
    target: Target,
    toPort: (replacement: Replacement) => Promise<CallVerdict>,
  ): Promise<Route> {
    const { guard, replacements, closed, entryMoves } = this.#survey;
    const moved = 'path' in target ? undefined : entryAt(entryMoves, target);
    if (moved !== undefined) return finalRoute({ type: 'port', port: moved.to.port, service: null });
    try {
      if ('port' in target) await closed.beforeCall(target.port);
      let replacement = replacements.at(target);
      if (replacement?.kind === undefined) {
        const { decision, ownership, server, kind } = await (replacement === undefined
          ? guard.judge(target, this.callerOf(caller)).then((judgement) => this.#reported(caller, judgement))
          : this.#judgeReplaced(caller, replacement.server));
        if ('port' in target) closed.noteCall(target.port, ownership === 'absent');
        if (decision === 'direct')
          return { verdict: { type: 'direct' }, isFinal: 'port' in target && ownership !== 'absent' };
        if (decision !== 'private') return refusal;
        replacement ??= await replacements.open(server, kind);
        replacement.kind = kind;
        await this.#context.publishServices();
      }
      return finalRoute(
        'path' in target
          ? { type: 'path', path: await replacements.pathFor(replacement, caller) }
          : await toPort(replacement),
      );
    } catch {
      // The test is ending.
      return refusal;
    }
  }

  async #judgeReplaced(caller: string, server: OutsideServer): Promise<Judgement> {
    return this.#reported(caller, { ...(await this.#survey.guard.judgeServer(server, this.callerOf(caller))), server });
  }

  /** Names a call that is closed or refused. */
  #reported(caller: string, judgement: Judgement): Judgement {
    const { decision, server, ownership } = judgement;
    const { report, copyText } = this.#context;
    if (decision === 'closed') report(closedCall(caller, server));
    if (decision === 'refused') {
      const ofCopy = copyText(caller, server.address?.port ?? 0);
      report(
        ofCopy === null ? refusedCall(caller, server, ownership === 'start') : qualifier('reaches-development', ofCopy),
      );
    }
    return judgement;
  }
}
