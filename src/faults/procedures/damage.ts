/**
 * Starts a member with damaged data. etcd refuses to run on most kinds of damage. So the fault has taken effect when the member has exited
 * by itself, or when it runs in spite of the damage. Undoing the fault puts the old data back, unless the member has written more since.
 */
import { dropFaultNote, readFaultNote, undoDamage } from '../../supervisor/etcd/fault-notes.ts';
import type { Procedure } from '../effects.ts';
import { damage } from '../member-files.ts';
import { ownMember, type ProcedureTools, processCalled, type Steps, until } from './steps.ts';

const timeoutMs = 30_000;

export class Damaging implements Steps {
  readonly #procedure: Extract<Procedure, { type: 'damage' }>;
  readonly #tools: ProcedureTools;
  #hasRun = false;

  constructor(procedure: Extract<Procedure, { type: 'damage' }>, tools: ProcedureTools) {
    this.#procedure = procedure;
    this.#tools = tools;
  }

  async begin(over: AbortSignal): Promise<string | null> {
    const { name, what } = this.#procedure;
    const { processes } = this.#tools;
    const { dataDir } = ownMember(name, this.#tools);
    await processes.kill(name);
    const damaged = await damage(dataDir, what);
    if (!damaged.ok) return `${name}: ${damaged.error}`;
    const { starts } = this.#process();
    const problem = await processes.control('start', name);
    if (problem !== null) return problem;
    const isDecided = () => {
      const { ready, state, starts: now } = this.#process();
      return now > starts && (ready || state === 'stopped' || now > starts + 1);
    };
    const isSeen = await until(isDecided, over, timeoutMs);
    this.#hasRun = this.#process().ready;
    if (this.#hasRun) processes.note(name, 'it runs in spite of the damage');
    return isSeen || over.aborted ? null : `${name} neither runs nor ends within ${timeoutMs / 1000} s`;
  }

  async end(): Promise<string | null> {
    const { name } = this.#procedure;
    const { dataDir } = ownMember(name, this.#tools);
    if (this.#hasRun || this.#process().ready) {
      // The member has acknowledged entries on the basis of these data. If it has been removed since, another fault needs the note.
      if (readFaultNote(dataDir)?.type === 'damaged') dropFaultNote(dataDir);
      return null;
    }
    await this.#tools.processes.kill(name);
    undoDamage(dataDir);
    return null;
  }

  #process() {
    return processCalled(this.#procedure.name, this.#tools);
  }
}
