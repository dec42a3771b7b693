/**
 * Matches responses to requests before a login, by counting: until then, each request has one response. Pure.
 *
 * Valkey 9 then responds to an unknown command with `NOAUTH`, which does not quote the marker. Redis 8.8 omits the error
 * of a failed login if another response precedes it, so a `HELLO` that opens the connection gets no marker.
 */
import { remember } from '../remember.ts';

export class LoginMarkers {
  /** Whether the first request is a `HELLO`, which the first response therefore answers. */
  beginsWithHello = false;
  /** How many requests the server has been sent, with the markers. A request's number is this count after it. */
  #requests = 0;
  /** The number of the request that was answered last. Null once no marker can get `NOAUTH`. */
  #answered: number | null = 0;
  /** By their number. */
  readonly #markers = new Map<number, string>();
  /** The numbers of the unanswered `RESET`s. A `RESET` logs the connection out. */
  readonly #resets = new Map<number, null>();

  get isFirstRequest(): boolean {
    return this.#requests === 0;
  }

  /** Call this for each request, in order. `marker` is the marker that precedes the request, if any. */
  addRequest(marker: string | null, isReset: boolean): void {
    if (marker !== null) {
      this.#requests++;
      if (this.#answered !== null || this.#resets.size > 0) remember(this.#markers, this.#requests, marker);
    }
    this.#requests++;
    if (isReset) remember(this.#resets, this.#requests, null);
  }

  /** Call this with the type and the first line of each response. Returns a marker if this is the `NOAUTH` error for it. */
  addResponse(type: string, line: string): string | undefined {
    const [reset] = type === '+' && line === 'RESET' ? this.#resets.keys() : [];
    if (reset !== undefined) {
      this.#resets.delete(reset);
      this.#answered = reset;
      return undefined;
    }
    const mayBeLoggedOut = type === '-' && !line.startsWith('ERR unknown command');
    this.#answered = this.#answered !== null && mayBeLoggedOut ? this.#answered + 1 : null;
    return this.#answered !== null && line.startsWith('NOAUTH') ? this.#markers.get(this.#answered) : undefined;
  }
}
