/** What the kernels have in common that can deny connections to a command and its descendants. */

export interface Denied {
  /** They are denied on every host. */
  readonly ports: readonly number[];
  /** Real paths. */
  readonly sockets: readonly string[];
}

export interface Mechanism {
  readonly deniesSockets: boolean;
  /** What `strerror` says about a denied connection. */
  readonly error: string;
  /** The name of that error, which Node prints instead. */
  readonly code: string;
  /** Returns a program with its first arguments. It takes `FILE ARGV0 ARGUMENT…`, and executes that in its own place. */
  wrapperFor(denied: Denied): readonly string[];
  close(): void;
}
