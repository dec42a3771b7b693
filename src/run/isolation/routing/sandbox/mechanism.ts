/** What the kernels have in common that can deny connections to a command and its descendants. */

export interface Denied {
  /** They are denied on every host. */
  readonly ports: readonly number[];
  /** Real paths. */
  readonly sockets: readonly string[];
}

export interface Denial {
  /** The name of the caller's executable. */
  readonly program: string;
  readonly target: { readonly port: number } | { readonly path: string };
}

export interface Denials {
  /** The first denied call to each server. */
  readonly calls: readonly Denial[];
  /** What may be missing from them, as in "the calls of go". Null if nothing is. */
  readonly unreported: string | null;
}

export interface Mechanism {
  readonly deniesSockets: boolean;
  /** What `strerror` says about a denied connection. */
  readonly error: string;
  /** The name of that error, which Node prints instead. */
  readonly code: string;
  /** Returns a program with its first arguments. It takes `FILE ARGV0 ARGUMENT…`, and executes that in its own place. */
  wrapperFor(denied: Denied): readonly string[];
  /** Logs the denied calls of the wrappers that are returned from now on. Call it once. */
  startLog(): Promise<void>;
  /** Resolves to what has been logged so far. */
  denials(): Promise<Denials>;
  close(): void;
}
