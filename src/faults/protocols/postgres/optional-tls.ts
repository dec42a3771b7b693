/** Declines PostgreSQL's optional TLS on one connection, and notices if either side insists on TLS. Pure. */
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';

const sslRequest = Buffer.from([0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f]);
/** The response of a server without TLS. */
export const sslRefusal = Buffer.from('N');
const authenticationOk = Buffer.from('R\0\0\0\x08\0\0\0\0');
/** pg_hba.conf can also choose another method without TLS, for which the password is invalid (28P01). */
const tlsRequiredError = /^E.*(?:pg_hba\.conf|\bSSL\b|\bTLS\b|\0C28P01\0)/s;
const errorBytesMax = 1_024;

export interface TlsPolicy {
  /** Resolves when the server's address is known. Never rejects. */
  mayDecline(): Promise<boolean>;
  /** The connection has failed for lack of TLS. */
  onRequired(by: 'caller' | 'server'): void;
}

export class OptionalTls {
  readonly #policy: TlsPolicy;
  #state: 'new' | 'untouched' | 'declined' | 'login' | 'plain' = 'new';

  constructor(policy: TlsPolicy) {
    this.#policy = policy;
  }

  get isDeclined(): boolean {
    return this.#state === 'plain';
  }

  /** Returns null unless the bytes are an SSLRequest. Resolves to true if the relay is to send `sslRefusal` instead. */
  up(bytes: Buffer): Promise<boolean> | null {
    // A Terminate is shorter than any StartupMessage, and a GSSENCRequest may precede the SSLRequest.
    if (bytes.length > sslRequest.length && this.#state === 'declined') this.#state = 'login';
    if (bytes.length !== sslRequest.length && this.#state === 'new') this.#state = 'untouched';
    if (this.#state !== 'new' || !bytes.equals(sslRequest)) return null;
    return this.#policy.mayDecline().then((mayDecline) => {
      this.#state = mayDecline ? 'declined' : 'untouched';
      return mayDecline;
    });
  }

  down(bytes: Buffer): void {
    if (this.#state !== 'login') return;
    if (bytes.includes(authenticationOk)) this.#state = 'plain';
    else if (tlsRequiredError.test(bytes.toString('latin1', 0, errorBytesMax))) this.#policy.onRequired('server');
  }

  /** Call this when the caller has closed the connection, unless a fault has caused that. */
  callerClosed(): void {
    if (this.#state !== 'declined') return;
    this.#state = 'untouched';
    this.#policy.onRequired('caller');
  }
}

/** Whether the variables or the command of a process show that it would refuse a connection without TLS. */
export function requiresTls(env: EnvironmentVariables, command: string): boolean {
  const settings = [command, ...Object.entries(env).map(([name, value]) => `${name}=${value}`)];
  const required =
    /(?:ssl[ _-]?mode|channel_?binding)=["']?(?:require|verify|no-verify)|postgres\S*[?&]ssl=(?:true|1|require)/i;
  return settings.some((setting) => required.test(setting));
}
