/**
 * Measures how the time to read and check the history of a workload grows with its length.
 *
 *   npm run bench -- workloads [operations, 1000000]
 *
 * It prints CPU time instead of elapsed time, because other programs disturb it less.
 */
import { correctOperations, objectionsTo, parsed } from '../test/chaos/history/workloads/histories.ts';

const most = Number(process.argv[2] ?? 1_000_000);

function timed<T>(work: () => T): readonly [T, string] {
  const before = process.cpuUsage();
  const result = work();
  const { user, system } = process.cpuUsage(before);
  return [result, `${((user + system) / 1e6).toFixed(1)} s`];
}

for (const workload of ['set', 'counter', 'queue'] as const) {
  for (const count of [Math.ceil(most / 4), most]) {
    const lines = correctOperations(workload, 2, count).map(({ line: _, callMs, returnMs, ...rest }) =>
      JSON.stringify({ call: callMs, return: returnMs, ...rest }),
    );
    const text = `{"version":1,"workload":"${workload}"}\n${lines.splice(0).join('\n')}`;
    const [history, reading] = timed(() => parsed(text));
    const [objections, checking] = timed(() => objectionsTo(history));
    console.log(`${workload}, ${count} operations: read in ${reading}, checked in ${checking}`, ...objections);
  }
}
