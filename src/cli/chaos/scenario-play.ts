/**
 * Runs one scenario for `clusterctl chaos run`, and keeps its evidence. There is a result however the scenario ends.
 */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { errnoCode } from '../../base/go/errno.ts';
import { isQualifier, type Notice, noticeText } from '../../base/notices/notice.ts';
import { lenientPolicy, mergedPolicy, qualifier, type WarningPolicy } from '../../base/notices/qualifier.ts';
import type { Redacted } from '../../base/notices/redactor.ts';
import { version } from '../../base/system/version.ts';
import { messageOf } from '../../base/thrown.ts';
import { annotationLines } from '../../chaos/evidence/annotations.ts';
import { takeFolder } from '../../chaos/evidence/folder.ts';
import { withoutPasswords } from '../../chaos/evidence/scenario-copy.ts';
import { writeEvidence } from '../../chaos/evidence/write.ts';
import { clockMs } from '../../chaos/recording/recorder.ts';
import { type ScenarioResult, severest } from '../../chaos/result/result.ts';
import { inconclusive, judge, qualified } from '../../chaos/runner/judge.ts';
import type { ClusterFlags } from '../../chaos/runner/options/run-options.ts';
import { quietPlan, redactorOf } from '../../chaos/runner/options/secrets.ts';
import { flagWords, programOf, type Viewer } from '../../chaos/runner/request.ts';
import { runScenario } from '../../chaos/runner/run-scenario.ts';
import type { Scenario } from '../../chaos/scenario/scenario.ts';
import type { ScenarioFile } from '../../chaos/scenario-file.ts';
import { qualifierRecord } from '../../chaos/search/trial-qualifiers.ts';
import { isSlowToStop } from '../../chaos/slow-stop.ts';
import type { ChaosScreen } from './chaos-screen.ts';

const program = `clusterctl ${version}`;

export interface PlayOptions {
  readonly seed: number;
  readonly flags: ClusterFlags;
  /** What the flags change in the policy of the scenario. */
  readonly policy: Partial<WarningPolicy>;
  /** A search has started this process. The search judges the qualifiers, so the policy only prevents harm. */
  readonly isTrial?: boolean;
  readonly failsFast: boolean;
  readonly lingerMs: number;
  readonly discardsData: boolean;
  /** The evidence folder. If null, a temporary folder is used, and kept only if the scenario does not pass. */
  readonly keptIn: string | null;
  /** Such as `round 2 of 8`, if the scenario has `rounds`. */
  readonly round?: string | undefined;
  readonly screen: ChaosScreen;
  readonly audience?: Audience;
  readonly interrupted: AbortSignal;
  /** Gets the result so far if the processes are slow to stop after an interruption. */
  readonly onInterimResult?: (result: Redacted<ScenarioResult>) => void;
}

/** Shows the run itself. */
export type Audience = Viewer & { begin(text: string): void };

export interface Played {
  readonly result: Redacted<ScenarioResult>;
  /** `begun`: the scenario ran to its end. Otherwise the reason has been printed; `usage` means invalid input. */
  readonly type: 'begun' | 'usage' | 'failed' | 'interrupted';
}

export async function play(file: ScenarioFile, options: PlayOptions): Promise<Played> {
  const startMs = clockMs();
  const { keptIn, screen, interrupted } = options;
  let folder = '';
  let isKept = keptIn !== null;
  const page = { isOfSearch: options.isTrial === true };
  const reasons: string[] = [];
  const qualifiers = [...(file.qualifiers ?? [])];
  let hasWarnedOfEnd = false;
  const redactor = redactorOf(file, await quietPlan(file, options.flags));
  const policy = mergedPolicy(file.scenario.policy, options.policy);
  const withQualifiers = (result: Redacted<ScenarioResult>) =>
    qualified(result, redactor.redact(qualifiers), options.isTrial ? lenientPolicy : policy);
  const noVerdict = (...more: string[]) =>
    redactor.redact(withoutVerdict(file, options, startMs, [...reasons, ...more]));
  const show = (notice: Notice) => {
    if (options.isTrial && isQualifier(notice)) process.stderr.write(qualifierRecord(redactor.redact(notice)));
    else screen.report(redactor.redact(notice));
  };
  /** The verdict is worth more than its evidence, so a failure to write the evidence is only a hint. */
  const evidenceIsMissing = (error: unknown) =>
    show(qualifier('incomplete-evidence', `cannot write all of the evidence: ${messageOf(error)}`));
  const report = (notice: Notice) => {
    if (isQualifier(notice)) qualifiers.push(notice);
    hasWarnedOfEnd ||= isQualifier(notice) && interrupted.aborted;
    reasons.push(noticeText(notice));
    show(notice);
  };
  try {
    folder = keptIn ?? mkdtempSync(join(tmpdir(), 'clusterctl-chaos-'));
    mkdirSync(folder, { recursive: true });
    const others = takeFolder(folder);
    if (others.length > 0) {
      report(`${folder} has files that are not from an earlier run: ${others.join(', ')}: choose another --report`);
      return { type: 'usage', result: noVerdict() };
    }
    writeFileSync(join(folder, 'scenario.yaml'), redactor.values(withoutPasswords(file.text)));
    screen.open(file.file, options.seed, options.round);
    const { seed, flags, failsFast, lingerMs, discardsData } = options;
    const request = { scenario: file.scenario, file: file.file, seed, flags, folder, isTemporary: keptIn === null };
    let known: Redacted<ScenarioResult> | undefined;
    const running = runScenario({
      ...request,
      failsFast,
      lingerMs,
      discardsData,
      program,
      interrupted,
      redactor,
      viewer: options.audience,
      onResult(result) {
        known = result;
      },
      progress: {
        start: (ms) => screen.startClock(ms),
        say: (sentence) => screen.say(redactor.redact(sentence)),
        begin: (text) => (options.audience ?? screen).begin(redactor.redact(text)),
        end: (step) => screen.end(redactor.redact(step)),
        check: (check) => screen.check(redactor.redact(check), hasUnaskedLoad(file.scenario)),
      },
      report,
    });
    if (await isSlowToStop(running, interrupted)) {
      const interim = known ?? noVerdict('interrupted');
      options.onInterimResult?.(interim);
      if (keptIn !== null) await writeEvidence(interim, folder, page).catch(evidenceIsMissing);
    }
    const run = await running;
    if (!run.ok && run.error === 'interrupted') reasons.push('interrupted');
    const seen = interrupted.aborted ? known : undefined;
    const result = withQualifiers(run.ok ? run.value : redactor.redact(withSeen(noVerdict(), seen)));
    isKept ||= result.outcome === 'failed';
    if (run.ok || isKept) await writeEvidence(result, folder, page).catch(evidenceIsMissing);
    if (!run.ok && result.outcome === 'failed') screen.close(result, folder);
    // What an interrupted run warns of, such as a missing member, is not healed.
    if (!run.ok) return { type: hasWarnedOfEnd ? 'failed' : run.error, result };
    isKept ||= result.outcome !== 'passed';
    for (const check of result.checks.slice(run.value.checks.length)) screen.check(redactor.redact(check));
    screen.close(result, isKept ? folder : null);
    if (!options.isTrial) annotate(result, file);
    return { type: 'begun', result };
  } catch (error) {
    if (!isSystemError(error)) throw error;
    report(`${file.file} cannot run: ${messageOf(error)}`);
    return { type: 'failed', result: noVerdict() };
  } finally {
    if (!isKept && folder !== '') rmSync(folder, { recursive: true, force: true });
  }
}

/** Whether the built-in load runs only by default, in a scenario about an application. */
function hasUnaskedLoad({ load, app, probes, actions }: Scenario): boolean {
  return load.type === 'plan' && load.isDefault === true && (app !== null || probes.length + actions.length > 0);
}

/** The runner of GitHub Actions also reads standard error, which leaves standard output to `--json`. */
function annotate(result: Redacted<ScenarioResult>, { file, scenario }: ScenarioFile): void {
  if (process.env['GITHUB_ACTIONS'] !== 'true') return;
  const path = relative(process.env['GITHUB_WORKSPACE'] ?? '.', file);
  for (const line of annotationLines(result, scenario, path)) process.stderr.write(`${line}\n`);
}

/** Whether the system has refused something, such as to write on a full disk. Anything else is a bug. */
function isSystemError(error: unknown): boolean {
  return /^E[A-Z0-9]+$/.test(errnoCode(error) ?? '');
}

/** Adds what an interrupted run has seen to the result that says why the run has no verdict. */
function withSeen(ended: ScenarioResult, seen: ScenarioResult | undefined): ScenarioResult {
  if (seen === undefined) return ended;
  const checks = [...seen.checks.filter(({ kind }) => kind !== 'run'), ...ended.checks];
  return { ...seen, outcome: severest([seen.outcome, ended.outcome]), checks };
}

/** Returns the result of a scenario that could not run, or not to its end, for these reasons. */
function withoutVerdict(
  { file, scenario }: ScenarioFile,
  { seed, flags }: PlayOptions,
  startMs: number,
  reasons: readonly string[],
): ScenarioResult {
  return {
    version: 1,
    name: scenario.name,
    file,
    seed,
    outcome: 'inconclusive',
    members: [],
    steps: [],
    startedAt: new Date(startMs).toISOString(),
    startMs,
    durationMs: clockMs() - startMs,
    etcd: { program: programOf({ scenario, flags }), version: 'unknown' },
    checks: [judge(inconclusive('run', reasons.join('; ')))],
    flags: flagWords(flags),
    folder: process.cwd(),
  };
}
