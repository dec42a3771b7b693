/** Runs the steps of action.yml as a runner of GitHub does: each as a script of its own, with inputs only in its environment. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { trySignal } from '../../../src/supervisor/process/alive.ts';

interface Step {
  readonly name: string;
  readonly run?: string;
  readonly env?: Readonly<Record<string, string>>;
}
interface Action {
  readonly inputs: Readonly<Record<string, { readonly default?: string }>>;
  readonly runs: { readonly steps: readonly Step[] };
}

const root = fileURLToPath(new URL('../../..', import.meta.url));
const action: Action = parse(readFileSync(join(root, 'action.yml'), 'utf8'));
const folder = mkdtempSync(join(tmpdir(), 'clusterctl-action-'));
const summary = join(folder, 'summary');
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Runs the steps one after the other, until one fails. Returns its exit code. */
function runAction(inputs: Readonly<Record<string, string>>): number | null {
  const fill = (_: string, expression: string) => {
    const [, input] = /^inputs\.(\w+)$/.exec(expression) ?? [];
    if (input === undefined) return expression === 'github.action_path' ? root : expect.fail(expression);
    return inputs[input] ?? action.inputs[input]?.default ?? expect.fail(`${input} is required`);
  };
  for (const { run, env = {} } of action.runs.steps) {
    if (run === undefined) continue;
    const filled = Object.entries(env).map(([name, text]) => [name, text.replace(/\$\{\{ (.+?) \}\}/g, fill)]);
    const { status, error } = spawnSync('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', run], {
      cwd: folder,
      env: {
        ...process.env,
        TMPDIR: folder,
        RUNNER_TEMP: folder,
        GITHUB_STEP_SUMMARY: summary,
        ...Object.fromEntries(filled),
      },
    });
    if (error !== undefined) throw error;
    if (status !== 0) return status;
  }
  return 0;
}

it('runs all scenarios that a pattern means, and puts what came of them on the page of the job', {
  tags: 'slow',
}, () => {
  mkdirSync(join(folder, 'chaos'));
  const scenario = 'cluster: { members: 1 }\nload: { puts: 50/s }\nsteps:\n  - { wait: 100ms }\n';
  writeFileSync(join(folder, 'chaos/quiet.yaml'), scenario);
  expect(runAction({ scenarios: 'chaos/*.yaml', flags: '--seed 7' })).toBe(0);
  expect(readFileSync(summary, 'utf8')).toMatch(/^### ✅ quiet: passed\n\n.* · seed 7\n/);
  const evidence = readdirSync(join(folder, 'chaos-evidence'));
  expect(evidence).toEqual(expect.arrayContaining(['junit.xml', 'report.html', 'history.jsonl', 'logs']));
});

it('fails as clusterctl does', () => {
  writeFileSync(join(folder, 'wrong.yaml'), 'steps: 7\n');
  expect(runAction({ scenarios: 'wrong.yaml' })).toBe(2);
});

it.each([
  ['SIGTERM', 143],
  ['SIGINT', 130],
] as const)('passes %s on, and shows the report of the cancelled run', async (signal, code) => {
  const clusterctl = join(folder, 'clusterctl');
  const program = `#!/usr/bin/env node
    const timer = setTimeout(() => {}, 60_000);
    process.on('${signal}', () => {
      require('node:fs').writeFileSync('cancelled/summary.md', 'interrupted by ${signal}');
      process.exitCode = ${code};
      clearTimeout(timer);
    });
    console.log(process.pid);`;
  writeFileSync(clusterctl, program, { mode: 0o755 });
  rmSync(summary, { force: true });
  const run = action.runs.steps.find(({ name }) => name === 'Run the scenarios')?.run ?? expect.fail('no such step');
  const variables = { ACTION: root, CLUSTERCTL: clusterctl, CHAOS_EVIDENCE: 'cancelled', GITHUB_STEP_SUMMARY: summary };
  const step = spawn('bash', ['-e', '-c', run], {
    cwd: folder,
    env: { ...process.env, GITHUB_ACTIONS: '', ...variables },
  });
  const pid = Number(await once(step.stdout, 'data'));
  onTestFinished(() => void trySignal(pid, 'SIGKILL'));

  step.kill(signal);

  expect(await once(step, 'exit')).toEqual([code, null]);
  expect(readFileSync(summary, 'utf8')).toBe(`interrupted by ${signal}\n`);
});

/** Returns the path of a script that stands in for clusterctl. */
function standIn(script: string): string {
  const path = join(folder, 'stand-in');
  writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return path;
}

it('runs the scenarios at every depth of a pattern with **, or refuses it under a bash without globstar', () => {
  const files = ['deep/a.yaml', 'deep/b/b.yaml', 'deep/b/c/c.yaml'];
  mkdirSync(join(folder, 'deep/b/c'), { recursive: true });
  for (const file of files) writeFileSync(join(folder, file), '');
  const code = runAction({ scenarios: 'deep/**/*.yaml', clusterctl: standIn('echo "$@" > words') });
  const hasGlobstar = spawnSync('bash', ['-c', 'shopt -s globstar']).status === 0;
  expect(code).toBe(hasGlobstar ? 0 : 2);
  if (hasGlobstar)
    expect(readFileSync(join(folder, 'words'), 'utf8')).toContain(`run ${files.join(' ')} --discard-data --report`);
});

it('does not publish the summary of an earlier run, and does not delete it', () => {
  mkdirSync(join(folder, 'earlier'));
  writeFileSync(join(folder, 'earlier/summary.md'), 'passed');
  writeFileSync(summary, '');
  expect(runAction({ scenarios: 'a.yaml', evidence: 'earlier', clusterctl: standIn('exit 2') })).toBe(2);
  expect([summary, join(folder, 'earlier/summary.md')].map((file) => readFileSync(file, 'utf8'))).toEqual([
    '',
    'passed',
  ]);
});

it('stops workflow commands while log lines are printed, with a new token each time', () => {
  const CLUSTERCTL = standIn("echo '::warning::a'; printf 'b ##[error]' >&2");
  const tokens = [1, 2].map(() => {
    const env = { ...process.env, CLUSTERCTL, GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: '' };
    const { stdout } = spawnSync(join(root, 'examples/ci/run-scenarios.sh'), { cwd: folder, env, encoding: 'utf8' });
    return (
      /^::stop-commands::(\w{32})\n::warning::a\nb ##\[error\]\n::\1::\n$/.exec(stdout)?.[1] ?? expect.fail(stdout)
    );
  });
  expect(new Set(tokens).size).toBe(2);
});

it('has every input that the example uses', () => {
  const { jobs } = parse(readFileSync(join(root, 'examples/ci/github.yml'), 'utf8'));
  const [use] = jobs.chaos.steps.filter((step: { uses?: string }) => step.uses?.includes('/clusterctl@') === true);
  expect(Object.keys(action.inputs)).toEqual(expect.arrayContaining(Object.keys(use.with)));
});

it('gives no input to a shell as a part of its script', () => {
  for (const { run = '' } of action.runs.steps) expect(run).not.toContain('${{');
});

it('explores instead, and shows only the summary of the search', { tags: 'slow' }, () => {
  rmSync(summary, { force: true });
  writeFileSync(join(folder, 'Procfile'), 'web: exit 1\n');
  writeFileSync(join(folder, 'shop.yaml'), 'cluster: { procfile: Procfile }\n');
  expect(runAction({ scenarios: 'shop.yaml', explore: '1m', flags: '--jobs 1' })).not.toBe(0);
  const text = readFileSync(summary, 'utf8');
  expect(text.match(/^### [^:]*/gm)).toEqual(['### chaos explore']);
  expect(text).toContain('the run without faults must pass first');
});
