/** Gives each new connection of the relay a recorder. */
import { randomBytes } from 'node:crypto';
import type { CallRecord } from '../model/call.ts';
import { WriteContext } from '../protocols/write-context.ts';
import type { CallLedger } from './ledger.ts';
import { WriteRecorder } from './recorder.ts';
import { type ServerSocket, TlsPolicies } from './tls-policies.ts';

export class WriteRecording {
  readonly tls: TlsPolicies;
  readonly #ledger: CallLedger;
  readonly #context: WriteContext;

  /** See `RelayCalls.recordWrites`. */
  constructor(ledger: CallLedger, firstActionId: number, tlsCallers: readonly string[], comparesColumns = false) {
    this.#ledger = ledger;
    this.#context = new WriteContext(randomBytes(16).toString('hex'), firstActionId, Date.now(), (text) =>
      ledger.hideCredentials(text),
    );
    this.#context.comparesColumns = comparesColumns;
    this.tls = new TlsPolicies(tlsCallers);
  }

  recorderFor(ends: Pick<CallRecord, 'caller' | 'server'>, socket: ServerSocket): WriteRecorder {
    return new WriteRecorder(this.#ledger, this.#context, this.tls.optionalTlsFor(ends, socket));
  }
}
