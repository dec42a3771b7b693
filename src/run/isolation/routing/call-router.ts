/** Says where each call of a guarded test goes: to its server, to a stand-in, or nowhere. `call-guard.ts` gathers the facts. */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Qualifier, qualifier } from '../../../base/qualifier.ts';
import type { CallVerdict } from '../../../faults/proxy/tap/call-judge.ts';
import { realPath } from '../../../supervisor/control/path.ts';
import type { Address, Participant } from '../../../supervisor/participant.ts';
import type { Target } from '../../../supervisor/ports/quiet-check.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import { isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { isOfThisMachine } from '../../../supervisor/services/network.ts';
import { hasAddress, type Service } from '../../../supervisor/services/service.ts';
import type { OutsideCall } from '../../../supervisor/services/undeclared.ts';
import { openCalls } from '../../addresses/outside-calls.ts';
import { missedCall, refusedCall, remedyOfMiss } from '../servers/refusals.ts';
import type { StandIns } from '../servers/stand-ins.ts';
import type { Substitute, SubstituteContext } from '../servers/substitutes.ts';
import type { Judgement } from './call-guard.ts';
import type { EntryMove } from './moved-ports.ts';
import type { Replacements } from './replacements.ts';

/** The run of the test, which exists only after the variables of its processes. */
export interface GuardedRun {
  processes(): readonly SupervisedProcess[];
  participants(): readonly Participant[];
  /** Returns the refusal of a call if `start` runs one of the test's entries at this port, or else null. */
  copyText(caller: string, port: number): string | null;
  /** Resolves when the run has the current result of `services`. */
  publishServices(): Promise<void>;
  /** Has a folder removed even if this process is killed. */
  ownFolder(folder: string): void;
}

export interface RouterContext {
  readonly standIns: StandIns;
  /** Null unless the test is guarded. */
  replacements(): Replacements | null;
  run(): GuardedRun | null;
  /** Whether the processes run under the tap. */
  isTapped(): boolean;
  /** Returns the move of the test's entry whose command names this address. */
  entryAt(address: Address): EntryMove | undefined;
  services(): readonly Service[];
  /** A blocker ends the test. */
  report(item: Qualifier): void;
}

interface Route {
  readonly verdict: CallVerdict;
  /** False for a refusal, and where nothing listens yet, because a server of development may come up there. */
  readonly isFinal: boolean;
}

/** The caller of a stand-in whose connection has not been found among those of the processes. */
const unknownProcess = 'a program of the test';
const refusal: Route = { verdict: { type: 'refuse' }, isFinal: false };
const finalRoute = (verdict: CallVerdict): Route => ({ verdict, isFinal: true });

export class CallRouter {
  readonly #context: RouterContext;
  /** The final verdicts for programs without the tap, which keeps its own. */
  readonly #verdicts = new Map<string, CallVerdict>();

  constructor(context: RouterContext) {
    this.#context = context;
  }

  /** Call this when the files have been read again. */
  forgetVerdicts(): void {
    this.#verdicts.clear();
  }

  /** Whether only a look at its connections can show that a process has reached an outside server. */
  get needsWatch(): boolean {
    return this.#context.replacements() !== null && !this.#context.isTapped();
  }

  /** Decides where a call goes. It ends the test if it refuses the call for a running server. Never rejects. */
  async judgeCall(caller: string, target: Target): Promise<CallVerdict> {
    return (await this.#route(caller, target)).verdict;
  }

  /** Like `judgeCall`, for a preloaded file, which asks before every connection. */
  async judgePreloaded(caller: string, target: Target): Promise<CallVerdict> {
    const key = JSON.stringify([caller, target]);
    const known = this.#verdicts.get(key);
    if (known !== undefined) return known;
    const { verdict, isFinal } = await this.#route(caller, target);
    if (isFinal) this.#verdicts.set(key, verdict);
    return verdict;
  }

  /** Call this for a connection that a process has open. It ends the test if that has gone to an outside server. */
  async judgeOpenCall({ caller, host, port }: OutsideCall): Promise<void> {
    const target = { host, port };
    const isLocal = isLocalhost(host) || isOfThisMachine(host);
    if (!this.needsWatch || !isLocal || this.#standInAt(target) !== undefined) return;
    const key = JSON.stringify([caller, target]);
    const judgement = this.#verdicts.get(key)?.type === 'direct' ? null : await this.#judge(caller, target);
    if (judgement === null || judgement.decision === 'direct') {
      if (judgement?.ownership !== 'absent') this.#verdicts.set(key, { type: 'direct' });
      return;
    }
    const { server, kind } = judgement;
    this.#context.report(missedCall(caller, server, remedyOfMiss(server, kind)));
  }

  /** Judges a connection that a stand-in has accepted. */
  async judgeConnection({ server, address }: Substitute): ReturnType<SubstituteContext['judge']> {
    const calls = await openCalls(this.#context.run()?.processes() ?? []);
    const caller = calls.find(({ port }) => port === address.port)?.caller ?? unknownProcess;
    const judgement = await this.#judge(caller, server.address ?? { path: realPath(server.sockets[0] ?? '') });
    if (judgement?.decision === 'refused') this.#refuse(caller, { ...judgement, server });
    if (judgement === null || judgement.decision === 'direct') return 'direct';
    return judgement.decision === 'private' ? (judgement.kind ?? null) : null;
  }

  async #route(caller: string, target: Target): Promise<Route> {
    const context = this.#context;
    const substitutes = context.replacements()?.substitutes;
    if (substitutes === undefined) return finalRoute({ type: 'direct' });
    const moved = 'path' in target ? undefined : context.entryAt(target);
    if (moved !== undefined) {
      const name = context.services().find((one) => hasAddress(one, moved.to))?.name ?? moved.name;
      const service = context.isTapped() && name !== caller ? name : null;
      return finalRoute({ type: 'port', port: moved.to.port, service });
    }
    try {
      let substitute = this.#standInAt(target);
      if (substitute === undefined) {
        const judgement = await this.#judge(caller, target);
        if (judgement === null || judgement.decision === 'direct')
          return { verdict: { type: 'direct' }, isFinal: !('path' in target) && judgement?.ownership !== 'absent' };
        if (judgement.decision === 'refused') this.#refuse(caller, judgement);
        if (judgement.decision !== 'private') return refusal;
        const count = substitutes.all.length;
        substitute = await substitutes.open(judgement.server, judgement.kind);
        if (substitutes.all.length > count) await context.run()?.publishServices();
      }
      if ('path' in target) return finalRoute({ type: 'path', path: await substitutes.pathFor(substitute, caller) });
      if (context.isTapped())
        return finalRoute({ type: 'port', port: substitute.address.port, service: substitutes.serviceOf(substitute) });
      return finalRoute({ type: 'port', port: (await substitutes.addressFor(substitute, caller)).port, service: null });
    } catch {
      // The test is ending.
      return refusal;
    }
  }

  /** A client with a fixed folder for its socket and our port looks for a socket that does not exist. */
  #standInAt(target: Target): Substitute | undefined {
    const substitutes = this.#context.replacements()?.substitutes.all ?? [];
    return substitutes.find(({ address, kind }) =>
      'path' in target
        ? kind?.portOfSocket(target.path) === address.port && !existsSync(target.path)
        : target.port === address.port && isLocalhost(target.host),
    );
  }

  /** Resolves to null for an address of the run, which includes the members of a cluster that runs elsewhere. */
  async #judge(caller: string, target: Target): Promise<Judgement | null> {
    const [run, replacements] = [this.#context.run(), this.#context.replacements()];
    const isOfRun =
      'path' in target
        ? dirname(target.path) === this.#context.standIns.createdFolder
        : run?.participants().some((participant) => participant.isService !== true && hasAddress(participant, target));
    if (isOfRun === true || replacements === null) return null;
    return replacements.guard.judge(target, {
      isCommand: run?.processes().some(({ spec }) => spec.name === caller) === false && caller !== unknownProcess,
      hasDevelopmentCopyAt: (port) => run?.copyText(caller, port) != null,
    });
  }

  #refuse(caller: string, { server, ownership }: Judgement): void {
    const port = server.address?.port;
    const ofCopy = port === undefined ? null : (this.#context.run()?.copyText(caller, port) ?? null);
    this.#context.report(
      ofCopy === null ? refusedCall(caller, server, ownership === 'start') : qualifier('reaches-development', ofCopy),
    );
  }
}
