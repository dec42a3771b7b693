import { describe, expect, it } from 'vitest';
import { parseLog, recordBytes, recordKinds } from '../../../../src/run/isolation/routing/sandbox/landlock-records.ts';

/** Each record is written as `KIND NUMBER NAME`. */
function logOf(...records: readonly string[]): Buffer {
  const kinds = new Map(Object.entries(recordKinds));
  return Buffer.concat(
    records.map((text) => {
      const [kind = '', number, name = ''] = text.split(' ');
      const record = Buffer.alloc(recordBytes);
      record.writeInt32LE(kinds.get(kind) ?? 0);
      record.writeInt32LE(Number(number), 4);
      record.write(name, 8);
      return record;
    }),
  );
}

describe("the log of Linux's sandbox", () => {
  it('has the first denied call to each port, and ignores a record that is still being written', () => {
    const log = logOf('denied 5432 psql', 'denied 4444 curl', 'denied 5432 java', 'denied 1 late');
    expect(parseLog(log.subarray(0, -1)).calls).toEqual([
      { program: 'psql', target: { port: 5432 } },
      { program: 'curl', target: { port: 4444 } },
    ]);
  });

  it.for([
    ['an exec after which the library loads', ['executing 7 sh', 'observed 7'], []],
    ['an exec after which it does not', ['executing 7 go', 'observed 8'], ['go']],
    ['a shell that becomes such a program', ['observed 7', 'executing 7 go'], ['go']],
    ['a spawn that the parent logs late', ['observed 7', 'spawned 7 sh'], []],
    ['a spawn of a static program', ['spawned 7 go'], ['go']],
    ['a late spawn of a shell that has become one', ['observed 7', 'executing 7 go', 'spawned 7 sh'], ['go']],
  ] as const)('tells the unobserved programs from %s', ([, records, names]) => {
    expect([...parseLog(logOf(...records)).unobserved.values()]).toEqual(names);
  });
});
