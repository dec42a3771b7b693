// `npm run sim:mutants`: plants one bug after the other in the simulated member, and reports after how many seeds, and by which check, each
// was found. A bug counts as found only if the unchanged code passes the same seed.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { bundleSim } from './bundle-sim.mjs';
import { readMutants } from './mutants.mjs';

const usage = `Usage: npm run sim:mutants -- [NAME…] [--seeds N] [--from S] [--record] [--known] [--changed REV] [--sample N]

  NAME…          only these mutants
  --changed REV  only those in files that have changed since this commit
  --sample N     at most so many of them
  --seeds N      seeds that each has to survive, and as many with trials and busy ones after them (default: 300)
  --from S       the first of them (default: 1)
  --known        begin with the seed that killed each of them before, and then with seeds of the same kind
  --record       write the killing seeds to test/simulator/mutants/killed.tsv`;

const root = fileURLToPath(new URL('..', import.meta.url));
const killedFile = join(root, 'test', 'simulator', 'mutants', 'killed.tsv');
const folder = join(root, 'dist', 'sim');
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string', default: '300' },
    from: { type: 'string', default: '1' },
    changed: { type: 'string' },
    sample: { type: 'string' },
    known: { type: 'boolean', default: false },
    record: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const all = readMutants();
const unknown = positionals.filter((name) => !all.has(name));
if (unknown.length > 0) {
  console.error(`sim:mutants: there is no mutant ${unknown.join(', ')}; there are ${[...all.keys()].join(', ')}`);
  process.exit(2);
}
const killed = readKilled();
const clean = join(folder, 'clean.mjs');
await bundleSim(clean, undefined, { sourcemap: false });

/** Whether the unchanged code passes a seed, by the seed and how it runs. Many mutants die of the same few seeds. */
const cleanRuns = new Map();
const waiting = sampleOf(await inChangedFiles(positionals.length > 0 ? positionals : [...all.keys()]));
if (values.known) await runCleanTogether(waiting);
const found = [];
const survived = [];
await Promise.all(Array.from({ length: availableParallelism() }, work));
const counts = found.map(({ seeds }) => seeds).sort((a, b) => a - b);
console.log(
  `${found.length} killed, ${survived.length} survived; median after ${counts[counts.length >> 1] ?? 0} seeds`,
);
if (survived.length > 0) console.log(`survived: ${survived.sort().join(', ')}`);
process.exitCode = survived.length === 0 ? 0 : 1;

/** Returns the mutants that --changed asks for. A file that has only moved, or has only other imports, has not changed. */
async function inChangedFiles(names) {
  if (values.changed === undefined) return names;
  const imports = "^import |^} from '|^  (type )?[A-Za-z0-9]+,$";
  const diff = ['diff', '--find-renames', '--numstat', '-z', `--ignore-matching-lines=${imports}`, values.changed];
  const { stdout } = await execa('git', diff, { cwd: root });
  // Each file has its added and deleted lines, and one path, or two if it has moved.
  const files = [...stdout.matchAll(/(\d+)\t(\d+)\t(?:\0[^\0]+\0)?([^\0]+)\0/g)];
  const changed = new Set(files.filter(([, added, deleted]) => added + deleted !== '00').map(([, , , path]) => path));
  return names.filter((name) => [...all.get(name).edits.keys()].some((source) => changed.has(source)));
}

/** Returns the mutants that --sample asks for. Their names decide, so a further changed file leaves most of the sample as it is. */
function sampleOf(names) {
  const length = Number(values.sample ?? names.length);
  if (length >= names.length) return names;
  if (!Number.isInteger(length) || length < 1) throw new Error(`--sample needs a number above 0, not ${values.sample}`);
  console.log(`planting ${length} of ${names.length}`);
  const rank = (name) => createHash('sha256').update(name).digest().readUInt32BE();
  return names.toSorted((a, b) => rank(a) - rank(b)).slice(0, length);
}

async function work() {
  for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
    const kill = await kills(name);
    if (kill === null) {
      survived.push(name);
      console.log(`SURVIVED ${name}: ${all.get(name).what}`);
    } else {
      found.push({ name, ...kill });
      if (values.record) record(name, kill);
      console.log(
        `killed ${name} by "${kill.check}" after ${kill.seeds} seeds (${kill.seed}${kill.mode === 'quick' ? '' : ` ${kill.mode}`})`,
      );
    }
  }
}

function record(name, { seed, check, mode }) {
  killed.set(name, { seed, check, mode });
  const rows = [...killed].filter(([known]) => all.has(known)).sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(
    killedFile,
    rows
      .map(([known, kill]) => `${known}\t${kill.seed}\t${kill.check}${kill.mode === 'quick' ? '' : `\t${kill.mode}`}\n`)
      .join(''),
  );
}

/** Returns the first seed that fails with the mutant but passes without it, or null if there is none. */
async function kills(name) {
  const bundle = join(folder, `${name}.mjs`);
  const { members } = all.get(name);
  await bundleSim(bundle, all.get(name).edits, { sourcemap: false });
  try {
    const known = killed.get(name);
    if (known !== undefined && values.known) {
      const kill = await firstFailure(bundle, known.seed, 1, members, known.mode);
      if (kill !== null && (await passesClean(kill))) return { ...kill, seeds: 1 };
    }
    // Quick runs take the least time. A bug that they did not show before has shown in runs of another kind.
    const modes = new Set([...(values.known ? [] : ['quick']), known?.mode ?? 'quick', 'quick', 'trials', 'busy']);
    for (const [before, mode] of [...modes].entries()) {
      const kill = await search(name, bundle, members, mode);
      if (kill !== null) return { ...kill, seeds: before * Number(values.seeds) + kill.seeds };
    }
    return null;
  } finally {
    rmSync(bundle, { force: true });
  }
}

async function search(name, bundle, members, mode) {
  const from = Number(values.from);
  const end = from + Number(values.seeds);
  for (let next = from; next < end;) {
    const kill = await firstFailure(bundle, next, end - next, members, mode);
    if (kill === null) return null;
    if (await passesClean(kill)) return { ...kill, seeds: kill.seed - from + 1 };
    console.log(`seed ${kill.seed} fails without ${name}, too`);
    next = kill.seed + 1;
  }
  return null;
}

/**
 * Runs the seeds that killed these mutants before with the unchanged code, in one process: a process for each takes longer than its seed. If
 * one fails, each is run again when it is needed.
 */
async function runCleanTogether(names) {
  const runs = names.filter((name) => killed.has(name)).map((name) => ({ ...all.get(name), ...killed.get(name) }));
  const list = join(folder, `known.${process.pid}`);
  for (const members of new Set(runs.map((run) => run.members))) {
    const own = runs.filter((run) => run.members === members);
    writeFileSync(list, [...new Set(own.map(({ seed, mode }) => `${seed} ${mode}\n`))].join(''));
    const { exitCode } = await execa(process.execPath, [clean, '--list', list, '--members', String(members)], {
      stdin: 'ignore',
      reject: false,
    });
    if (exitCode === 0) for (const run of own) cleanRuns.set(nameOf(run), Promise.resolve(true));
  }
  rmSync(list, { force: true });
}

function nameOf({ seed, members, mode }) {
  return `${seed} ${members} ${mode}`;
}

function passesClean({ seed, members, mode }) {
  const run = nameOf({ seed, members, mode });
  if (!cleanRuns.has(run))
    cleanRuns.set(
      run,
      firstFailure(clean, seed, 1, members, mode).then((failure) => failure === null),
    );
  return cleanRuns.get(run);
}

/**
 * Runs seeds in order until one fails. The simulator reports a crash or an endless loop as a failed seed, so this needs no timeout.
 * Throws if the process fails in another way, which says nothing about the planted bug.
 */
async function firstFailure(bundle, from, seeds, members, mode) {
  const args = ['--until-fail', '--jobs', '1', '--seeds', seeds, '--from', from, '--members', members].map(String);
  if (mode !== 'quick') args.push(`--${mode}`);
  const how = { members, mode };
  const { exitCode, all, shortMessage } = await execa(process.execPath, [bundle, ...args], {
    stdin: 'ignore',
    all: true,
    reject: false,
  });
  const failure = /^seed (\d+) fails: ([^:]+): /m.exec(all);
  if (failure !== null) return { seed: Number(failure[1]), check: failure[2], ...how };
  if (exitCode === 0) return null;
  throw new Error(`the simulator reported no failed seed. ${shortMessage}\n${all.slice(-2000)}`);
}

function readKilled() {
  if (!existsSync(killedFile)) return new Map();
  const rows = readFileSync(killedFile, 'utf8').trimEnd().split('\n');
  return new Map(
    rows.map((row) => {
      const [name, seed, check, mode = 'quick'] = row.split('\t');
      return [name, { seed: Number(seed), check, mode }];
    }),
  );
}
