/**
 * The one decision about a call from a test to a server on this machine. Each routing asks here, and obeys. Pure.
 * docs/reference/private-servers.md states the same rule for users.
 */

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

/** `private`: a store of which a test gets a private one. `store`: any other store. `tool`: a mail catcher or a debugger. */
export type ServerClass = 'private' | 'store' | 'tool' | 'other';

/** A `command` is that of `clusterctl test`, a step, a check, an action or a `stop` command. */
export type CallerRole = 'process' | 'command';

/** These facts cost a scan of the processes, a probe or a request to Docker. */
export interface ObservedFacts {
  readonly ownership: Ownership;
  readonly serverClass: ServerClass;
  /** Whether the server is in a container, while an entry with `shareData` runs containers, and whether that entry names it. */
  readonly sharedContainer: 'none' | 'unnamed' | 'named';
}

export interface CallFacts extends Partial<ObservedFacts> {
  readonly caller: CallerRole;
  /**
   * - `run`: a participant of the run, which includes the members of a cluster that runs elsewhere.
   * - `store`: the default address of a store, or one that the files name as a store's.
   * - `tool`: DNS, or the address of a proxy, of Docker or of a debugger.
   * - `socket`: a unix socket that is no store's.
   */
  readonly address: 'run' | 'store' | 'tool' | 'socket' | 'other';
  /** A `tolerated` server may be used unless it gets a private one. */
  readonly consent: 'shared' | 'tolerated' | 'none';
  /** Whether `start` runs one of the test's own entries there. */
  readonly isDevelopmentCopy: boolean;
}

/** `closed` refuses only the call, whereas `refused` also ends the test. */
export type Decision = 'direct' | 'closed' | 'private' | 'refused';

/** Returns the decision, or the next fact that it depends on. So no server is probed needlessly. */
export function decide(facts: CallFacts): Decision | { readonly needs: keyof ObservedFacts } {
  const { caller, address, consent, ownership, serverClass, sharedContainer } = facts;
  if (consent === 'shared' || address === 'run' || address === 'tool' || address === 'socket') return 'direct';

  if (ownership === undefined) return { needs: 'ownership' };
  if (ownership === 'absent' || ownership === 'own') return 'direct';
  if (facts.isDevelopmentCopy) return 'refused';
  if (ownership === 'new') return address === 'store' ? 'closed' : 'direct';

  if (serverClass === undefined) return { needs: 'serverClass' };
  const isPrivate = serverClass === 'private';
  if (serverClass === 'tool' || (!isPrivate && (ownership === 'related' || consent === 'tolerated'))) return 'direct';
  if (ownership === 'start') return isPrivate ? 'private' : 'refused';

  // Faults on an entry that has taken over a container would miss a private server.
  if (sharedContainer === undefined) return { needs: 'sharedContainer' };
  if (sharedContainer === 'named' || (sharedContainer === 'unnamed' && !isPrivate)) return 'direct';
  if (isPrivate) return 'private';
  // A build tool that cannot reach its daemon starts another one, within the test.
  return caller === 'command' && serverClass === 'other' ? 'closed' : 'refused';
}
