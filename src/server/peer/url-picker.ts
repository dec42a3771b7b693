/** Chooses which of a peer's URLs to use: the same one until it fails, then the next. */
import { invariant } from '../../base/assert.ts';

export class UrlPicker {
  /** The URL in use comes first, the one that failed most recently last. */
  #queue: readonly string[] = [];

  constructor(urls: readonly string[]) {
    this.replace(urls);
  }

  get current(): string {
    return this.#queue[0] ?? '';
  }

  /** `urls` must not be empty. */
  replace(urls: readonly string[]): void {
    invariant(urls.length > 0, 'a peer has a URL');
    this.#queue = urls;
  }

  /** Moves on from a URL that has failed, unless an earlier failure has done that already. */
  skip(url: string): void {
    if (url === this.current) this.#queue = [...this.#queue.slice(1), url];
  }
}
