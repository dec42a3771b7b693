/** Corrects a trace for the tables of MySQL that have no transactions, such as those of MyISAM. The wire does not show them. Pure. */
import type { Write } from '../../faults/model/write.ts';
import { incompleteRollback } from '../../faults/protocols/mysql/writes.ts';
import type { Trace } from '../call-sites.ts';

/** By server, the lower-case names of its tables without transactions: with their database, and without if that is unambiguous. */
export type TablesWithoutTransactions = ReadonlyMap<string, ReadonlySet<string>>;

/** A write to such a table takes effect with its own statement, whether a commit, a rollback or a lost connection follows. */
export function withImmediateWrites(trace: Trace, tables: TablesWithoutTransactions): Trace {
  return trace.map((call) => {
    const names = tables.get(call.server);
    if (names === undefined || names.size === 0) return call;
    const isImmediate = ({ target }: Write): boolean => names.has(target.toLowerCase());
    const { committed = [], unchecked = [], ...rest } = call;
    const lasting = [...committed.filter((write) => !isImmediate(write)), ...(call.executed ?? []).filter(isImmediate)];
    const unknown = unchecked.filter(({ what }) => what !== incompleteRollback.what);
    return {
      ...rest,
      ...(lasting.length > 0 && { committed: lasting }),
      ...(unknown.length > 0 && { unchecked: unknown }),
    };
  });
}
