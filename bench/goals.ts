/**
 * Prints the main table of docs/reference/performance.md: the bundled member beside real etcd in one run, with the goal of each row.
 *
 *   REAL_ETCD_DIR=<folder with etcd, etcdctl and benchmark> npm run bench [-- goals --rounds 5 --scale 1 --only TRIAL,… --other CHECKOUT]
 *
 * `--other` adds the member of another checkout. With `--scale 0.1`, loads and files are a tenth as large. Without `--only`, the
 * table of bench/links.ts follows.
 */
import { execFileSync } from 'node:child_process';
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { median, realFolder, type Subject } from './support/member-load.ts';
import { type Figures, trials } from './support/trials.ts';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    scale: { type: 'string', default: '1' },
    only: { type: 'string' },
    other: { type: 'string' },
  },
});
const subjects: readonly Subject[] = [
  { name: 'etcd 3.6.5', binary: join(realFolder(), 'etcd') },
  { name: 'bundled', binary: resolve('dist/shims/etcd') },
  ...(values.other === undefined ? [] : [{ name: 'other', binary: resolve(values.other, 'dist/shims/etcd') }]),
];

/** The name of each figure, its title, and its goal. */
const rows: readonly (readonly [string, string, string])[] = [
  ['loneWait', 'one client, three new members: wait for a put, µs', ''],
  ['loneCpu', '  CPU, µs', '1.5 ×'],
  ['calls', '  function calls', ''],
  ['messages', '  messages between members', ''],
  ['firstPut', 'from exec to the first put, three members, ms', ''],
  ['firstPutCpu', '  CPU, ms', '2.5 ×'],
  ['objects', '  CPU with processes: false, after the first, ms', '0.4 ×'],
  ...[
    ['put', 'put, three members', '0.3 ×'],
    ['putAlone', 'put, one member', ''],
    ['txn-put', 'txn, three members', '0.3 ×'],
    ['range l', 'linearizable range, three members', '0.25 ×'],
    ['keep-alive', 'keep-alive, three members', '0.25 ×'],
  ].flatMap(([name = '', title, goal = '']) => [
    [name, `1000 clients: ${title}, req/s`, ''] as const,
    [`${name} cpu`, '  CPU, µs', goal] as const,
  ]),
  ['memoryOfThree', 'memory after these loads, PSS of all three, MB', '1 ×'],
  ['memoryAlone', 'memory after the puts, one member, MB', '1.2 ×'],
  ['memoryIdle', '  half a minute later, MB', '1.2 ×'],
  ['hash', `CPU on ${200 * Number(values.scale)} MB: HashKV, ms`, '2 ×'],
  ['snapshot', '  snapshot, ms', '1 ×'],
  ['keys', '  range of all keys without values, ms', '1 ×'],
  ['peak', '  peak memory so far, MB', ''],
  ['range', '  range of all keys with values, ms', '1 ×'],
  ['rangePeak', '  peak memory so far, MB', ''],
  ['scattered', '  the same range, keys written in random order, ms', '1 ×'],
  ['lock', 'CPU for 1000 lock waiters to queue, ms', '1 ×'],
  ['quiet', 'CPU for 20 watches from the start on a quiet key, ms', '1 ×'],
];

const measured: Figures[][] = [];
for (const name of values.only?.split(',') ?? Object.keys(trials)) {
  const trial = trials[name];
  if (trial === undefined) throw new Error(`there is no trial ${name}; there are: ${Object.keys(trials).join(', ')}`);
  // A count is the same in each round.
  const rounds = name === 'calls' ? 1 : Number(values.rounds);
  for (let round = 1; round <= rounds; round++) {
    console.error(`${name}: round ${round} of ${rounds}, load ${loadavg()[0]?.toFixed(1)}`);
    measured.push(await trial(subjects, Number(values.scale)));
  }
}

const line = (title: string, cells: readonly string[]): void =>
  console.log(title.padEnd(56) + cells.map((cell) => cell.padStart(11)).join(''));
const shown = (figure: number, digits: number, unit = ''): string =>
  Number.isNaN(figure) ? '' : figure.toFixed(digits) + unit;
line(`medians of ${values.rounds} rounds`, [
  ...subjects.flatMap(({ name }, i) => (i === 0 ? [name] : [name, 'ratio'])),
  'goal',
]);
for (const [name, title, goal] of rows) {
  const [real = Number.NaN, ...ours] = subjects.map((_, i) =>
    median(measured.flatMap((round) => round[i]?.[name] ?? [])),
  );
  if (ours.every(Number.isNaN)) continue;
  const cells = ours.flatMap((figure) => [shown(figure, figure < 100 ? 1 : 0), shown(figure / real, 2, ' ×')]);
  line(title, [shown(real, real < 100 ? 1 : 0), ...cells, goal]);
}
if (values.only === undefined) {
  console.log('\nThe relay. The goal for a new connection is 0.9 × Toxiproxy.');
  execFileSync(process.execPath, ['scripts/bench.mjs', 'links', '--rounds', values.rounds], { stdio: 'inherit' });
}
