/** Owns the tracer of one process. It outlives the instances of the process, as the page cache does. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { FileAim } from '../model/file-call.ts';
import type { DiskRule, PowerLoss } from '../model/tools.ts';
import {
  decodeResponse,
  encodeRequest,
  endsResponse,
  type TracerArguments,
  type TracerOperation,
  type TracerResponse,
} from './protocol.ts';
import { describeCut, describeFirstError } from './report.ts';

type Reply = Result<TracerResponse, string>;

interface TracerProcess {
  readonly child: ChildProcess;
  /** One function for each request without a response, oldest first. */
  readonly pending: ((reply: Reply) => void)[];
  /** Resolves to the reason for its exit. */
  readonly ended: Promise<string>;
}

/** A tracer that takes longer is killed. A power failure has to wait for syncs that the kernel has begun. */
const timeoutMs = 60_000;

export class DiskTracer {
  readonly folder: string;
  /** Runs a program under this tracer, if followed by its file and its argv. Valid after the first response. */
  readonly wrapper: readonly string[];
  /** The `notData` setting of its process. */
  notData: readonly string[] = [];
  /** The files whose unsynced writes a power failure could not take back. */
  readonly untested = new Set<string>();
  readonly #program: string;
  readonly #socketName = `clusterctl-disk-${randomUUID()}`;
  readonly #onCrash: (reason: string) => void;
  #process: TracerProcess;
  #rule: DiskRule | null = null;
  #aim: FileAim | null = null;
  #lastCut: readonly string[] = [];
  #isClosed = false;

  /** A tracer that crashes takes its programs and its undo log with it. It is replaced, and `onCrash` is called. */
  constructor(program: string, folder: string, onCrash: (reason: string) => void) {
    this.folder = folder;
    this.wrapper = [program, 'run', this.#socketName];
    this.#program = program;
    this.#onCrash = onCrash;
    this.#process = this.#spawn();
  }

  get pid(): number | undefined {
    return this.#process.child.pid;
  }

  get rule(): DiskRule | null {
    return this.#rule;
  }

  get aim(): FileAim | null {
    return this.#aim;
  }

  /** Lines about the last power failure, held call or disk error. */
  get lastCut(): readonly string[] {
    return this.#lastCut;
  }

  /** Holds the chosen call and all later ones, until the next aim, power failure or start. */
  setAim(aim: FileAim | null): Promise<Reply> {
    this.#aim = aim;
    return this.#request('set-aim', { aim });
  }

  listCalls(): Promise<Reply> {
    return this.#request('list-calls');
  }

  status(): Promise<Reply> {
    return this.#request('status');
  }

  /** Null makes the disk healthy. */
  setRule(rule: DiskRule | null): Promise<Reply> {
    this.#rule = rule;
    return this.#request('set-rule');
  }

  /** No further sync completes until `cutPower`. */
  holdSyncs(): Promise<Reply> {
    return this.#request('hold-syncs');
  }

  /** Kills all traced programs, and takes back their unsynced writes. */
  cutPower(loss: PowerLoss = {}): Promise<Reply> {
    return this.#request('cut-power', loss);
  }

  /** Completes the pending requests, and kills the programs that still run. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.status();
    this.#process.child.stdin?.end();
    await this.#process.ended;
  }

  async #request(operation: TracerOperation, args: TracerArguments = {}): Promise<Reply> {
    const { child, pending, ended } = this.#process;
    if (child.stdin?.writable !== true) return err(await ended);
    child.stdin.write(encodeRequest(operation, this.#rule, args));
    const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs);
    const reply = await new Promise<Reply>((resolve) => pending.push(resolve)).finally(() => clearTimeout(timer));
    if (!reply.ok) return reply;
    for (const { file, reason } of reply.value.kept) if (reason !== 'replaced') this.untested.add(file);
    if (operation === 'cut-power' || reply.value.held !== null) this.#lastCut = describeCut(reply.value);
    if (operation === 'set-rule' && reply.value.calls.length > 0) this.#lastCut = describeFirstError(reply.value);
    return reply;
  }

  #spawn(): TracerProcess {
    const child = spawn(this.#program, ['serve', this.#socketName, this.folder], {
      argv0: 'clusterctl-disk-tracer',
      cwd: '/',
      detached: true,
    });
    const pending: TracerProcess['pending'] = [];
    const records: string[] = [];
    let partial = '';
    let errors = '';
    let hasResponded = false;
    child.on('error', (error) => (errors += messageOf(error)));
    child.stdin.on('error', () => {}); // 'close' reports a tracer that is gone
    child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const complete = (partial + text).split('\0');
      partial = complete.pop() ?? '';
      hasResponded = true;
      for (const record of complete) {
        records.push(record);
        if (endsResponse(record)) pending.shift()?.(ok(decodeResponse(records.splice(0))));
      }
    });
    const ended = new Promise<string>((resolve) => {
      child.once('close', (code, signal) => {
        const reason = `the disk tracer has ended (${errors.trim() || signal || `exit code ${code}`})`;
        for (const respond of pending.splice(0)) respond(err(reason));
        if (hasResponded && code !== 0) this.#replace(reason);
        resolve(reason);
      });
    });
    return { child, pending, ended };
  }

  #replace(reason: string): void {
    this.#onCrash(reason);
    if (this.#isClosed) return;
    this.#process = this.#spawn();
    void this.setRule(this.#rule);
  }
}
