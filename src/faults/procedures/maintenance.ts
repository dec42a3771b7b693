/** What operators do to a healthy cluster, and what clients notice: compaction, defragmentation, a rolling restart. */
import { callOptions, clientFor, clientOf, explained, insist } from './cluster-calls.ts';
import { type ProcedureTools, processCalled, type Steps } from './steps.ts';

/** Defragmenting some gigabytes takes a while. */
const defragmentMs = 5 * 60_000;

/** A change that leaves nothing to heal. */
abstract class Deed implements Steps {
  protected readonly tools: ProcedureTools;

  constructor(tools: ProcedureTools) {
    this.tools = tools;
  }

  abstract begin(over: AbortSignal): Promise<string | null>;

  async end(): Promise<string | null> {
    return null;
  }
}

/** Forgets all revisions but the newest one. Observed when the space has been freed. */
export class Compaction extends Deed {
  async begin(over: AbortSignal): Promise<string | null> {
    const client = await clientOf(this.tools.processes.all());
    try {
      const read = () => client.call('/etcdserverpb.KV/Range', { key: Buffer.from('\0') }, callOptions);
      const revision = (await insist(read, over)).header?.revision ?? 0;
      const request = { revision, physical: true };
      const done = await client.call('/etcdserverpb.KV/Compact', request, { timeoutMs: defragmentMs });
      // Nothing has been written since the last compaction.
      return done.ok || done.error.message.includes('has been compacted') ? null : explained(done.error);
    } finally {
      client.close();
    }
  }
}

export class Defragmentation extends Deed {
  readonly #name: string;

  constructor({ name }: { readonly name: string }, tools: ProcedureTools) {
    super(tools);
    this.#name = name;
  }

  async begin(): Promise<string | null> {
    const { endpoint } = processCalled(this.#name, this.tools);
    if (endpoint === null) return `${this.#name} cannot be asked`;
    const client = await clientFor([endpoint]);
    try {
      const done = await client.call('/etcdserverpb.Maintenance/Defragment', {}, { timeoutMs: defragmentMs });
      return done.ok ? null : explained(done.error);
    } finally {
      client.close();
    }
  }
}

export class RollingRestart extends Deed {
  readonly #names: readonly string[];

  constructor({ names }: { readonly names: readonly string[] }, tools: ProcedureTools) {
    super(tools);
    this.#names = names;
  }

  begin(): Promise<string | null> {
    return this.tools.processes.rollingRestart(this.#names);
  }
}
