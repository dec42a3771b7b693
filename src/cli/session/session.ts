import { ClusterError, type ClusterErrorCode, type Fault } from '../../library/api.ts';
import { openCluster } from '../../library/open-cluster.ts';
import type { BlockStart, RunningCluster } from '../../library/running-cluster.ts';
import type { ShowQualifier } from '../../library/warnings.ts';
import { parseSessionRequest, type SessionRequest } from './requests.ts';

type Reply =
  | { readonly ok: true; readonly result: unknown; readonly cluster: object | null }
  | { readonly ok: false; readonly code: ClusterErrorCode | 'bad-request'; readonly error: string };

/** `last-lines` shows this many lines of each process. */
const lastLinesMax = 20;

export class Session {
  readonly #show: ShowQualifier;
  /** A client that heals a fault by its id has run the block of `during` since the injection. */
  readonly #faults = new Map<string, { readonly fault: Fault; readonly start: BlockStart }>();
  #started: RunningCluster | null = null;
  #isClosed = false;
  /** How many requests `cancel` have arrived, and have no reply yet. `#cancelled` is aborted while there are any. */
  #pendingCancels = 0;
  #cancelled = new AbortController();

  constructor(show: ShowQualifier) {
    this.#show = show;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Call it with each line as it arrives, because `cancel` acts on the requests before it. */
  preview(line: string): void {
    const request = parseSessionRequest(line);
    if (!request.ok || request.value.command !== 'cancel') return;
    this.#pendingCancels++;
    this.#cancelled.abort();
  }

  /** Answers one line. Call it again only when it has resolved. */
  async answer(line: string): Promise<Reply> {
    const request = parseSessionRequest(line);
    if (!request.ok) return { ok: false, code: 'bad-request', error: request.error };
    this.#started?.cancelWaitsOn(this.#cancelled.signal);
    try {
      const result = (await this.#execute(request.value)) ?? null;
      return { ok: true, result, cluster: this.#started && addressesOf(this.#started) };
    } catch (error) {
      if (error instanceof ClusterError) return { ok: false, code: error.code, error: error.message };
      // This is how the library refuses its arguments.
      if (error instanceof TypeError) return { ok: false, code: 'bad-request', error: error.message };
      throw error;
    }
  }

  /** Settles when nothing of the cluster is left. Rejects if a warning fails the test. */
  async #close(): Promise<void> {
    this.#isClosed = true;
    await this.#started?.close();
  }

  get #cluster(): RunningCluster {
    if (this.#started === null) throw new TypeError('there is no cluster yet: send {"command":"start"} first');
    return this.#started;
  }

  async #execute({ command, fields }: SessionRequest): Promise<unknown> {
    switch (command) {
      case 'start':
        if (this.#started !== null) throw new TypeError('this session has a cluster already: start another session');
        this.#started = await openCluster(fields, this.#show, process.ppid);
        return null;
      case 'fault':
        return this.#fault(fields.fault);
      case 'heal':
        return fields.id === undefined ? this.#cluster.heal() : this.#healEffective(fields.id);
      case 'restart': {
        const { name, ...options } = fields;
        return this.#cluster.restart(name, options);
      }
      case 'leader':
        return this.#cluster.leader(fields);
      case 'new-leader':
        return this.#cluster.newLeader(fields);
      case 'caught-up':
        return this.#cluster.caughtUp(fields);
      case 'endpoints-of':
        return this.#cluster.endpointsOf(fields.name);
      case 'load':
        await this.#cluster.load(fields);
        return null;
      case 'check':
        return this.#cluster.check(fields);
      case 'reset':
        return this.#cluster.reset(fields);
      case 'accept-warnings':
        return this.#cluster.acceptWarnings(...fields.codes);
      case 'log':
        return this.#cluster.log(fields.name);
      case 'last-lines':
        return lastLines(this.#cluster);
      case 'summary':
        return this.#cluster.summary();
      case 'cancel':
        if (--this.#pendingCancels === 0) this.#cancelled = new AbortController();
        return fields.id;
      case 'close':
        return this.#close();
    }
  }

  async #fault(line: string): Promise<object> {
    const { fault, ...reply } = await this.#cluster.executeLine(line);
    if (fault !== null) this.#faults.set(fault.id, { fault, start: await this.#cluster.beginDuring(fault) });
    return {
      id: fault?.id ?? '',
      targets: fault?.targets ?? [],
      text: [reply.text, reply.note ?? []].flat().join('\n'),
    };
  }

  /** Heals the fault, and rejects if it has had no effect. */
  #healEffective(id: string): Promise<void> {
    const injected = this.#faults.get(id);
    if (injected === undefined) throw new TypeError(`this session has injected no fault with the id "${id}"`);
    return this.#cluster.finishDuring(injected.fault, injected.start, () => {});
  }
}

function addressesOf({ endpoints, members, tls, env }: RunningCluster): object {
  return { endpoints, members, tls, env };
}

async function lastLines(cluster: RunningCluster): Promise<string> {
  const lines: string[] = [];
  for (const name of await cluster.processNames()) {
    const written = (await cluster.log(name)).match(/.+/g) ?? [];
    lines.push(...written.slice(-lastLinesMax).map((line) => `${name} | ${line}`));
  }
  return lines.join('\n');
}
