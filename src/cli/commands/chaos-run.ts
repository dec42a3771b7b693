/** `clusterctl chaos run` breaks a cluster as scenarios say, and exits with a code for the result. */

import { randomInt } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errnoText } from '../../base/go/errno.ts';
import { type Hint, qualifier } from '../../base/notices/qualifier.ts';
import type { Redacted } from '../../base/notices/redactor.ts';
import { messageOf } from '../../base/thrown.ts';
import { clearFolder, folderName } from '../../chaos/evidence/folder.ts';
import { junitXml } from '../../chaos/evidence/junit.ts';
import { type Outcome, type ScenarioResult, severest } from '../../chaos/result/result.ts';
import { scenarioFilesAt } from '../../chaos/scenario-folder.ts';
import { ChaosScreen } from '../chaos/chaos-screen.ts';
import { clusterFlags, readScenarios, withHints } from '../chaos/read-scenarios.ts';
import { type Played, play } from '../chaos/scenario-play.ts';
import { defineCommand } from '../command-line/command.ts';
import { durationFlag, numberFlag, switchFlag, textFlag, unlisted, type Values } from '../command-line/flags.ts';
import { outputFlags, scenarioFlags, styleFlags } from '../command-line/shared-flags.ts';
import { policyOf, showAcceptanceHints, warningFlags } from '../command-line/warning-flags.ts';
import { exitCode } from '../exit-codes.ts';
import { complain, misused } from '../output/complain.ts';
import { printResult, wantsJson } from '../output/output.ts';
import { abortOnSignal } from '../start/signals.ts';

export const exitCodes: Readonly<Record<Outcome, number>> = {
  passed: exitCode.ok,
  failed: exitCode.failed,
  inconclusive: exitCode.undecided,
};

/** Seeds that are easy to read out. */
export const seedMax = 1_000_000;

/** Without --repeat, --until-fail gives up on a scenario after so many inconclusive rounds in a row. */
const missesMax = 20;

export const ownFlags = {
  seed: numberFlag('Make the random choices of an earlier run', 0, 10 ** 15 - 1, 'a number of 15 digits at most'),
  repeat: numberFlag('Run N times, each time with the next seed', 1, 999_999, 'how often'),
  'until-fail': switchFlag('Repeat until a round fails'),
  'fail-fast': switchFlag('End the steps at a violation that is seen while they run'),
  linger: durationFlag('With --fail-fast: wait this long for a probe to recover'),
  ...warningFlags,
  ...scenarioFlags,
  report: textFlag('Keep all evidence in this folder', { type: 'folders' }),
  'discard-data': switchFlag('Leave the data directories out of the evidence'),
  junit: textFlag('Write results for CI systems', { type: 'files' }),
  ...outputFlags,
  color: styleFlags.color,
  ...unlisted({ trial: switchFlag('Run a trial for the search that reads standard error') }),
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Run scenarios, each on a new cluster or on --endpoints',
  usage: 'FILE…',
  details: `--fail-fast ends the steps at a crash, a failed probe or assertion, a missed
failover, missing progress, or a term that decreases, and skips the final
expect. Lost writes, stale reads, two leaders and gaps are seen only afterwards,
in what was recorded until then.`,
  example: 'clusterctl chaos run leader-loss.yaml --repeat 3',
  operands: [{ type: 'files' }],
  flags: ownFlags,
  isTest: true,
  // Whatever a program of the user has left open must not keep this process alive.
  async run({ words, flags, hints }) {
    const code = await runScenarios(words, flags, [...hints, ...showAcceptanceHints(flags)]);
    // A large result does not fit into the buffer of a pipe.
    if (process.stdout.writableLength > 0) await new Promise((resolve) => process.stdout.write('', resolve));
    return process.exit(code);
  },
});

async function runScenarios(files: readonly string[], flags: OwnValues, hints: readonly Hint[]): Promise<number> {
  if (flags.linger !== null && !flags['fail-fast']) return misused('--linger requires --fail-fast');
  const ofCluster = clusterFlags(flags);
  const read = await readScenarios(files.flatMap(scenarioFilesAt), ofCluster);
  if (!read.ok) return exitCode.usage;
  const stepless = read.value.filter(({ scenario }) => scenario.steps.length === 0);
  for (const { file } of stepless)
    complain(`${file} has no steps: add some, or let clusterctl chaos explore find them`);
  if (stepless.length > 0) return exitCode.usage;
  const { junit, report } = flags;
  /** Null if each scenario has its own `rounds`. */
  const repeats = flags.repeat ?? (flags['until-fail'] ? Number.POSITIVE_INFINITY : null);
  const rounds = repeats ?? Math.max(...read.value.map(({ scenario }) => scenario.rounds ?? 1));
  const isSingle = read.value.length === 1 && (repeats ?? 1) === 1;
  if (!makeFolders(junit, report, isSingle)) return exitCode.usage;
  const interrupted = new AbortController();
  const interruptedCode = abortOnSignal(interrupted);
  const screen = new ChaosScreen(flags.color, wantsJson(flags));
  const plays = new Set(
    read.value.map((file) => ({ file, misses: 0, firstSeed: flags.seed ?? file.scenario.seed ?? randomInt(seedMax) })),
  );
  const folders = new Set<string>();
  const played: Played[] = [];
  for (let round = 0; round < rounds && plays.size > 0 && !interrupted.signal.aborted; round++) {
    for (const entry of plays) {
      const { file, firstSeed } = entry;
      const ownRounds = file.scenario.rounds ?? 1;
      const seed = firstSeed + (repeats === null ? 0 : round);
      const keptIn =
        report === null || isSingle ? report : newFolder(join(report, folderName(file.scenario.name, seed)), folders);
      const last = await play(withHints(file, hints), {
        seed,
        flags: ofCluster,
        policy: policyOf(flags),
        isTrial: flags.trial,
        failsFast: flags['fail-fast'],
        lingerMs: flags.linger ?? 0,
        discardsData: flags['discard-data'],
        keptIn,
        round: repeats === null && ownRounds > 1 ? `round ${round + 1} of ${ownRounds}` : undefined,
        screen,
        interrupted: interrupted.signal,
        onInterimResult(interim) {
          if (junit !== null) writeJunit(junit, [...played.map(({ result }) => result), interim]);
        },
      });
      played.push(last);
      if (interrupted.signal.aborted) break;
      if (last.type !== 'begun') plays.delete(entry); // the scenario could not begin the next time either
      if (repeats === null && (last.result.outcome === 'failed' || round + 1 === ownRounds)) plays.delete(entry);
      entry.misses = last.result.outcome === 'inconclusive' ? entry.misses + 1 : 0;
      if (flags.repeat === null && entry.misses === missesMax) {
        complain(
          `${file.file}: giving up after ${missesMax} inconclusive rounds in a row; --repeat sets another limit`,
        );
        plays.delete(entry);
      }
    }
    if (flags['until-fail'] && played.some(({ result }) => result.outcome === 'failed')) break;
  }
  const results = played.map(({ result }) => result);
  if (junit !== null) writeJunit(junit, results);
  const outcome = severest(results.map((result) => result.outcome));
  printResult(flags, { version: 1, outcome, scenarios: results }, []);
  if (interrupted.signal.aborted) {
    complain(played.at(-1)?.type === 'failed' ? 'interrupted' : 'interrupted; everything is healed and stopped');
    return interruptedCode();
  }
  const worst = results.findLast((result) => result.outcome === outcome);
  if (worst !== undefined && worst !== results.at(-1)) screen.recall(worst);
  if (rounds > 1) screen.total(results.map((result) => result.outcome));
  const isMistaken = outcome !== 'failed' && played.some(({ type }) => type === 'usage');
  return isMistaken ? exitCode.usage : exitCodes[outcome];
}

/** Creates the output folders up front, since scenarios are slow. On failure, prints the error and returns false. */
function makeFolders(junit: string | null, report: string | null, isSingle: boolean): boolean {
  try {
    if (junit !== null) mkdirSync(dirname(junit), { recursive: true });
    if (report !== null) mkdirSync(report, { recursive: true });
    // A single scenario uses the folder directly, unless unrelated files are in the way.
    if (report !== null && !isSingle) clearFolder(report);
    return true;
  } catch (error) {
    complain(
      `cannot prepare the folders for the results: ${messageOf(error)}: choose writable paths for --report and --junit`,
    );
    return false;
  }
}

/** The verdict is worth more than the file, so a failure to write the file is only a hint. */
export function writeJunit(file: string, results: readonly Redacted<ScenarioResult>[]): void {
  try {
    writeFileSync(file, junitXml(results));
  } catch (error) {
    complain(qualifier('incomplete-evidence', `cannot write the JUnit report ${file}: ${errnoText(error)}`));
  }
}

/** Returns the path, with a number if another scenario of the same name has that path already. */
function newFolder(path: string, taken: Set<string>): string {
  let folder = path;
  for (let number = 2; taken.has(folder); number++) folder = `${path}-${number}`;
  taken.add(folder);
  return folder;
}
