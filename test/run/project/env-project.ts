/** A project in a temporary working folder, whose files a test reads without starting a process. */

import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import type { Notice } from '../../../src/base/notices/notice.ts';
import { defaultOptions, type RunOptions } from '../../../src/run/options.ts';
import type { RunPlan } from '../../../src/run/project/plan.ts';
import { planRun } from '../../../src/run/project/plan.ts';
import { processSettings, settingsEnv } from '../../../src/run/project/process-settings.ts';
import { filledIn } from '../../../src/supervisor/env-file/template.ts';

/** Enters a new folder with a Procfile and these files, until the test ends. */
export function enterProject(files: Readonly<Record<string, string>>): void {
  const before = process.cwd();
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'ctl-env-')));
  process.chdir(folder);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    process.chdir(before);
    rmSync(folder, { recursive: true, force: true });
  });
  for (const [name, text] of Object.entries({ Procfile: 'web: serve', ...files })) writeFileSync(name, text);
}

/** Resolves to the plan of the working folder, or null if the plan is refused, and to what the user is told. */
export async function planned(options: Partial<RunOptions> = {}) {
  const notices: Notice[] = [];
  const reader = { report: (notice: Notice) => void notices.push(notice), checkKeys: () => [] };
  const plan = await planRun({ ...defaultOptions, ...options }, reader);
  return { plan: plan.ok ? plan.value : null, notices };
}

/** Returns the variables of the first process. */
export function envOf(plan: RunPlan | null) {
  const [spec] = plan?.planned.specs ?? [];
  if (plan === null || spec === undefined) throw new Error('there is no plan');
  const base = { ...plan.environment, ...spec.env };
  return { ...base, ...filledIn(settingsEnv(processSettings(spec, plan.config, plan.options).all, base), base) };
}
