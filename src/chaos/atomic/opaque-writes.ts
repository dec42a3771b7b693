/** Turns the calls that the relay cannot read into writes, so that their commits are compared too. Pure. */

import type { TracedCall } from '../../faults/model/call.ts';
import type { Write } from '../../faults/model/write.ts';
import type { Trace } from '../call-sites.ts';

/** Adds an opaque write to each call with which something unreadable has taken effect. */
export function withOpaqueWrites(trace: Trace): Trace {
  const uncommitted = new Map<number, Write[]>();
  return trace.map((call) => {
    const { transaction, commitsUnchecked, committed = [] } = call;
    const opaque = (transaction === undefined ? undefined : uncommitted.get(transaction)) ?? [];
    opaque.push(...opaqueWritesOf(call));
    if (transaction !== undefined) uncommitted.set(transaction, opaque);
    const hasEffect = opaque.length > 0 && (transaction === undefined || commitsUnchecked);
    return hasEffect ? { ...call, committed: [...committed, ...opaque] } : call;
  });
}

function opaqueWritesOf({ server, access, effect, unchecked = [] }: TracedCall): readonly Write[] {
  if (effect?.type === 'lose-request' || effect?.type === 'status') return [];
  return unchecked.flatMap(({ reason, what }): readonly Write[] => {
    if (reason === 'procedure' || reason === 'statement')
      return [{ store: 'sql', verb: 'opaque', target: what, count: 1, isRelative: true }];
    if (reason === 'outcome' || access === 'read') return [];
    // Under TLS, a login after a fault looks like a write, so only calls that are known to write count one by one.
    return [
      {
        store: 'http',
        verb: 'opaque',
        target: `calls to ${server}`,
        count: 1,
        ...(access === 'write' && { isRelative: true }),
      },
    ];
  });
}
