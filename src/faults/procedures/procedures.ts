/** Carries out the faults that take several steps, and undoes them. */
import { unreachable } from '../../base/assert.ts';
import { messageOf } from '../../base/thrown.ts';
import type { Procedure } from '../effects.ts';
import { Alarm, disarmAll } from './alarm.ts';
import { Damaging } from './damage.ts';
import { Elections } from './elections.ts';
import { Limiting, SoftLimits } from './limit.ts';
import { Compaction, Defragmentation, RollingRestart } from './maintenance.ts';
import { Outdating } from './outdate.ts';
import { Removal } from './remove.ts';
import { Replacement } from './replace.ts';
import type { ProcedureTools, Steps } from './steps.ts';
import { Throttling } from './throttle.ts';

interface Running {
  readonly steps: Steps;
  readonly over: AbortController;
  readonly done: Promise<string | null>;
  /** Null unless it is being undone. */
  ending: Promise<string | null> | null;
}

/** How long a run that is closing waits for a cluster that has no quorum. */
const closingMs = 3_000;

export class Procedures {
  readonly #tools: ProcedureTools;
  readonly #limits = new SoftLimits();
  readonly #running = new Map<Procedure, Running>();
  readonly #closing = { begun: new AbortController(), over: new AbortController() };

  constructor(tools: ProcedureTools) {
    this.#tools = tools;
  }

  /** Must be called before the faults are healed because the run is ending. What is being undone then gives up soon. Safe to repeat. */
  close(): void {
    const { begun, over } = this.#closing;
    if (begun.signal.aborted) return;
    begun.abort();
    setTimeout(() => over.abort(), closingMs).unref();
  }

  disarm(name: string, memberId: bigint): Promise<void> {
    return disarmAll(name, memberId, this.#tools);
  }

  /** Resolves to null when the effect has been observed, or to the reason why it never will be. Never rejects. */
  begin(procedure: Procedure): Promise<string | null> {
    const over = new AbortController();
    const steps = stepsOf(procedure, this.#tools, this.#limits);
    // What is being undone would undo this one as well.
    const rivals = [...this.#running].flatMap(([one, { ending }]) => (isRival(one, procedure) ? [ending] : []));
    const done = Promise.all(rivals)
      .then(() => steps.begin(over.signal))
      .catch(messageOf);
    this.#running.set(procedure, { steps, over, done, ending: null });
    return done;
  }

  /**
   * Undoes what must not stay, even if the run is ending. Processes that are down are started by others. Resolves to null, or to what went
   * wrong: then it can be called again. Never rejects.
   */
  async end(procedure: Procedure): Promise<string | null> {
    const running = this.#running.get(procedure);
    if (running === undefined) return null;
    if (running.ending !== null) {
      const problem = await running.ending;
      // That try may have waited in vain for members that are back only now.
      if (problem === null || this.#closing.begun.signal.aborted) return problem;
    }
    running.ending ??= this.#undo(procedure, running);
    return running.ending;
  }

  async #undo(procedure: Procedure, running: Running): Promise<string | null> {
    running.over.abort();
    await running.done;
    // The cluster knows only one alarm of each kind for a member, so the last fault that needs it disarms it.
    const isShared = [...this.#running].some(([one, { ending }]) => ending === null && isSameAlarm(one, procedure));
    const { begun, over } = this.#closing;
    const closing = { begun: begun.signal, over: over.signal };
    const problem = isShared ? null : await running.steps.end(closing).catch(messageOf);
    if (problem === null) this.#running.delete(procedure);
    else running.ending = null;
    return problem;
  }
}

/** Whether undoing a fault would also undo what another one does. */
function isRival(one: Procedure, other: Procedure): boolean {
  if (one.type === 'remove') return other.type === 'replace' && one.name === other.name;
  return isSameAlarm(one, other);
}

function isSameAlarm(one: Procedure, other: Procedure): boolean {
  return one.type === 'alarm' && other.type === 'alarm' && one.name === other.name && one.alarm === other.alarm;
}

function stepsOf(procedure: Procedure, tools: ProcedureTools, limits: SoftLimits): Steps {
  switch (procedure.type) {
    case 'damage':
      return new Damaging(procedure, tools);
    case 'replace':
      return new Replacement(procedure, tools);
    case 'outdate':
      return new Outdating(procedure, tools);
    case 'remove':
      return new Removal(procedure, tools);
    case 'alarm':
      return new Alarm(procedure, tools);
    case 'compact':
      return new Compaction(tools);
    case 'defrag':
      return new Defragmentation(procedure, tools);
    case 'rolling-restart':
      return new RollingRestart(procedure, tools);
    case 'elections':
      return new Elections(procedure, tools);
    case 'throttle':
      return new Throttling(procedure, tools);
    case 'limit':
      return new Limiting(procedure, tools, limits);
    default:
      return unreachable(procedure);
  }
}
