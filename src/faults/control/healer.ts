/**
 * Heals faults. An undo that needs a quorum lets other changes continue, because one of those changes may restore the
 * quorum.
 */
import { err, ok, type Result } from '../../base/result.ts';
import type { FaultReply } from '../../supervisor/control/protocol.ts';
import type { FaultFacts } from '../../supervisor/observe/model.ts';
import { firstFailure, type Outcome, success } from '../model/tools.ts';
import type { ActiveFault, ActiveFaults } from './active-faults.ts';
import { lift, startAgain } from './lifting.ts';
import type { FaultOptions } from './options.ts';

/** Faults that are being healed. */
interface Lifted {
  /** The requested ids, including the ids of faults that were already healed. */
  readonly known: readonly string[];
  readonly chosen: readonly ActiveFault[];
  readonly outcome: Outcome;
}

export class Healer {
  readonly #options: FaultOptions;
  readonly #active: ActiveFaults;

  constructor(options: FaultOptions, active: ActiveFaults) {
    this.#options = options;
    this.#active = active;
  }

  async heal(ids: readonly string[] | 'all'): Promise<Result<FaultReply, string>> {
    const lifted = await this.#active.queue.run(() => this.#liftChosen(ids));
    if (!lifted.ok) return lifted;
    const { known, chosen } = lifted.value;
    // A steerer needs the queue to put its links back.
    const steerers = [...this.#active.steerers].filter(({ facts }) => ids === 'all' || ids.includes(facts.id));
    await Promise.all(steerers.map(({ plan }) => this.#options.procedures.end(plan)));
    // The cluster may have no quorum until another fault is healed, so this must not block other requests.
    const undone = await this.#undo(chosen.filter(({ kind }) => kind.needsQuorum));
    if (chosen.some(({ kind }) => kind.bringsNewMember)) await this.#active.setLinks();
    const outcome = firstFailure([lifted.value.outcome, undone]);
    if (!outcome.ok) return outcome;
    const faults = [...chosen, ...steerers].map(({ facts }) => facts);
    const gone = known.filter((id) => !faults.some((fault) => fault.id === id));
    const lines = [...faults.map(healedLine), ...gone.map((id) => `${id} was healed already`)];
    const text = lines.length === 0 ? 'no fault is active' : lines.join('\n');
    return ok({ text, faults });
  }

  /** Undoes the chosen faults as far as undoing needs no cluster, and starts what the faults have ended. */
  async #liftChosen(ids: readonly string[] | 'all'): Promise<Result<Lifted, string>> {
    const ofAll = this.#active.all.map(({ facts }) => facts.id);
    const known =
      ids === 'all' ? ofAll : [...new Set(ids.flatMap((id) => [id, this.#active.get(id)?.successor ?? id]))];
    const stranger = known.find((id) => !this.#active.wasInjected(id));
    if (stranger !== undefined) {
      const active = ofAll.length === 0 ? 'none is active' : `active: ${ofAll.join(', ')}`;
      return err(`there is no fault ${stranger} (${active})`);
    }
    const chosen = known.flatMap((id) => this.#active.get(id) ?? []);
    for (const active of chosen) active.lifetime.abort();
    // A fault that fails must not keep the other faults from being healed.
    const outcomes = [
      await this.#undoAlone(chosen.filter(({ kind }) => !kind.needsQuorum)),
      // A member whose data cannot be put back stays down, because its fault is still active.
      await startAgain(chosen, this.#active.plans, this.#options),
    ];
    return ok({ known, chosen, outcome: firstFailure(outcomes) });
  }

  /** Undoes faults for which no cluster has to agree. */
  async #undoAlone(faults: readonly ActiveFault[]): Promise<Outcome> {
    const first = await this.#undo(faults.filter(({ kind }) => kind.healsFirst));
    return firstFailure([first, await this.#undo(faults.filter(({ kind }) => !kind.healsFirst))]);
  }

  /** Lifts faults, then undoes the steps of the faults that have steps, and ends all faults that are undone. */
  async #undo(faults: readonly ActiveFault[]): Promise<Outcome> {
    const plans = faults.map(({ plan }) => plan);
    const lifted = await lift(plans, this.#active.plans, this.#options);
    const outcomes = faults.map(async (active, at) => {
      const undone = 'steps' in active.kind ? await this.#options.procedures.end(active.plan) : (lifted[at] ?? success);
      if (!undone.ok) return undone;
      if ('aftermath' in active.kind)
        this.#active.setAftermath(active, await active.kind.aftermath(active.plan, this.#options));
      this.#active.end(active);
      return undone;
    });
    return firstFailure(await Promise.all(outcomes));
  }

  /** Heals an expired fault. */
  async healInTime(id: string): Promise<Outcome> {
    await this.#active.queue.done; // the fault may still be about to begin, and fail
    await this.#active.get(id)?.checked;
    const healed = this.#active.get(id) === null ? success : await this.heal([id]);
    return healed.ok ? success : healed;
  }

  /** `target` is the name of a paused process, or what `pause` called the process, such as `leader`. */
  async resume(target: string): Promise<Result<FaultReply, string>> {
    // A pause that was requested earlier may not have begun yet.
    await this.#active.queue.done;
    const paused = this.#active.all.filter(({ request }) => request.type === 'pause');
    const byName = paused.filter(({ facts }) => facts.targets.includes(target));
    const asCalled = paused.filter(({ request }) => request.type === 'pause' && request.target === target);
    const chosen = byName.length > 0 ? byName : asCalled;
    if (chosen.length > 0) return this.heal(chosen.map(({ facts }) => facts.id));
    const stopped = this.#options.processes
      .all()
      .find((process) => process.name === target && process.isPartlySuspended());
    if (stopped !== undefined) {
      // The process got SIGSTOP from outside the run.
      stopped.pids();
      stopped.signal('SIGCONT');
      return ok({ text: `${target} goes on`, faults: [] });
    }
    const names = paused.flatMap(({ facts }) => facts.targets);
    return err(
      `${target} is not paused (${names.length === 0 ? 'no process is paused' : `paused: ${names.join(', ')}`})`,
    );
  }

  /** Heals everything except processes that are down. */
  async healAtEnd(): Promise<void> {
    const all = this.#active.all;
    // A cluster that runs elsewhere outlives the run, so the cluster's faults are reported as healed only once they are
    // really undone.
    for (const active of all) {
      if (active.plan.isRemote) this.#active.healing(active);
      else this.#active.end(active);
    }
    await this.#undoAlone(all.filter(({ kind }) => !kind.needsQuorum));
    await this.#undo(all.filter(({ kind }) => kind.needsQuorum));
  }
}

function healedLine({ id, command, aftermath }: FaultFacts): string {
  const clauses = aftermath === undefined ? [] : [aftermath.summary, ...aftermath.gaps];
  return [`${id} healed: \`${command}\` is undone`, ...clauses].join('; ');
}
