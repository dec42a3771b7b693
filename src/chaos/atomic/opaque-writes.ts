/** Turns the calls that the relay cannot read into writes, so that their commits are compared too. Pure. */

import type { TracedCall } from '../../faults/model/call.ts';
import type { Unchecked, Write } from '../../faults/model/write.ts';
import type { Trace } from '../call-sites.ts';

export interface TracedWrite extends Write {
  /** The call that an opaque write stands for. It may precede the commit. */
  readonly origin?: TracedCall;
}

type CallWithWrites = Omit<TracedCall, 'committed'> & { readonly committed?: readonly TracedWrite[] };

/** Adds an opaque write to each call with which something unreadable has taken effect. */
export function withOpaqueWrites(trace: Trace): readonly CallWithWrites[] {
  const uncommitted = new Map<number, TracedWrite[]>();
  return trace.map((call) => {
    const { transaction, commitsUnchecked, committed = [] } = call;
    const opaque = (transaction === undefined ? undefined : uncommitted.get(transaction)) ?? [];
    opaque.push(...opaqueWritesOf(call).map((write) => ({ ...write, origin: call })));
    if (transaction !== undefined) uncommitted.set(transaction, opaque);
    const hasEffect = opaque.length > 0 && (transaction === undefined || commitsUnchecked);
    return hasEffect ? { ...call, committed: [...committed, ...opaque] } : call;
  });
}

/** Returns why no call to its database can be read, if this call may write to one. */
export function unreadDatabaseOf({ access, unchecked = [] }: TracedCall): Unchecked | undefined {
  return access === 'read' ? undefined : unchecked.find(({ isDatabase }) => isDatabase);
}

/** Returns the statement or script that an opaque write stands for. A connection that cannot be read has none. */
export function unreadStatementOf({ origin, target }: TracedWrite): Unchecked | undefined {
  return origin?.unchecked?.find(({ what }) => what === target);
}

/** The target of the opaque writes on a connection that cannot be read. */
export function callsTo(server: string): string {
  return `calls to ${server}`;
}

function opaqueWritesOf({ server, label, access, effect, unchecked = [] }: TracedCall): readonly Write[] {
  if (effect?.type === 'lose-request' || effect?.type === 'status') return [];
  return unchecked.flatMap(({ reason, what, isDatabase }): readonly Write[] => {
    if (reason === 'procedure' || reason === 'statement')
      return [{ store: 'sql', verb: 'opaque', target: what, count: 1, isRelative: true }];
    if (reason === 'outcome' || access === 'read') return [];
    const write = { store: 'http', verb: 'opaque', target: callsTo(server), count: 1 } as const;
    // Under TLS, a login after a fault looks like a write, so only calls that are known to write count one by one.
    if (access !== 'write') return [write];
    // Each label is a kind of its own, so that a repeated `update users` does not stand in for a lost `insert orders`.
    return [{ ...write, isRelative: true, ...(isDatabase && { columns: [label] }) }];
  });
}
