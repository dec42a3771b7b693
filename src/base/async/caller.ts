/**
 * Somebody who waits for the answer to a request and may give up, such as a gRPC call. The listener is an object and not a closure, so that
 * an object which every request needs anyway can listen at no extra cost.
 */
export interface Caller {
  /**
   * Tells the listener once when the caller has stopped waiting, even if that has happened already. Not called if the answer came first.
   */
  tellOfCancel(listener: CancelListener): void;
}

export interface CancelListener {
  callCancelled(): void;
}

/** A caller that gives up when its owner says so. */
export class RevocableCaller implements Caller {
  #hasGivenUp = false;
  #listener: CancelListener | null = null;

  get hasGivenUp(): boolean {
    return this.#hasGivenUp;
  }

  tellOfCancel(listener: CancelListener): void {
    if (this.#hasGivenUp) listener.callCancelled();
    else this.#listener = joinListeners(this.#listener, listener);
  }

  giveUp(): void {
    if (this.#hasGivenUp) return;
    this.#hasGivenUp = true;
    this.#listener?.callCancelled();
  }
}

/** Returns a listener that tells two others. `first` may be null. */
export function joinListeners(first: CancelListener | null, second: CancelListener): CancelListener {
  if (first === null) return second;
  return {
    callCancelled: () => {
      first.callCancelled();
      second.callCancelled();
    },
  };
}
