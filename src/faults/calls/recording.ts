/** Gives each new connection of the relay a recorder, and remembers the links that require TLS. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { CallRecord } from '../model/call.ts';
import { OptionalTls } from '../protocols/postgres/optional-tls.ts';
import { WriteContext } from '../protocols/write-context.ts';
import type { CallLedger } from './ledger.ts';
import { WriteRecorder } from './recorder.ts';

type Ends = Pick<CallRecord, 'caller' | 'server'>;

/** A link on which a connection has failed because the relay declined TLS. Later connections keep their TLS. */
export interface TlsFallback extends Ends {
  readonly requiredBy: 'caller' | 'server';
}

export class WriteRecording {
  readonly tlsFallbacks: TlsFallback[] = [];
  readonly #ledger: CallLedger;
  readonly #context: WriteContext;
  readonly #tlsCallers: readonly string[];

  /** See `RelayCalls.recordWrites`. */
  constructor(ledger: CallLedger, firstActionId: number, tlsCallers: readonly string[], comparesColumns = false) {
    this.#ledger = ledger;
    this.#context = new WriteContext(randomBytes(16).toString('hex'), firstActionId, Date.now(), (text) =>
      ledger.hideCredentials(text),
    );
    this.#context.comparesColumns = comparesColumns;
    this.#tlsCallers = tlsCallers;
  }

  /** `socket` leads to the server, and may still be connecting. */
  recorderFor({ caller, server }: Ends, socket: Pick<Socket, 'connecting' | 'once' | 'remoteAddress'>): WriteRecorder {
    const keepsTls = () =>
      this.#tlsCallers.includes(caller) ||
      this.tlsFallbacks.some((link) => link.caller === caller && link.server === server);
    const tls = new OptionalTls({
      async mayDecline() {
        if (socket.connecting)
          await new Promise((resolve) => socket.once('connect', () => resolve(null)).once('close', resolve));
        return !keepsTls() && /^(?:::ffff:)?127\.|^::1$/.test(socket.remoteAddress ?? '');
      },
      onRequired: (requiredBy) => {
        if (!keepsTls()) this.tlsFallbacks.push({ caller, server, requiredBy });
      },
    });
    return new WriteRecorder(this.#ledger, this.#context, tls);
  }
}
