/** What the kernels have in common that can deny connections to a command and its descendants. */
import type { CallerRole } from '../../policy/policy.ts';

export const callerRoles = ['process', 'command'] as const satisfies readonly CallerRole[];

export interface Denied {
  /** They are denied on every host. */
  readonly ports: readonly number[];
  /** Real paths. */
  readonly sockets: readonly string[];
}

export interface Denial {
  /** The name of the caller's executable. */
  readonly program: string;
  readonly role: CallerRole;
  readonly target: { readonly port: number } | { readonly path: string };
}

export interface DenialLog {
  /** Like that of the mechanism, but the denied calls are logged with this role. */
  wrapperFor(denied: Denied, role: CallerRole): readonly string[];
  /** Resolves to the first denied call of each role to each server so far. */
  calls(): Promise<readonly Denial[]>;
  /** Resolves to what the last result of `calls` may lack, as in "the calls of go". Null if it is complete. */
  unreported(): Promise<string | null>;
  /** False if the sandbox has certainly caused no error so far. */
  mayHaveDenied(): boolean;
  close(): void;
}

export interface Mechanism {
  readonly deniesSockets: boolean;
  /** What `strerror` says about a denied connection. */
  readonly error: string;
  /** The name of that error, which Node prints instead. */
  readonly code: string;
  /** Returns a program with its first arguments. It takes `FILE ARGV0 ARGUMENT…`, and executes that in its own place. */
  wrapperFor(denied: Denied): readonly string[];
  openLog(): Promise<DenialLog>;
  close(): void;
}
