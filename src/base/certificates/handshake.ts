/**
 * Judges certificates during a TLS handshake, in OpenSSL's place. Node has no hook for that, and no way to send an alert. But it reports
 * each new secret while OpenSSL is still at work, before anything that OpenSSL has written since is sent. A refusal at that moment writes
 * its own alert to the connection and closes it, so the other side gets the alert in the place of the rest of the handshake.
 */
import { constants } from 'node:crypto';
import { writeSync } from 'node:fs';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import type { Result } from '../result.ts';
import { alert, encryptedAlert, plainAlert } from './alerts.ts';
import { judgePresented } from './presented.ts';
import { type Presented, type Refusal, type Trust, verdictOn } from './verdict.ts';

/** The error of a connection to a server whose certificate is refused. */
export class RefusedCertificate extends Error {}

/** Returns the options of a context whose connections are judged here. They need `rejectUnauthorized: false` as well. */
export function judgedContext({ ciphers, ...options }: SecureContextOptions): SecureContextOptions {
  const { DEFAULT_CIPHERS } = process.getBuiltinModule('node:tls');
  const list = ciphers ?? DEFAULT_CIPHERS;
  // Node puts the level into the list for TLS 1.2, which must not be empty otherwise. The BoringSSL of Bun has no levels.
  const takesLevel = !('boringssl' in process.versions) && list.split(':').some((name) => !name.startsWith('TLS_'));
  return {
    ...options,
    ca: [],
    // At other levels OpenSSL has its own opinion about keys and digests, which differs between versions of Node.
    ciphers: takesLevel ? `${list}:@SECLEVEL=0` : list,
    // A resumed session comes without its chain, and a renegotiation could bring another certificate.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
}

/** Destroys a new connection with a RefusedCertificate, before any data is sent, unless its server is trusted for the host. */
export function guardDialled(socket: TLSSocket, host: string, trust: Trust): TLSSocket {
  const handshake = new Handshake(socket, host, trust, ({ text }) => socket.destroy(new RefusedCertificate(text)));
  socket.on('keylog', (line: Buffer) => handshake.learn(line));
  return socket.prependOnceListener('secureConnect', () => handshake.verdict());
}

/** The labels of secrets, in the format of SSLKEYLOGFILE. */
const label = {
  /** TLS 1.2 has only this one. It is made when the certificates have arrived, and before either side encrypts. */
  master: 'CLIENT_RANDOM',
  clientHandshake: 'CLIENT_HANDSHAKE_TRAFFIC_SECRET',
  /** A client makes it when the server has finished. A server makes it before the client's certificates arrive. */
  serverData: 'SERVER_TRAFFIC_SECRET_0',
} as const;

export class Handshake {
  readonly #socket: TLSSocket;
  readonly #host: string | null;
  readonly #trust: Trust;
  readonly #refused: (refusal: Refusal) => void;
  /** Encrypts this side's alert. Null in TLS 1.2. */
  #secret: Buffer | null = null;
  #verdict: Result<Presented, Refusal> | null = null;

  /** `host` is the one that was dialled, or null on a server. `refused` must destroy the socket at once. */
  constructor(socket: TLSSocket, host: string | null, trust: Trust, refused: (refusal: Refusal) => void) {
    this.#socket = socket;
    this.#host = host;
    this.#trust = trust;
    this.#refused = refused;
  }

  /** Takes a line of the event 'keylog', and judges as soon as that is possible. */
  learn(line: Buffer): void {
    if (this.#socket.destroyed) return;
    const [name, , secret = ''] = line.toString('latin1').trimEnd().split(' ');
    const isClient = this.#host !== null;
    if (name === (isClient ? label.clientHandshake : label.serverData)) this.#secret = Buffer.from(secret, 'hex');
    if (name === label.master || (isClient && name === label.serverData)) this.verdict();
  }

  /** Judges, unless that has happened. It must be called in the event that ends the handshake, before the connection is used. */
  verdict(): Result<Presented, Refusal> {
    if (this.#verdict !== null) return this.#verdict;
    const verdict = judgePresented(this.#socket, (ders) => verdictOn(ders, this.#host, this.#trust, Date.now()));
    this.#verdict = verdict;
    if (!verdict.ok) {
      this.#send(verdict.error.alert);
      this.#refused(verdict.error);
    }
    return verdict;
  }

  #send(number: number): void {
    const record =
      this.#secret === null
        ? plainAlert(number === alert.certificateRequired ? alert.handshakeFailure : number)
        : encryptedAlert(number, this.#socket.getCipher().name, this.#secret);
    const { _handle: handle } = this.#socket as { readonly _handle?: { readonly fd?: number } | null }; // not public
    try {
      if (record !== null && handle?.fd !== undefined) writeSync(handle.fd, record);
    } catch {
      // The other side has gone, or does not read. It is refused all the same.
    }
  }
}
