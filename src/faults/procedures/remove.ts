/**
 * Removes a member from its cluster, which goes on as a smaller one. Undoing it adds a new member at the same address: etcd never takes one
 * back that it has removed.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { hasToBeReplaced, hasToJoin, writeFaultNote } from '../../supervisor/etcd/fault-notes.ts';
import { clientWithout, requireRoot } from './cluster-calls.ts';
import { addMember, notReplaced, removeMember, startReplacement } from './replace.ts';
import { type Closing, ownMember, type ProcedureTools, processCalled, type Steps } from './steps.ts';

export class Removal implements Steps {
  readonly #name: string;
  readonly #tools: ProcedureTools;

  constructor({ name }: { readonly name: string }, tools: ProcedureTools) {
    this.#name = name;
    this.#tools = tools;
  }

  async begin(over: AbortSignal): Promise<string | null> {
    const { dataDir, peerUrl } = ownMember(this.#name, this.#tools);
    await requireRoot(this.#name, this.#tools);
    const client = await clientWithout(this.#name, this.#tools);
    try {
      await this.#tools.processes.kill(this.#name);
      writeFaultNote(dataDir, { type: 'removed' });
      await removeMember(client, peerUrl, over);
      return null;
    } finally {
      client.close();
    }
  }

  async end({ begun, over }: Closing): Promise<string | null> {
    const { dataDir } = ownMember(this.#name, this.#tools);
    if (hasToBeReplaced(dataDir)) {
      const problem = await this.#addNewMember(over);
      if (problem !== null) return problem;
    } else if (!hasToJoin(dataDir) || processCalled(this.#name, this.#tools).state === 'running') {
      return null; // another fault has put a new member in its place
    }
    return begun.aborted ? null : startReplacement(this.#name, this.#tools, over);
  }

  /** Makes the others expect a new member at the same address. */
  async #addNewMember(over: AbortSignal): Promise<string | null> {
    const { dataDir, peerUrl } = ownMember(this.#name, this.#tools);
    const client = await clientWithout(this.#name, this.#tools);
    try {
      await removeMember(client, peerUrl, over);
      await addMember(client, peerUrl, false, over);
    } catch (error) {
      return notReplaced(this.#name, error);
    } finally {
      client.close();
    }
    await rm(join(dataDir, 'member'), { recursive: true, force: true });
    writeFaultNote(dataDir, { type: 'joining' });
    return null;
  }
}
