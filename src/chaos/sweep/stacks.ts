/** Starts the stacks of a sweep, one at a time and in this process, and writes their scenarios. */

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { invariant } from '../../base/assert.ts';
import { noticeText } from '../../base/notice.ts';
import type { Redactor } from '../../base/redactor.ts';
import { createEvidenceFolder } from '../evidence/folder.ts';
import type { ScenarioResult } from '../evidence/result.ts';
import { withoutPasswords } from '../evidence/scenario-copy.ts';
import { writeEvidence } from '../evidence/write.ts';
import { type Additions, type Subject, scenarioText } from '../explore/subject.ts';
import type { ScenarioRequest } from '../runner/request.ts';
import { folderOf } from '../runner/run-options.ts';
import { runScenario } from '../runner/run-scenario.ts';
import { guaranteeKeys } from '../scenario/load-schema.ts';
import { parseScenario } from '../scenario/parse.ts';
import { type CallTrial, trialFaults } from './plan.ts';

const program = `clusterctl ${process.env['CLUSTERCTL_VERSION'] ?? 'unbundled'}`;

/** A background retry may come as late as `settleWithin`, so the default `settle` of a sweep is this much longer. */
const settleMarginMs = 5_000;

export interface StackOptions {
  readonly subject: Subject;
  readonly redactor: Redactor;
  readonly seed: number;
  /** Each stack gets a folder in this one. */
  readonly folder: string;
  /** Whether the evidence of a stack that has passed is kept. */
  readonly keepsAll: boolean;
  readonly interrupted: AbortSignal;
}

export interface StackResult {
  readonly result: ScenarioResult;
  readonly evidence: string | null;
}

export class Stacks {
  readonly #options: StackOptions;
  #count = 0;

  constructor(options: StackOptions) {
    this.#options = options;
  }

  /** Runs these trials on a fresh stack, or lets `drive` append and run each. Null if interrupted. */
  async run(
    action: string,
    trials: readonly CallTrial[],
    drive?: ScenarioRequest['drive'],
  ): Promise<StackResult | null> {
    const { subject, seed, keepsAll, interrupted } = this.#options;
    if (interrupted.aborted) return null;
    const folder = join(this.#options.folder, `sweep-${++this.#count}`);
    const file = join(folder, 'scenario.yaml');
    createEvidenceFolder(folder);
    const text = () => sweepScenario(subject, action, trials, { seed, cwd: folderOf(subject.scenario, subject.file) });
    const parsed = parseScenario(file, text());
    invariant(parsed.ok, 'the sweep writes valid scenarios');
    const notices: string[] = [];
    const ran = await runScenario({
      scenario: parsed.value,
      file,
      seed,
      flags: subject.flags,
      failsFast: true,
      drive,
      redactor: this.#options.redactor,
      folder,
      isTemporary: false,
      program,
      interrupted,
      progress: { begin() {}, end() {}, check() {} },
      // The first run of the search has shown the warnings.
      report: (notice) => void notices.push(noticeText(notice)),
    });
    if (!ran.ok && ran.error !== 'interrupted') throw new Error(`cannot start the application: ${notices.join('; ')}`);
    const isKept = ran.ok && (keepsAll || ran.value.outcome !== 'passed');
    rmSync(isKept ? join(folder, 'data') : folder, { recursive: true, force: true });
    if (isKept) {
      writeFileSync(file, withoutPasswords(text()));
      await writeEvidence(ran.value, folder);
    }
    return ran.ok ? { result: ran.value, evidence: isKept ? folder : null } : null;
  }
}

/** Returns a scenario with a step for each trial. It omits the load and outage probes, which make calls too. */
export function sweepScenario(
  subject: Subject,
  action: string,
  trials: readonly CallTrial[],
  additions: Omit<Additions, 'steps' | 'settleMs'>,
): string {
  const { probes, expect, actions } = subject.scenario;
  const settleMs = (actions.find(({ name }) => name === action)?.settleWithinMs ?? 0) + settleMarginMs;
  const document = parseDocument(scenarioText(subject, { ...additions, settleMs, steps: [] }), { schema: 'failsafe' });
  const dropped = probes.filter((probe) => probe.type === 'polled' && !probe.isInvariant);
  for (const { name } of dropped) document.deleteIn(['probes', name]);
  if (dropped.length === probes.length) document.delete('probes');
  document.set('load', 'false');
  if (document.has('expect'))
    for (const key of [...expect.promises.keys(), 'writeGap', ...Object.keys(guaranteeKeys)])
      document.deleteIn(['expect', key]);
  const steps = trials
    .map(trialFaults)
    .map((faults) => ({ action, ...(faults.length > 0 && { under: faults.length === 1 ? faults.join() : faults }) }));
  if (steps.length > 0) document.set('steps', document.createNode(steps));
  return document.toString({ lineWidth: 0 });
}
