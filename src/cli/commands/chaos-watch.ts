/**
 * `clusterctl chaos watch` runs an election sequence, or any scenario, and then shows the run step by step in the
 * dashboard.
 */

import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { nodeClock } from '../../base/node-ports.ts';
import type { Hint } from '../../base/notices/qualifier.ts';
import { ok, type Result } from '../../base/result.ts';
import type { Slide } from '../../chaos/recording/slides.ts';
import type { ClusterFlags } from '../../chaos/runner/options/run-options.ts';
import { programOf } from '../../chaos/runner/request.ts';
import { lessonNames, listedLessonNames } from '../../chaos/scenario/sequence-table.ts';
import type { ScenarioFile } from '../../chaos/scenario-file.ts';
import { readLesson, readSequences } from '../../chaos/sequence-files.ts';
import { examplesFolder } from '../../run/programs/programs.ts';
import { SlideShow } from '../../ui/slide-show.ts';
import { wrapWords } from '../../ui/view-model/line.ts';
import { ChaosScreen } from '../chaos/chaos-screen.ts';
import { clusterFlags, readScenarios, withHints } from '../chaos/read-scenarios.ts';
import { dashboardAudience } from '../chaos/scenario-audience.ts';
import { play } from '../chaos/scenario-play.ts';
import { defineCommand } from '../command-line/command.ts';
import { unlisted, type Values } from '../command-line/flags.ts';
import { scenarioFlags, screenFlags } from '../command-line/shared-flags.ts';
import { oneOf } from '../completion/wanted.ts';
import { dashboardSettings } from '../dashboard/dashboard-settings.ts';
import { showDashboard } from '../dashboard/show-dashboard.ts';
import { exitCode } from '../exit-codes.ts';
import { failed, misused } from '../output/complain.ts';
import { wantsDashboard } from '../output/terminal-use.ts';
import { abortOnSignal } from '../start/signals.ts';
import { exitCodes, seedMax } from './chaos-run.ts';

const sentenceWidthMin = 20;

const { color, json: _, ...others } = screenFlags;
const ownFlags = { ...unlisted(scenarioFlags), etcd: scenarioFlags.etcd, color, ...unlisted(others) };
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Step through an election sequence or a scenario',
  usage: '[NAME|FILE]',
  details: `NAME is one of the sequences:\n${lessonNames.join(', ')}`,
  example: 'clusterctl chaos watch figure-8',
  operands: [oneOf(...lessonNames)],
  flags: ownFlags,
  isTest: true,
  // As for `chaos run`, nothing that a program has left open may keep this process alive.
  run: async ({ words, flags, hints }) => process.exit(await watch(words, flags, hints)),
});

async function watch([name, another]: readonly string[], flags: OwnValues, hints: readonly Hint[]): Promise<number> {
  const screenValues = { ...flags, json: false, tui: flags.tui ?? true };
  if (name === undefined && wantsDashboard(screenValues)) return listLessons();
  const isKnown = lessonNames.some((one) => one === name) || (name !== undefined && existsSync(name));
  if (name === undefined || !isKnown || another !== undefined)
    return misused(`chaos watch takes one scenario file, or one of ${lessonNames.join(', ')}`);
  const ofCluster = clusterFlags(flags);
  const file = await scenarioCalled(name, ofCluster);
  if (!file.ok) return exitCode.usage;
  if (file.value.scenario.steps.length === 0) return misused(`${name} has no steps: add some`);
  const settings = wantsDashboard(screenValues)
    ? await dashboardSettings({ tui: true, keys: {}, theme: null }, screenValues)
    : ok(null);
  if (!settings.ok) return failed(settings.error);
  if (settings.value === null)
    return misused('chaos watch needs a terminal, in the foreground: clusterctl chaos run prints the steps instead');
  const interrupted = new AbortController();
  const interruptedCode = abortOnSignal(interrupted);
  const { name: title, seed, rounds = 1 } = file.value.scenario;
  for (let round = 1; ; round++) {
    const screen = new ChaosScreen(flags.color, true);
    let slides: readonly Slide[] = [];
    const audience = await dashboardAudience(settings.value, file.value.scenario, interrupted, (recorded) => {
      slides = recorded;
      screen.unmute();
    });
    const options = {
      flags: ofCluster,
      policy: {},
      failsFast: false,
      lingerMs: 0,
      discardsData: false,
      keptIn: null,
      screen,
      audience,
    };
    const { type, result } = await play(withHints(file.value, hints), {
      ...options,
      seed: seed ?? randomInt(seedMax),
      interrupted: interrupted.signal,
    });
    if (type === 'interrupted' || interrupted.signal.aborted) return interruptedCode();
    if (type === 'usage') return exitCode.usage;
    if (result.outcome === 'passed' && round < rounds) continue;
    const code =
      slides.length === 0
        ? exitCode.ok
        : await showDashboard(new SlideShow(title, slides, nodeClock).source, settings.value);
    return code === exitCode.ok ? exitCodes[result.outcome] : code;
  }
}

function listLessons(): number {
  const indent = 4 + Math.max(...listedLessonNames.map((name) => name.length));
  const width = Math.max(sentenceWidthMin, (process.stdout.columns || 80) - indent - 1);
  const lines = listedLessonNames.flatMap((name) => {
    const introduction = readLesson(examplesFolder, name).scenario.steps[0]?.says ?? '';
    const [rule = ''] = introduction.split(/(?<=\.) /);
    return wrapWords(rule, width).map((line, row) => (row === 0 ? `  ${name}` : '').padEnd(indent) + line);
  });
  process.stdout.write(['clusterctl chaos watch NAME shows one of these lessons:', ...lines, ''].join('\n'));
  return exitCode.ok;
}

async function scenarioCalled(name: string, flags: ClusterFlags): Promise<Result<ScenarioFile, unknown>> {
  const known = readSequences(examplesFolder, lessonNames).find(({ scenario }) => scenario.name === name);
  if (known !== undefined) {
    const isBundled = flags.procfile === null && programOf({ scenario: known.scenario, flags }) === 'bundled';
    // The folder of the examples may be within the single executable.
    return ok(isBundled ? readLesson(examplesFolder, name) : { ...known, file: `${name}.yaml` });
  }
  const read = await readScenarios([name], flags);
  const [file] = read.ok ? read.value : [];
  return file === undefined ? { ok: false, error: null } : ok(file);
}
