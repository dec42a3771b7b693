/** `clusterctl chaos explore` searches for faults that break an application, and writes a scenario for each finding. */

import { randomInt } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { accessSync, constants, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import { descriptorOf } from '../../base/files/piped-files.ts';
import { formatProblem } from '../../base/files/problem.ts';
import { endedText, type Hint, mergedPolicy, qualifier, qualifierText } from '../../base/notices/qualifier.ts';
import type { Redacted, Redactor } from '../../base/notices/redactor.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import { messageOf } from '../../base/thrown.ts';
import { pathWithin } from '../../chaos/evidence/causes.ts';
import { createEvidenceFolder } from '../../chaos/evidence/folder.ts';
import { hasPasswords } from '../../chaos/evidence/scenario-copy.ts';
import { runSearch } from '../../chaos/run-search.ts';
import { scenarioProblems } from '../../chaos/runner/lint/lint.ts';
import type { ClusterFlags } from '../../chaos/runner/options/run-options.ts';
import { quietPlan, redactorOf } from '../../chaos/runner/options/secrets.ts';
import { answersFlags, answersLine } from '../../chaos/scenario/answers.ts';
import { actionsFile, scenarioOfCommands } from '../../chaos/scenario/from-commands.ts';
import { parseScenario } from '../../chaos/scenario/parse.ts';
import { withRaces } from '../../chaos/scenario/scenario.ts';
import { otherHostQualifiers } from '../../chaos/search/called-hosts.ts';
import { unwrittenFlags } from '../../chaos/search/process-lab.ts';
import { baselineLines, closingLines, inconclusiveLines } from '../../chaos/search/report.ts';
import { type Exploration, extentText, sequencesText, suitesOf } from '../../chaos/search/result.ts';
import type { Shard } from '../../chaos/search/selection.ts';
import { completed, projectOf, type Subject } from '../../chaos/search/subject.ts';
import { notReached } from '../../chaos/search/summary.ts';
import { checkedLines } from '../../chaos/search/totals.ts';
import { folderOfOnly, writeReport } from '../../chaos/search/write.ts';
import { readSequences } from '../../chaos/sequence-files.ts';
import { dumpForSearch } from '../../run/isolation/private-servers.ts';
import { defaultProcfile } from '../../run/options.ts';
import { examplesFolder, manualFolder } from '../../run/programs/programs.ts';
import type { RunPlan } from '../../run/project/plan.ts';
import { reportAll } from '../../run/report.ts';
import { clusterFlags, readScenarios, withHints } from '../chaos/read-scenarios.ts';
import { SearchOutput } from '../chaos/search-output.ts';
import { actionCommandsOf, actionFlags, actionFlagsProblem } from '../command-line/action-flags.ts';
import { defineCommand } from '../command-line/command.ts';
import {
  durationFlag,
  grouped,
  listFlag,
  numberFlag,
  optional,
  switchFlag,
  taking,
  textFlag,
  unlisted,
  type Values,
  valueFlag,
} from '../command-line/flags.ts';
import { remoteFlags } from '../command-line/remote-flags.ts';
import { outputFlags, scenarioFlags } from '../command-line/shared-flags.ts';
import { policyOf, showAcceptanceHints, warningFlags } from '../command-line/warning-flags.ts';
import { dashboardSettings } from '../dashboard/dashboard-settings.ts';
import { exitCode } from '../exit-codes.ts';
import { complain, misused } from '../output/complain.ts';
import { printResult, wantsJson } from '../output/output.ts';
import { tableLines } from '../output/table.ts';
import { wantsDashboard } from '../output/terminal-use.ts';
import { abortOnSignal } from '../start/signals.ts';
import { exitCodes, ownFlags as runFlags, seedMax, writeJunit } from './chaos-run.ts';

export const forDefaultMs = 10 * 60_000;
export const outDefault = 'found';
const remoteRefusal =
  'chaos explore does not run on a remote cluster, because it kills members and rolls back data: remove';
const passwordHint = qualifier(
  'incomplete-scenario',
  `--action contains a credential, which found scenarios mask: to run them, use a variable for it, or write ${actionsFile} with chaos init --action`,
);

const ownFlags = {
  ...actionFlags,
  ...scenarioFlags,
  ...grouped('What to test', {
    only: listFlag('Try only the faults with these words, such as call', 'PATTERN'),
    except: listFlag('Leave out the faults with these words', 'PATTERN'),
    races: switchFlag('Also overlap two executions of the actions'),
    members: scenarioFlags.members,
    procfile: scenarioFlags.procfile,
    formation: scenarioFlags.formation,
  }),
  ...grouped('Limits', {
    for: durationFlag('End the search after this time (default 10m)'),
    'max-findings': numberFlag('End the search after so many findings', 1, 1_000),
    jobs: numberFlag('Run so many trials at once (default: by CPU use)', 1, 64),
    shard: taking('I/N', valueFlag('Try only this part of the plan, such as 2/5', parseShard)),
    plan: switchFlag('Run without faults, and only print the trials'),
    seed: runFlags.seed,
    ...warningFlags,
  }),
  // These flags are known only to be refused with the reason.
  ...unlisted(remoteFlags),
  ...grouped('Output', {
    out: textFlag(`Write scenarios into this folder (default ${outDefault})`, { type: 'folders' }),
    report: runFlags.report,
    junit: runFlags.junit,
    tui: { ...optional(switchFlag('Print lines instead of the live screen')), spelling: 'tui=false' },
  }),
  ...outputFlags,
  color: runFlags.color,
};
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Search for faults that your application does not survive',
  usage: '[FILE]',
  details: `
Examples, in the folder of a Procfile:
  clusterctl chaos explore --for 5m
  clusterctl chaos explore --action \\
    'curl -f -d id=$CLUSTERCTL_ACTION_ID localhost:$CLUSTERCTL_PORT_WEB/orders'

The first injects faults into the processes and links, and watches their ready
checks. The second fails over each database that one request uses, restarts it
and silences it. Then it fails each call of the request, and compares writes.
$CLUSTERCTL_ACTION_ID is new in each execution. FILE is a scenario with probes.
Exit codes: 0 passed, 1 failed, 2 invalid input, 3 inconclusive.`,
  operands: [{ type: 'files' }],
  flags: ownFlags,
  isTest: true,
  async run({ words: [file, another], flags, hints }) {
    if (another !== undefined) return misused(`unexpected argument ${another}: chaos explore takes one scenario file`);
    if (file !== undefined && flags.action.length > 0)
      return misused(`unexpected argument ${file}: --action takes one quoted command, and replaces the scenario file`);
    const problem = actionFlagsProblem(flags);
    if (problem !== null) return misused(problem);
    if (flags.for === 0)
      return misused('invalid --for 0: expected a duration such as 10m; to only print the trials, use --plan');
    if (flags.plan && (flags.report ?? flags.junit) !== null)
      return misused('--plan runs no trials, so it cannot write a report: remove --report and --junit');
    const procfile = flags.procfile ?? (file === undefined ? flags.fileDefaults.procfile : null) ?? null;
    const given = await readSubject(file, clusterFlags({ ...flags, procfile }), flags);
    if (!given.ok) return refuse(given.error);
    const ofInput = inputHints(given.value, procfile);
    reportAll(ofInput, complain);
    const plan = await quietPlan(given.value, given.value.flags);
    const subject = completed(given.value, plan, { only: flags.only, except: flags.except });
    if (!subject.ok) return refuse(subject.error);
    const isOfActions = flags.action.length > 0 && flags.only.length === 0;
    const chosen = { ...subject.value.scenario.explore, ...(isOfActions && { isOfActions }) };
    const explore = flags.races ? withRaces(chosen) : chosen;
    if (explore.hasRaces && subject.value.scenario.actions.length === 0)
      return misused('races are between two executions of actions: pass --action, or add actions to the scenario');
    const folder = prepareFolders(flags);
    if (!folder.ok) return refuse([folder.error]);
    // Errors are reported at their positions in the user's original file.
    const scenario = { ...subject.value.scenario, explore, problemsOf: given.value.scenario.problemsOf };
    return search(
      withHints({ ...subject.value, scenario }, [...hints, ...showAcceptanceHints(flags), ...ofInput]),
      redactorOf(given.value, plan),
      plan,
      folder.value,
      flags,
    );
  },
});

async function search(
  subject: Subject,
  redactor: Redactor,
  plan: RunPlan | null,
  folder: string,
  flags: OwnValues,
): Promise<number> {
  const { scenario, file } = subject;
  const interrupted = new AbortController();
  setMaxListeners(0, interrupted.signal);
  const interruptedCode = abortOnSignal(interrupted);
  // The trials must also end if nobody reads the output any more.
  process.once('exit', () => interrupted.abort());
  const seed = flags.seed ?? scenario.seed ?? randomInt(seedMax);
  const ofProject = plan?.config.dashboard ?? { tui: null, keys: {}, theme: null };
  const settings = !flags.plan && wantsDashboard(flags) ? await dashboardSettings(ofProject, flags) : ok(null);
  if (!settings.ok) {
    if (flags.report === null) rmSync(folder, { recursive: true });
    return refuse([settings.error]);
  }
  using screen = new SearchOutput(flags.color, wantsJson(flags), redactor);
  if (settings.value !== null) {
    const title = redactor.text(`${projectOf(subject)} · chaos explore · seed ${seed}`);
    await screen.open({ title, theme: settings.value.theme, flags: unwrittenFlags(subject) });
  }
  const probes = scenario.probes.map(({ name }) => name).join(', ');
  const noProbes =
    scenario.load.type === 'workload'
      ? ''
      : '; no probes, so an outage goes unnoticed (add probes; without a load, ready checks do too)';
  if (!subject.isFromFlags) screen.note(`${file} with seed ${seed}${probes === '' ? noProbes : `; probes: ${probes}`}`);
  const dumps = await dumpForSearch(plan, (text) => screen.note(text));
  if (!dumps.ok) {
    screen.close();
    if (flags.report === null) rmSync(folder, { recursive: true });
    for (const blocker of dumps.error) complain(qualifierText(blocker));
    complain(endedText(dumps.error));
    return exitCodes.inconclusive;
  }
  const explored = await runSearch({
    subject,
    redactor,
    seed,
    folder,
    out: flags.out ?? outDefault,
    // The single executable has no manual on disk.
    manualFolder: existsSync(manualFolder) ? manualFolder : 'docs',
    command: [
      'clusterctl',
      ...portableWords(process.argv.slice(2), flags),
      ...(flags.seed === null ? [`--seed=${seed}`] : []),
    ]
      .map(shellWord)
      .join(' '),
    keepsAll: flags.report !== null,
    forMs: flags.plan ? 0 : (flags.for ?? forDefaultMs),
    jobs: flags.plan ? 1 : flags.jobs,
    policy: mergedPolicy(scenario.policy, policyOf(flags)),
    findingsMax: flags['max-findings'] ?? undefined,
    shard: flags.shard ?? undefined,
    interrupted: interrupted.signal,
    sequences: readSequences(examplesFolder),
    listener: screen,
    dumps: dumps.value,
    otherHosts: (topology) => otherHostQualifiers(topology, plan),
    warn: (line) => screen.warn(line),
  }).finally(() => screen.close());
  if (explored.ok && !(flags.plan && explored.value.timeSpent !== undefined)) {
    conclude(explored.value, redactor, folder, screen, flags);
    // The command that the last lines suggest would fail without this hint.
    if (subject.isFromFlags && explored.value.findings.length > 0 && hasPasswords(subject.text)) complain(passwordHint);
    return interrupted.signal.aborted ? interruptedCode() : exitCodes[explored.value.outcome];
  }
  if (flags.report === null) rmSync(folder, { recursive: true });
  if (!explored.ok) return refuse(scenario.problemsOf(explored.error).map(formatProblem));
  const { learned, trials } = explored.value;
  const planned = trials
    .flatMap(({ phase, faults, essential, detail }) => (detail === notReached ? { phase, faults, essential } : []))
    .sort((a, b) => Number(b.essential) - Number(a.essential));
  const rows = planned.map(({ phase, faults, essential }) => [phase, essential ? `${faults}  (essential)` : faults]);
  return printResult(flags, { version: 1, seed, learned, trials: planned }, tableLines(rows));
}

function conclude(
  result: Redacted<Exploration>,
  redactor: Redactor,
  folder: string,
  screen: SearchOutput,
  flags: OwnValues,
): void {
  const { outcome, summary, summaryLines = [summary] } = result;
  const isKept = flags.report !== null || outcome !== 'passed' || result.notes !== undefined;
  let written: Exploration = result;
  try {
    if (isKept) written = writeReport(result, folder, flags.out ?? outDefault, manualFolder);
    else rmSync(folder, { recursive: true });
  } catch (error) {
    complain(qualifier('incomplete-evidence', `cannot write the report to ${folder}: ${messageOf(error)}`));
  }
  if (flags.junit !== null)
    writeJunit(
      flags.junit,
      suitesOf(flags.report === null ? result : written).map((suite) => redactor.redact(suite)),
    );
  for (const line of inconclusiveLines(result)) screen.note(line);
  for (const line of checkedLines(result)) screen.note(line);
  for (const line of [...result.caveats, ...result.gaps, ...baselineLines(result)]) screen.note(line);
  const failed = result.findings.filter((finding) => finding.outcome === 'failed');
  const closing = closingLines(result, {
    format: flags.action.length > 0 ? answersFlags : answersLine,
    foundFolder: folderOfOnly(failed, flags.out ?? outDefault),
  });
  for (const line of [...summaryLines, ...closing]) screen.note(line);
  const extent = result.extent.planned === 0 ? '' : `: ${extentText(result.extent)}`;
  const reached = result.extent.sequences === undefined ? '' : `: ${sequencesText(result.extent.sequences)}`;
  screen.note(
    `${outcome}${outcome === 'failed' ? reached : extent}${isKept ? `; the report is ${join(folder, 'report.html')}` : ''}`,
    outcome,
  );
  printResult(flags, result, []);
}

/** Returns the arguments without the paths of this machine. Output outside the project is left out. */
function portableWords(words: readonly string[], { report, junit }: OwnValues): readonly string[] {
  const outside = Object.entries({ '--report': report, '--junit': junit }).flatMap(([flag, path]) =>
    path !== null && pathWithin(process.cwd(), path) === null ? flag : [],
  );
  return words
    .filter(
      (word, at) => !outside.some((flag) => word === flag || word.startsWith(`${flag}=`) || words[at - 1] === flag),
    )
    .map((word) => (isAbsolute(word) && existsSync(word) ? (pathWithin(process.cwd(), word) ?? word) : word));
}

/** The error lists the problems that have not been reported yet. */
async function readSubject(
  file: string | undefined,
  flags: ClusterFlags,
  own: OwnValues,
): Promise<Result<Subject, readonly string[]>> {
  if (flags.remote?.endpoints.length) return err([`${remoteRefusal} --endpoints`]);
  if (file === undefined) return procfileSubject({ ...flags, procfile: flags.procfile ?? defaultProcfile }, own);
  const read = await readScenarios([file], flags);
  const [given] = read.ok ? read.value : [];
  if (given === undefined) return err([]);
  if (given.scenario.cluster.remote.endpoints !== undefined)
    return err([`${file}: ${remoteRefusal} cluster.endpoints`]);
  return ok({ ...given, flags });
}

/** Says what the search, or a scenario that the search finds, leaves out of the user's input. */
function inputHints({ file, text, scenario, isFromFlags }: Subject, procfile: string | null): readonly Hint[] {
  const piped =
    'the Procfile comes from a pipe, so pass it with -f again when you run the scenarios that the search finds';
  const ignored = `the steps of ${file} are ignored, because chaos explore chooses its own: use chaos run to run them`;
  return [
    ...(procfile !== null && descriptorOf(procfile) !== null ? [qualifier('incomplete-scenario', piped)] : []),
    ...(scenario.steps.length > 0 && !isFromFlags ? [qualifier('ignored-steps', ignored)] : []),
    ...(isFromFlags && hasPasswords(text) ? [passwordHint] : []),
  ];
}

async function procfileSubject(
  flags: ClusterFlags & { readonly procfile: string },
  own: OwnValues,
): Promise<Result<Subject, readonly string[]>> {
  const { procfile } = flags;
  const isFromFlags = own.action.length > 0;
  const advice = isFromFlags ? 'run clusterctl init, or pass' : 'pass a scenario file, or';
  if (!existsSync(procfile)) return err([`${procfile} not found: ${advice} a Procfile with -f`]);
  // Commands run in the folder of this file, and a descriptor has none.
  const file = isFromFlags ? actionsFile : descriptorOf(procfile) === null ? procfile : defaultProcfile;
  const text = isFromFlags ? scenarioOfCommands(actionCommandsOf(own), { procfile }) : 'cluster: {}\n';
  const parsed = parseScenario(file, text);
  if (!parsed.ok) return err(parsed.error.map(({ message }) => `--action: ${message}`));
  const mistakes = await scenarioProblems(parsed.value, file, flags);
  // The places of the mistakes are in the text above, not in the Procfile.
  if (mistakes.length > 0)
    return err(mistakes.map(({ message, hint }) => (hint === undefined ? message : `${message} (${hint})`)));
  return ok({ file, text, scenario: parsed.value, flags, isFromFlags });
}

/** Returns the folder for the evidence. Checks all output paths up front, because a search takes long. */
function prepareFolders({ report, junit, out }: OwnValues): Result<string, string> {
  try {
    let existing = out ?? outDefault;
    while (!existsSync(existing)) existing = dirname(existing);
    accessSync(`${existing}/`, constants.W_OK);
    if (junit !== null) mkdirSync(dirname(junit), { recursive: true });
    const folder = report ?? mkdtempSync(join(tmpdir(), 'clusterctl-chaos-'));
    createEvidenceFolder(folder);
    return ok(folder);
  } catch (error) {
    return err(`cannot prepare the folders of --out, --report and --junit: ${messageOf(error)}`);
  }
}

function parseShard(text: string): Result<Shard, string> {
  const [, index = 0, count = 0] = /^(\d{1,3})\/(\d{1,3})$/.exec(text)?.map(Number) ?? [];
  return index >= 1 && index <= count ? ok({ index, count }) : err('expected a shard from 1/N to N/N, such as 2/5');
}

function refuse(problems: readonly string[]): number {
  reportAll(problems, complain);
  return exitCode.usage;
}
