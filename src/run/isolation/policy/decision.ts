/** The one decision about a call from a test to a server on this machine for which the user has given no consent. Pure. */

/**
 * Whose server listens at an address:
 * - `absent`: none.
 * - `own`: one of the test, or of the process that calls the library.
 * - `related`: one of that process's children, or of a test around this one.
 * - `new`: one that another program has started after the test, at a port that was free.
 * - `start`: one of `clusterctl start`.
 * - `outside`: any other.
 */
export type Ownership = 'absent' | 'own' | 'related' | 'new' | 'start' | 'outside';

/** `private`: a store of which a test gets a private one. `store`: any other store. */
export type ServerClass = 'private' | 'store' | 'mail' | 'other';

export interface CallFacts {
  readonly ownership: Ownership;
  /** Whether the address is the default of a store, or the files name it as that of one. */
  readonly isStoreAddress: boolean;
  /** Whether the caller is the command of `test`, a step, a check or an action, and not a process. */
  readonly isCommand: boolean;
  /** Whether `start` runs one of the test's own entries there. */
  readonly isDevelopmentCopy: boolean;
  /** Probes the server, so it is called only if the result matters. */
  classify(): Promise<ServerClass>;
}

/** `closed` refuses only the call, whereas `refused` also ends the test. */
export type Decision = 'direct' | 'closed' | 'private' | 'refused';

export async function decide({
  ownership,
  isStoreAddress,
  isCommand,
  isDevelopmentCopy,
  classify,
}: CallFacts): Promise<Decision> {
  if (ownership === 'absent' || ownership === 'own') return 'direct';
  if (isDevelopmentCopy) return 'refused';
  if (ownership === 'new') return isStoreAddress ? 'closed' : 'direct';
  const mayUseOthers = ownership === 'related' || (isCommand && ownership === 'outside');
  const decisions: Readonly<Record<ServerClass, Decision>> = {
    private: 'private',
    mail: 'direct',
    store: ownership === 'related' ? 'direct' : 'refused',
    other: mayUseOthers ? 'direct' : 'refused',
  };
  return decisions[await classify()];
}
