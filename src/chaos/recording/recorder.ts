/** Records what a supervisor sees of a run, while the run goes on. */

import type { Redactor } from '../../base/notices/redactor.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { AdminMessage } from '../../etcd/admin-protocol.ts';
import type { Observation, RunEvent } from '../../supervisor/observe/model.ts';
import type { Observer } from '../../supervisor/observe/observer.ts';
import { changesBetween, messageRecord, roundedMs } from './changes.ts';
import {
  type RecordingHeading,
  type RecordingRecord,
  recordingVersion,
  type StateCaption,
  type StepRecord,
} from './format.ts';
import { LineFile } from './line-file.ts';

export interface RecordingOptions {
  /** The file that gets the recording. What is there is replaced. */
  readonly file: string;
  readonly observer: Pick<Observer, 'observation' | 'subscribe' | 'follow' | 'followMessages'>;
  /** What writes the recording, such as `clusterctl 1.2.0`. */
  readonly program: string;
  /** Masks the texts of steps, events and processes. */
  readonly redactor?: Redactor;
}

/** The moment on the clock of histories and recordings, in milliseconds. */
export function clockMs(): number {
  return performance.timeOrigin + performance.now();
}

/** Begins to record. The events that the run has had so far come first. Rejects if the file cannot be created. */
export async function openRecording(options: RecordingOptions): Promise<Recording> {
  return new Recording(await LineFile.open(options.file), options);
}

export class Recording {
  readonly #file: LineFile;
  readonly #observer: RecordingOptions['observer'];
  readonly #redactor: Redactor | undefined;
  readonly #leave: readonly (() => void)[];
  /** The facts that are in the recording so far. Null if all of them must be written again. */
  #lastWritten: Observation | null = null;
  /** How many records the disk was too slow for. */
  #missed = 0;

  /** Only `openRecording` calls this. */
  constructor(file: LineFile, { observer, program, redactor }: RecordingOptions) {
    this.#redactor = redactor;
    this.#file = file;
    this.#observer = observer;
    const wallMs = Date.now();
    this.#write({ type: 'recording', version: recordingVersion, at: roundedMs(clockMs()), wallMs, program });
    for (const event of observer.observation().events) this.#tell(event);
    this.#leave = [
      observer.follow((event) => this.#tell(event)),
      observer.subscribe(() => this.#poll()),
      observer.followMessages((messages) => this.#onMessages(messages)),
    ];
    this.#poll();
  }

  /** Notes that a step of a scenario begins (`outcome` is null) or has ended. */
  step({ text, line, outcome, detail }: Pick<StepRecord, 'text' | 'line' | 'outcome' | 'detail'>): void {
    this.#write({ type: 'step', at: roundedMs(clockMs()), text, line, outcome, detail });
  }

  /** Writes the current facts, and the Raft logs that the observer has. */
  state(caption: StateCaption): void {
    this.#poll();
    const { processes } = this.#observer.observation();
    const logs = Object.fromEntries(processes.flatMap(({ name, member }) => (member?.log ? [[name, member.log]] : [])));
    this.#write({ type: 'state', at: roundedMs(clockMs()), ...caption, logs });
  }

  /** Ends the recording. Resolves when it is complete on disk. The error says what is missing in it. */
  async close(): Promise<Result<void, string>> {
    this.#poll();
    for (const leave of this.#leave) leave();
    this.#write({ type: 'end', at: roundedMs(clockMs()) });
    const error = await this.#file.close();
    if (error !== null) return err(`the recording is not complete: ${messageOf(error)}`);
    return this.#missed === 0 ? ok(undefined) : err(`the disk was too slow for the last ${this.#missed} records`);
  }

  #tell(event: RunEvent): void {
    this.#write({ type: 'event', at: roundedMs(clockMs() - (Date.now() - event.atMs)), event });
  }

  #onMessages(messages: readonly AdminMessage[]): void {
    const { processes } = this.#observer.observation();
    const nameOf = (id: string) => processes.find(({ member }) => member?.memberId === id)?.name ?? id;
    for (const message of messages) this.#write(messageRecord(message, nameOf));
  }

  #poll(): void {
    const now = this.#observer.observation();
    const at = roundedMs(clockMs());
    if (this.#missed > 0) {
      if (!this.#file.add(JSON.stringify({ type: 'missed', at, count: this.#missed }))) return;
      this.#missed = 0;
      this.#lastWritten = null;
    }
    for (const change of changesBetween(this.#lastWritten, now, at)) this.#write(change);
    this.#lastWritten = now;
  }

  #write(record: RecordingHeading | RecordingRecord | ReturnType<typeof messageRecord>): void {
    // Raft messages are frequent, and have no text.
    const shared = record.type === 'message' ? record : (this.#redactor?.redact(record) ?? record);
    if (!this.#file.add(JSON.stringify(shared))) this.#missed++;
  }
}
