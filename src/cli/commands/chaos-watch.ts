/** `clusterctl chaos watch` plays an election sequence, or any scenario, in the dashboard. */
import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { ok, type Result } from '../../base/result.ts';
import type { ClusterFlags } from '../../chaos/runner/options/run-options.ts';
import { sequenceNames } from '../../chaos/scenario/scenario.ts';
import type { ScenarioFile } from '../../chaos/scenario-file.ts';
import { readSequences } from '../../chaos/sequence-files.ts';
import { examplesFolder } from '../../run/programs.ts';
import { ChaosScreen } from '../chaos-screen.ts';
import { defineCommand } from '../command.ts';
import { failed, misused } from '../complain.ts';
import { oneOf } from '../completion/wanted.ts';
import { dashboardSettings } from '../dashboard-settings.ts';
import { exitCode } from '../exit-codes.ts';
import { unlisted, type Values } from '../flags.ts';
import { dashboardAudience } from '../scenario-audience.ts';
import { play } from '../scenario-play.ts';
import { scenarioFlags, screenFlags } from '../shared-flags.ts';
import { abortOnSignal } from '../signals.ts';
import { wantsDashboard } from '../terminal-use.ts';
import { clusterFlags, readScenarios } from './chaos-lint.ts';
import { exitCodes, seedMax } from './chaos-run.ts';

/** Twice etcd's defaults, so that a person can follow an election. */
const slowTimers = '--election-timeout=2000 --heartbeat-interval=200';

const { color, json: _, ...others } = screenFlags;
const ownFlags = { ...unlisted(scenarioFlags), etcd: scenarioFlags.etcd, color, ...unlisted(others) };
type OwnValues = Values<typeof ownFlags>;

export const command = defineCommand({
  summary: 'Play an election sequence or a scenario in the dashboard',
  usage: 'NAME|FILE',
  details: `NAME is one of the sequences:\n${sequenceNames.join(', ')}`,
  example: 'clusterctl chaos watch figure-8',
  operands: [oneOf(...sequenceNames)],
  flags: ownFlags,
  // As for `chaos run`, nothing that a program has left open may keep this process alive.
  run: async ({ words, flags }) => process.exit(await watch(words, flags)),
});

async function watch([name, another]: readonly string[], flags: OwnValues): Promise<number> {
  const isKnown = sequenceNames.some((one) => one === name) || (name !== undefined && existsSync(name));
  if (name === undefined || !isKnown || another !== undefined)
    return misused(`chaos watch takes one scenario file, or one of ${sequenceNames.join(', ')}`);
  const ofCluster = clusterFlags(flags);
  const file = await scenarioCalled(name, ofCluster);
  if (!file.ok) return exitCode.usage;
  if (file.value.scenario.steps.length === 0) return misused(`${name} has no steps: add some`);
  const screenValues = { ...flags, json: false, tui: flags.tui ?? true };
  const settings = wantsDashboard(screenValues)
    ? await dashboardSettings({ tui: true, keys: {}, theme: null }, screenValues)
    : ok(null);
  if (!settings.ok) return failed(settings.error);
  if (settings.value === null)
    return misused('chaos watch needs a terminal, in the foreground: clusterctl chaos run prints the steps instead');
  const interrupted = new AbortController();
  const interruptedCode = abortOnSignal(interrupted);
  const screen = new ChaosScreen(flags.color, true);
  const audience = await dashboardAudience(settings.value, file.value.scenario.name, interrupted, () =>
    screen.unmute(),
  );
  const seed = file.value.scenario.seed ?? randomInt(seedMax);
  const options = { seed, flags: ofCluster, failsFast: false, lingerMs: 0, discardsData: false, keptIn: null };
  const { type, result } = await play(file.value, { ...options, screen, audience, interrupted: interrupted.signal });
  return type === 'interrupted' ? interruptedCode() : type === 'usage' ? exitCode.usage : exitCodes[result.outcome];
}

async function scenarioCalled(name: string, flags: ClusterFlags): Promise<Result<ScenarioFile, unknown>> {
  const known = readSequences(examplesFolder).find(({ scenario }) => scenario.name === name);
  if (known !== undefined) {
    const { scenario } = known;
    // The folder of the examples may be within the single executable.
    const cluster = { ...scenario.cluster, flags: slowTimers };
    return ok({ ...known, file: `${name}.yaml`, scenario: { ...scenario, cluster } });
  }
  const read = await readScenarios([name], flags);
  const [file] = read.ok ? read.value : [];
  return file === undefined ? { ok: false, error: null } : ok(file);
}
