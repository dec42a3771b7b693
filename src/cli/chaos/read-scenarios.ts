/** Reads and lints the scenarios of a command line. The scenarios' warnings are printed, and stay in each file's `qualifiers`. */

import { formatProblem, noticeOf } from '../../base/files/problem.ts';
import { errnoText } from '../../base/go/errno.ts';
import { isQualifier, noticeText } from '../../base/notices/notice.ts';
import { acceptanceHints, atPlace, type Hint, type Qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWords } from '../../base/shell/shell-word.ts';
import { errorsAndWarnings } from '../../chaos/runner/lint/lint.ts';
import type { ClusterFlags } from '../../chaos/runner/options/run-options.ts';
import type { Step } from '../../chaos/scenario/scenario.ts';
import { readScenarioFile, type ScenarioFile } from '../../chaos/scenario-file.ts';
import { emptyFolderText } from '../../chaos/scenario-folder.ts';
import { bareShareWarning } from '../../faults/planning/bare-share.ts';
import { repeatedFlagHints } from '../../faults/planning/parse.ts';
import { reportAll } from '../../run/report.ts';
import { type RemoteValues, remoteOptions } from '../command-line/remote-flags.ts';
import { complain } from '../output/complain.ts';

/** Returns what the flags say about the cluster of every scenario. */
export function clusterFlags(flags: ClusterFlags & RemoteValues): ClusterFlags {
  // Scenarios resolve this path against the working folder.
  const procfile = flags.procfile === '-' ? '/dev/stdin' : flags.procfile;
  return { ...flags, procfile, remote: remoteOptions(flags, process.cwd()) };
}

/** Reads all scenarios, or says what is wrong with them. The error has the problems of each file. */
export async function readScenarios(
  files: readonly string[],
  flags: ClusterFlags,
): Promise<Result<readonly ScenarioFile[], readonly (readonly string[])[]>> {
  if (files.length === 0) complain('missing scenario file: pass one, or create one with clusterctl chaos init');
  const read = await Promise.all(files.map((file) => checkScenario(file, flags)));
  const problems = read.map((result) => (result.ok ? [] : result.error));
  for (const ofFile of problems) reportAll(ofFile, complain);
  const good = read.flatMap((result) => (result.ok ? [result.value] : []));
  return good.length < Math.max(1, files.length) ? err(problems) : ok(good);
}

/** Adds hints that have been printed to the qualifiers of a file, so that the file's result lists the hints. */
export function withHints<File extends ScenarioFile>(file: File, hints: readonly Hint[]): File {
  return { ...file, qualifiers: [...hints, ...(file.qualifiers ?? [])] };
}

async function checkScenario(file: string, flags: ClusterFlags): Promise<Result<ScenarioFile, readonly string[]>> {
  const read = readScenario(file);
  if (!read.ok) return read;

  const { setup, steps, policy } = read.value.scenario;
  const problems = await errorsAndWarnings(read.value.scenario, file, flags);
  const ofFaults = faultQualifiers(file, [...setup, ...steps]);
  const qualifiers = [
    ...acceptanceHints(policy.acceptWarnings, file),
    ...ofFaults.filter(({ code }) => code !== 'bare-share'),
    ...problems.map(noticeOf).filter(isQualifier),
  ];
  reportAll(qualifiers.map(noticeText), complain);

  const errors = [
    ...ofFaults.flatMap(({ code, place, text }) => (code === 'bare-share' ? atPlace(place, text) : [])),
    ...problems.filter(({ severity }) => severity === 'error').map(formatProblem),
  ];
  return errors.length === 0 ? ok({ ...read.value, qualifiers }) : err(errors);
}

function faultQualifiers(file: string, steps: readonly Step[]): Qualifier[] {
  return steps.flatMap(({ action, line }) => {
    if ('steps' in action) return faultQualifiers(file, action.steps);
    if (action.type !== 'fault') return [];
    const words = shellWords(action.text) ?? action.text.split(' ');
    const found = [bareShareWarning(action.command, words) ?? [], repeatedFlagHints(words)].flat();
    return found.map((item) => ({ ...item, place: `${file}:${line}` }));
  });
}

function readScenario(file: string): Result<ScenarioFile, readonly string[]> {
  try {
    return readScenarioFile(file);
  } catch (error) {
    return err([`${file}: ${emptyFolderText(file) ?? errnoText(error)}`]);
  }
}
