/** Lists the functions that three members call for one put, the most frequent first: `npm run bench -- calls [LINES]`. */
import { callsOfPut } from '../test/support/member/put-calls.ts';

const calls = [...(await callsOfPut(60))].sort(([, a], [, b]) => b - a);
for (const [name, times] of calls.slice(0, Number(process.argv[2] ?? 40))) {
  console.log(`${times.toFixed(1).padStart(8)} ${name}`);
}
const sum = (some: typeof calls): string => some.reduce((all, [, times]) => all + times, 0).toFixed(0);
console.log(
  `${sum(calls)} calls for a put, ${sum(calls.filter(([name]) => name.startsWith('node:')))} of them in Node`,
);
