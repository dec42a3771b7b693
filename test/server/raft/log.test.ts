import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Entry, entryType } from '../../../src/etcd/proto/raftpb.ts';
import { Log } from '../../../src/server/raft/log.ts';

const steps = fc.array(fc.tuple(fc.constantFrom('append', 'replace', 'compact'), fc.nat(12)), { maxLength: 40 });

test('the log answers as a plain list of all entries would, however it is replaced and compacted', async () => {
  await fc.assert(
    fc.property(steps, fc.nat(), fc.nat(), (all, someIndex, someTerm) => {
      const log = new Log({ index: 0, term: 0 }, [], 0);
      const list: Entry[] = [];
      let term = 1;
      for (const [step, count] of all) {
        if (step === 'compact') {
          log.commit(Math.min(log.lastIndex, log.committed + count));
          log.compact(log.committed);
          continue;
        }
        if (step === 'replace') {
          term++;
          list.length = Math.max(log.committed, list.length - count);
        }
        const added = [1, 2, 3].map((at) => ({ type: entryType.normal, term, index: list.length + at, data: null }));
        list.push(...added);
        log.merge(list.slice(log.committed));
      }
      const start = log.start.index;
      expect(log.slice(start + 1)).toEqual(list.slice(start));
      expect([log.termAt(start - 1), log.termAt(list.length + 1)]).toEqual([null, null]);
      const other = { index: someIndex % (list.length + 3), term: someTerm % (term + 1) };
      const possible = list.filter(({ index, term }) => index <= other.index && (index < start || term <= other.term));
      expect(log.lastPossibleMatch(other)).toBe(possible.at(-1)?.index ?? 0);
    }),
  );
});
