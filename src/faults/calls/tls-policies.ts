/** Decides on which links the relay may decline the optional TLS of a database, and remembers the links that require TLS. */
import type { Socket } from 'node:net';
import type { CallRecord } from '../model/call.ts';
import { OptionalTls } from '../protocols/postgres/optional-tls.ts';

type Ends = Pick<CallRecord, 'caller' | 'server'>;
/** A socket that leads to the server. The socket may still be connecting. */
export type ServerSocket = Pick<Socket, 'connecting' | 'once' | 'remoteAddress'>;

/** A link on which a connection has failed because the relay declined TLS. Later connections keep their TLS. */
export interface TlsFallback extends Ends {
  readonly requiredBy: 'caller' | 'server';
}

/** Why a connection keeps its TLS. `remote`: the server is not on loopback, so others could read the traffic. */
export type TlsReason = TlsFallback['requiredBy'] | 'remote';

export class TlsPolicies {
  readonly fallbacks: TlsFallback[] = [];
  /** The processes whose settings require TLS. */
  callers: readonly string[];

  constructor(callers: readonly string[]) {
    this.callers = callers;
  }

  /** Returns null if TLS may be declined. The socket must be connected. */
  whyKept(ends: Ends, { remoteAddress = '' }: ServerSocket): TlsReason | null {
    return this.#requiredBy(ends) ?? (/^(?:::ffff:)?127\.|^::1$/.test(remoteAddress) ? null : 'remote');
  }

  /** Returns what declines the TLS of one connection. `onRequired` is called if the connection fails for that reason. */
  optionalTlsFor(ends: Ends, socket: ServerSocket, onRequired?: (by: TlsReason) => void): OptionalTls {
    return new OptionalTls({
      mayDecline: async () => {
        if (socket.connecting)
          await new Promise((resolve) => socket.once('connect', () => resolve(null)).once('close', resolve));
        return this.whyKept(ends, socket) === null;
      },
      onRequired: (requiredBy) => {
        this.noteRequired(ends, requiredBy);
        onRequired?.(requiredBy);
      },
    });
  }

  /** Call this when a connection has failed for lack of TLS. */
  noteRequired(ends: Ends, requiredBy: TlsFallback['requiredBy']): void {
    if (this.#requiredBy(ends) === null) this.fallbacks.push({ caller: ends.caller, server: ends.server, requiredBy });
  }

  #requiredBy({ caller, server }: Ends): TlsFallback['requiredBy'] | null {
    if (this.callers.includes(caller)) return 'caller';
    return this.fallbacks.find((link) => link.caller === caller && link.server === server)?.requiredBy ?? null;
  }
}
